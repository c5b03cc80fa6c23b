#include "common/config/load/from_kafka.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/config/def.h"
#include "common/config/number.h"

namespace config {
namespace {

class Translation {
 public:
  Translation(Program program, Loaded& all) : program_(program), all_(all), values_(all.values) {}

  void run(bool is_kafkas) {
    if (const auto id = take("broker.id"); id && id->value != "-1") {
      const auto good = parse_value(*find(Resource::kBroker, "node.id"), id->value);
      if (!good) {
        fail(*id, good.error().message);
      } else if (values_.try_emplace("node.id", GivenValue{*good, id->origin})
                     .first->second.value != *good) {
        fail(*id, "broker.id differs from node.id");
      }
    }
    const auto roles = take("process.roles");
    const std::string own = program_ == Program::kController ? "controller" : "broker";
    if (roles && !roles->value.contains(own))
      fail(*roles, "process.roles must include " + own + " to run this program");
    const bool has_both = roles && roles->value.contains(',');
    if (const auto names = take("controller.listener.names")) take_controller_listeners(*names);
    find_quorum(roles.has_value());
    if (roles) count_controllers_from_one();
    if (is_kafkas || roles) place_data(has_both);
    if (!has_both || program_ == Program::kBoth) return;
    all_.notes.push_back(roles->origin +
                         ": process.roles lists both roles, but this process runs only the " + own +
                         "; run both moldau-broker and moldau-controller with these settings");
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

  // Controllers serve gRPC at the address of their listener, so controller.quorum.voters needs no
  // change.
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
        } else if (key == "advertised.listeners") {
          advertised_controller_ = each.substr(each.find("://") + 3);
        } else if (key.ends_with("map") && !each.ends_with(":PLAINTEXT") &&
                   program_ != Program::kBoth && !values_.contains("moldau.node.tls.location")) {
          fail(*list, each + ": to secure the controllers, set moldau.node.tls.location");
        }
      }
      if (!rest.empty() && (program_ != Program::kController || !key.ends_with("map") ||
                            values_.contains("listeners")))
        values_[key] = {rest, list->origin};
    }
    if (program_ == Program::kController && !values_.contains("listeners")) {
      values_.erase("inter.broker.listener.name");
      values_.erase("security.inter.broker.protocol");
    }
    for (const std::string& name : names) drop_settings_of(name);
  }

  void drop_settings_of(const std::string& name) {
    const std::string listener = base::to_lower(name);
    std::erase_if(values_, [&](const auto& each) {
      if (!each.first.starts_with("listener.name." + listener + ".")) return false;
      all_.ignore(each.second.origin,
                  each.first + " is ignored, because moldau.node.tls.location secures controllers");
      return true;
    });
  }

  // If the only bootstrap server is this controller, it is the whole quorum.
  bool is_own_address(const std::string& server) const {
    const auto address = parse_host_port(server);
    const auto own = values_.find("moldau.grpc.listen");
    if (!address || own == values_.end() || !values_.contains("node.id")) return false;
    const auto listen = parse_host_port(own->second.value);
    return listen && listen->port == address->port &&
           (address->host == listen->host || address->host == "localhost" ||
            address->host == "127.0.0.1" || server == advertised_controller_);
  }

  void find_quorum(bool has_roles) {
    const auto servers = take("controller.quorum.bootstrap.servers");
    if (program_ != Program::kBoth) {
      if (!servers || values_.contains("controller.quorum.voters")) return;
      if (!is_own_address(servers->value)) {
        return fail(*servers,
                    "list the controllers in controller.quorum.voters instead, as id@host:port");
      }
      values_["controller.quorum.voters"] = {values_["node.id"].value + "@" + servers->value,
                                             servers->origin};
      return;
    }
    for (const auto& each :
         {servers, has_roles ? take("controller.quorum.voters") : std::nullopt}) {
      if (each && each->value.contains(','))
        fail(*each,
             "these settings describe one node of a cluster: run moldau-broker and "
             "moldau-controller instead of moldau dev");
    }
  }

  // Kafka's controller IDs may begin at 0. Broker IDs are separate, and do not change.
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
        "controller.quorum.voters: Moldau's controller IDs start at 1, so each ID was raised by "
        "one");
  }

  // Puts the metadata inside Kafka's log directory, because that is where the volume is mounted.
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
  std::string advertised_controller_;  // host:port
};

}  // namespace

bool needs_translation(std::string_view key) {
  return key == "broker.id" || key == "process.roles" || key == "controller.listener.names" ||
         key == "controller.quorum.bootstrap.servers";
}

void translate(Program program, bool is_kafkas, Loaded& all) {
  Translation(program, all).run(is_kafkas);
}

}  // namespace config
