#include "common/config/from_kafka.h"

#include <algorithm>

#include "common/auth/split.h"
#include "common/config/def.h"
#include "common/config/number.h"

namespace config {
namespace {

// Beginnings of keys.
constexpr std::string_view kTuning[] = {"add.partitions.to.txn.",
                                        "broker.id.generation.",
                                        "confluent.support.",
                                        "controller.performance.",
                                        "controller.quorum.append.",
                                        "controller.quorum.election.",
                                        "controller.quorum.fetch.",
                                        "controller.quorum.request.",
                                        "controller.quorum.retry.",
                                        "controller.socket.",
                                        "delete.records.purgatory.",
                                        "early.start.listeners",
                                        "fetch.purgatory.",
                                        "group.consumer.assignor.offload.",
                                        "group.consumer.regex.",
                                        "group.coordinator.append.",
                                        "group.coordinator.background.",
                                        "group.coordinator.cached.",
                                        "group.coordinator.threads",
                                        "group.share.",
                                        "group.streams.",
                                        "initial.broker.registration.",
                                        "inter.broker.protocol.version",
                                        "kafka.metrics.",
                                        "leader.imbalance.per.broker.",
                                        "log.cleaner.io.buffer.size",
                                        "log.dir.failure.",
                                        "log.flush.",
                                        "log.initial.task.",
                                        "log.message.format.version",
                                        "log.preallocate",
                                        "metadata.log.max.",
                                        "metadata.log.segment.",
                                        "metadata.max.",
                                        "metric.reporters",
                                        "metrics.",
                                        "num.io.threads",
                                        "num.network.threads",
                                        "num.replica.alter.",
                                        "offsets.load.",
                                        "offsets.topic.compression.",
                                        "producer.id.expiration.check.",
                                        "producer.purgatory.",
                                        "queued.max.",
                                        "replica.fetch.backoff.",
                                        "replica.high.watermark.",
                                        "replica.socket.",
                                        "request.timeout.ms",
                                        "reserved.broker.max.id",
                                        "server.max.startup.",
                                        "share.",
                                        "socket.connection.setup.",
                                        "socket.receive.buffer.",
                                        "socket.send.buffer.",
                                        "ssl.secure.random.",
                                        "telemetry.",
                                        "transaction.state.log.load.",
                                        "unclean.leader.election.interval.",
                                        "zookeeper."};

constexpr std::string_view kBehaviour[] = {"alter.config.policy.",
                                           "client.quota.callback.",
                                           "config.providers",
                                           "create.topic.policy.",
                                           "delegation.token.",
                                           "principal.builder.",
                                           "remote.",
                                           "sasl.kerberos.",
                                           "security.providers",
                                           "ssl.engine.",
                                           "ssl.provider",
                                           "ssl.keystore.filename",
                                           "ssl.truststore.filename",
                                           "transaction.partition.verification.",
                                           "transaction.two.phase.",
                                           "unstable.",
                                           "advertised.host.name",
                                           "advertised.port",
                                           "create.topics",
                                           "client.users",
                                           "client.passwords"};

constexpr std::string_view kHoldsAnyway[] = {
    "transaction.partition.verification.enable=true", "transaction.two.phase.commit.enable=false",
    "unstable.api.versions.enable=false", "unstable.feature.versions.enable=false",
    "controller.quorum.auto.join.enable=false"};

class Translation {
 public:
  Translation(Program program, Loaded& all) : program_(program), all_(all), values_(all.values) {}

  void run(bool is_kafkas) {
    if (const auto id = take("broker.id"); id && id->value != "-1") {
      if (values_.try_emplace("node.id", *id).first->second.value != id->value)
        fail(*id, "broker.id is not node.id");
    }
    const auto roles = take("process.roles");
    const std::string own = program_ == Program::kController ? "controller" : "broker";
    if (roles && !roles->value.contains(own))
      fail(*roles, "process.roles lacks " + own + ", which this program is");
    const bool has_both = roles && roles->value.contains(',');
    if (const auto names = take("controller.listener.names")) take_controller_listeners(*names);
    find_quorum(roles.has_value());
    if (roles) count_controllers_from_one();
    if (is_kafkas || roles) place_data(has_both);
    if (!has_both || program_ == Program::kBoth) return;
    all_.notes.push_back(roles->origin + ": process.roles: this is the " + own +
                         "; run moldau-broker and moldau-controller, both with these settings");
    if (program_ == Program::kController)
      values_.try_emplace("moldau.http.listen", GivenValue{"127.0.0.1:9645", roles->origin});
  }

 private:
  std::optional<GivenValue> take(const char* key) {
    const auto node = values_.extract(key);
    return node && !node.mapped().value.empty() ? std::optional(node.mapped()) : std::nullopt;
  }
  void fail(const GivenValue& at, const std::string& why) {
    all_.errors.push_back(at.origin + ": " + why);
  }

  // Controllers speak gRPC there, so controller.quorum.voters stays as it is.
  void take_controller_listeners(const GivenValue& given) {
    const auto names = split_list(given.value);
    for (const std::string key :
         {"listeners", "advertised.listeners", "listener.security.protocol.map"}) {
      const auto list = take(key.c_str());
      if (!list) continue;
      std::string rest;
      for (const std::string& each : split_list(list->value)) {
        if (std::ranges::count(names, each.substr(0, each.find(':'))) == 0) {
          rest += (rest.empty() ? "" : ",") + each;
        } else if (key == "listeners") {
          const std::string address = each.substr(each.find("://") + 3);
          values_.try_emplace(
              "moldau.grpc.listen",
              GivenValue{(address.starts_with(':') ? "0.0.0.0" : "") + address, list->origin});
        } else if (key.ends_with("map") && !each.ends_with(":PLAINTEXT") &&
                   program_ != Program::kBoth && !values_.contains("moldau.node.tls.location")) {
          fail(*list, each + ": controllers are locked by moldau.node.tls.location");
        }
      }
      if (!rest.empty() && (program_ != Program::kController || !key.ends_with("map") ||
                            values_.contains("listeners")))
        values_[key] = {rest, list->origin};
    }
    if (program_ == Program::kController && !values_.contains("listeners"))
      values_.erase("inter.broker.listener.name");
  }

  void find_quorum(bool has_roles) {
    const auto servers = take("controller.quorum.bootstrap.servers");
    if (program_ != Program::kBoth) {
      if (servers && !values_.contains("controller.quorum.voters"))
        fail(*servers, "name the controllers in controller.quorum.voters, as id@host:port");
      return;
    }
    for (const auto& each :
         {servers, has_roles ? take("controller.quorum.voters") : std::nullopt}) {
      if (each && each->value.contains(','))
        fail(*each,
             "this is one node of a cluster: run moldau-broker and moldau-controller, not moldau "
             "dev");
    }
  }

  // Kafka's may begin at 0. Brokers have ids of their own, which stay.
  void count_controllers_from_one() {
    const auto voters = values_.find("controller.quorum.voters");
    if (voters == values_.end()) return;
    const auto all = split_list(voters->second.value);
    if (std::ranges::none_of(all, [](const std::string& each) { return each.starts_with("0@"); }))
      return;
    const auto next = [](const std::string& id) {
      return std::to_string(number<std::int64_t>(id) + 1);
    };
    std::string moved;
    for (const std::string& each : all)
      moved += "," + next(each.substr(0, each.find('@'))) + each.substr(each.find('@'));
    voters->second.value = moved.substr(1);
    if (program_ == Program::kController && values_.contains("node.id"))
      values_["node.id"].value = next(values_["node.id"].value);
    all_.notes.emplace_back(
        "controller.quorum.voters: controllers count from 1, so their ids are one higher here");
  }

  // Else the metadata would miss the volume that was mounted for Kafka.
  void place_data(bool has_both) {
    const auto logs = values_.find(values_.contains("log.dirs") ? "log.dirs" : "log.dir");
    GivenValue inside{BrokerLayers{.given = &values_}.value("moldau.data.dir").value_or(""),
                      "moldau.data.dir"};
    if (logs != values_.end() && !logs->second.value.empty()) {
      inside = {split_list(logs->second.value).front() + "/.moldau", logs->second.origin};
      inside = values_.try_emplace("moldau.data.dir", inside).first->second;
    }
    if (has_both && program_ == Program::kController)
      values_["log.dirs"] = {inside.value + "/controller", inside.origin};
  }

  const Program program_;
  Loaded& all_;
  GivenValues& values_;
};

}  // namespace

Foreign judge_foreign(std::string_view key, std::string_view value) {
  const auto begins = [&](std::string_view start) { return key.starts_with(start); };
  if (std::ranges::any_of(kTuning, begins) ||
      std::ranges::count(kHoldsAnyway, std::string(key) + "=" + std::string(value)) > 0)
    return Foreign::kHarmless;
  if (key == "group.coordinator.rebalance.protocols" && value.contains("classic") &&
      value.contains("consumer"))
    return Foreign::kHarmless;
  if (!std::ranges::any_of(kBehaviour, begins)) return Foreign::kUnknown;
  return value.empty() ? Foreign::kHarmless : Foreign::kChangesBehaviour;
}

bool is_said_otherwise(std::string_view key) {
  return key == "broker.id" || key == "process.roles" || key == "controller.listener.names" ||
         key == "controller.quorum.bootstrap.servers";
}

void translate(Program program, bool is_kafkas, Loaded& all) {
  Translation(program, all).run(is_kafkas);
}

}  // namespace config
