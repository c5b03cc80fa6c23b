// The schema stores of two gateways register and delete schemas at the same time, while they and
// the brokers are killed, the network is partitioned and the topic is compacted.
#include "tests/sim/cluster/workloads/registry_workload.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gateway/subjects/schema_store.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/node/node_process.h"
#include "tests/sim/sim_diag.h"

namespace sim {
namespace {

using registry::Code;
using registry::Request;
using Outcome = registry::Try<registry::Decision>;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Fails the run if the store finds a record that contradicts another, or loses its topic.
class StrictDiag final : public base::Diag {
 public:
  StrictDiag(Cluster& cluster, const std::string& who)
      : facts_(cluster.facts), shown_(cluster.world, who) {}
  void write(Level level, std::string_view component, std::string_view message,
             const Details& details) override {
    shown_.write(level, component, message, details);
    if (level == Level::kError || message.contains("invalid")) facts_.wrong(std::string(message));
  }

 private:
  Facts& facts_;
  SimDiag shown_;
};

struct GatewayProcess {
  GatewayProcess(Cluster& cluster, const std::string& host, const std::string& life)
      : executor(cluster.world, life),
        net(cluster.facts.network.join(host, executor)),
        clock(cluster.world),
        diag(cluster, host),
        kafka(executor, *net, cluster.world.random(life), options(cluster)),
        store(executor, kafka, clock, diag, "_schemas", 3) {}
  ~GatewayProcess() {
    executor.kill();
    kafka.shut_down();
  }

  static client::Client::Options options(const Cluster& cluster) {
    client::Client::Options all;
    for (const std::string& each : cluster.broker_hosts())
      all.bootstrap.push_back({each, kNodePort});
    return all;
  }

  io::Task<Outcome> decide(registry::Operation operation, const Request* request) {
    registry::Permissions permissions(store.state(), registry::Permissions::Trust::kAll);
    registry::Registry view{store.state(), parsed, permissions, "BACKWARD"};
    co_return operation(view, *request);
  }
  io::Task<Outcome> run(registry::Operation operation, Request request) {
    co_return co_await store.execute([&] { return decide(operation, &request); }, true);
  }

  SimExecutor executor;
  std::unique_ptr<io::Net> net;
  SimClock clock;
  StrictDiag diag;
  client::Client kafka;
  gateway::SchemaStore store;
  registry::ParsedSchemas parsed{store.state()};
};

class RegistryRun {
 public:
  explicit RegistryRun(World& world)
      : world_(world), random_(world.random("registry workload")), cluster_(world, {}) {
    for (const auto& broker : cluster_.brokers) {
      broker->given = {{"min.insync.replicas", {"2"}},
                       {"log.roll.ms", {"1000"}},
                       {"log.cleaner.backoff.ms", {"500"}},
                       {"log.cleaner.delete.retention.ms", {"100"}},
                       {"log.cleaner.min.cleanable.ratio", {"0.01"}}};
    }
  }
  ~RegistryRun() {
    is_winding_down_ = true;
    for (auto& gateway : gateways_) gateway.reset();
    CHECK(running_count_ == 0);
  }

  void run() {
    cluster_.start();
    for (std::size_t index = 0; index < gateways_.size(); ++index) restart(index);
    if (!await([this] { return !versions_.empty(); }, "nothing is registered")) return;
    for (int round = 0; round < 6 && !world_.failed(); ++round) inject_fault();
    cluster_.heal();
    is_winding_down_ = true;
    if (await([this] { return running_count_ == 0; }, "requests do not end")) check_end();
  }

 private:
  static std::string host_of(std::size_t index) { return "gateway " + std::to_string(index); }
  static std::string fixed_of_size(std::uint64_t size) {
    return R"({"type":"fixed","name":"F","size":)" + std::to_string(size) + "}";
  }
  static std::string record_with_doc(std::uint64_t doc) {
    return R"({"type":"record","name":"R","doc":")" + std::to_string(doc) + R"(","fields":[]})";
  }

  void start(io::Task<void> task) {
    ++running_count_;
    io::spawn(std::move(task), [this] { --running_count_; });
  }
  bool await(const std::function<bool()>& done, const std::string& otherwise) {
    if (world_.run_until(done, seconds(120))) return true;
    cluster_.facts.no_progress(otherwise);
    return false;
  }
  void restart(std::size_t index) {
    gateways_[index].reset();
    gateways_[index] = std::make_unique<GatewayProcess>(
        cluster_, host_of(index), host_of(index) + " life " + std::to_string(++lives_));
    for (int user = 0; user < 2; ++user) start(use(gateways_[index].get(), 1 - index));
  }

  // A one-way partition loses the answers to writes that succeed. A frozen gateway wakes up with a
  // decision that is out of date.
  void inject_fault() {
    SimNetwork& network = cluster_.facts.network;
    BrokerMachine& broker = *cluster_.brokers[random_.below(3)];
    const std::size_t victim = random_.below(2);
    if (random_.chance(1, 3)) network.cut_one_way(broker.host(), host_of(random_.below(2)));
    if (random_.chance(1, 6)) network.cut(host_of(random_.below(2)), broker.host());
    if (has_broker_faults_ && random_.chance(1, 3))
      network.cut(broker.host(), cluster_.brokers[random_.below(3)]->host());
    if (random_.chance(1, 4)) gateways_[victim]->executor.freeze();
    world_.run_for(milliseconds(random_.between(0, 500)));
    if (random_.chance(1, 2)) restart(victim);
    if (has_broker_faults_ && random_.chance(1, 2)) broker.crash(random_.chance(1, 2));
    world_.run_for(milliseconds(random_.between(100, 6000)));
    network.heal();
    if (gateways_[victim]->executor.frozen()) gateways_[victim]->executor.thaw();
    if (!broker.up()) broker.start();
    world_.run_for(milliseconds(random_.between(100, 2000)));
  }

  // Faults may make a request fail, but only with a code that says to try again.
  bool succeeded(const Outcome& outcome, std::initializer_list<Code> allowed = {}) {
    if (outcome) return true;
    const Code code = outcome.error().code;
    world_.trace("registry error", outcome.error().message);
    if (code != Code::kStoreError && code != Code::kTimeout &&
        std::ranges::count(allowed, code) == 0)
      cluster_.facts.wrong("a request fails for good: " + outcome.error().message);
    return false;
  }

  io::Task<Outcome> register_text(GatewayProcess* gateway, std::string subject, std::string text) {
    Request request{.subject = subject};
    gateway::append_member(request.body, "schema", text);
    auto outcome = co_await gateway->run(registry::register_schema, std::move(request));
    if (outcome && texts_.try_emplace(outcome->id, text).first->second != text)
      cluster_.facts.wrong("the ID " + std::to_string(outcome->id) + " was given twice");
    co_return outcome;
  }

  // Users act at whole fifths of a second, so that the gateways often write at the same moment.
  io::Task<void> use(GatewayProcess* gateway, std::size_t other) {
    constexpr base::Duration kBeat = milliseconds(200);
    while (!is_winding_down_) {
      const base::Duration pause =
          kBeat * random_.between(1, 4) - world_.now().time_since_epoch() % kBeat;
      if (!co_await gateway->kafka.pause(pause + std::chrono::microseconds(random_.below(4000))))
        co_return;
      if (random_.chance(1, 4)) {
        co_await register_and_delete(gateway);
      } else {
        co_await register_for_good(gateway, other);
      }
    }
  }

  // All records are compatible with each other, and no two fixed types are.
  io::Task<void> register_for_good(GatewayProcess* gateway, std::size_t other) {
    const bool is_exclusive = random_.chance(1, 3);
    const std::uint64_t turn = versions_.size() / 2;
    const std::string subject = is_exclusive ? "exclusive-" + std::to_string(turn)
                                             : "shared-" + std::to_string(random_.below(2));
    const std::string text = is_exclusive ? fixed_of_size(1 + random_.below(5))
                                          : record_with_doc(turn + random_.below(3));
    const Outcome done = co_await register_text(gateway, subject, text);
    if (!(is_exclusive ? succeeded(done, {Code::kIncompatible}) : succeeded(done))) co_return;
    const registry::SubjectVersion which{subject, done->version};
    if (versions_.try_emplace(which, done->id).first->second != done->id)
      cluster_.facts.wrong("a version of " + subject + " was given twice");
    if (ids_.try_emplace(text, done->id).first->second != done->id)
      cluster_.facts.wrong("one schema has two IDs");
    if (is_exclusive && done->version != 1)
      cluster_.facts.wrong("an incompatible schema was accepted");
    if (gateways_[other] == nullptr || gateways_[other]->executor.frozen()) co_return;
    GatewayProcess* reader = gateways_[other].get();
    reader->executor.post([this, reader, id = done->id] { start(read_back(reader, id)); });
  }

  io::Task<void> read_back(GatewayProcess* gateway, std::int32_t id) {
    const Outcome read =
        co_await gateway->run(registry::get_schema_text, {.id = std::to_string(id)});
    if (succeeded(read) && read->body != texts_.at(id))
      cluster_.facts.wrong("the other gateway has another schema under " + std::to_string(id));
  }

  // A deletion whose write is repeated must not find that the subject is already deleted.
  io::Task<void> register_and_delete(GatewayProcess* gateway) {
    const std::uint64_t number = 1000 + ++temporary_count_;
    Request request{.subject = "temporary-" + std::to_string(number)};
    if (!succeeded(co_await register_text(gateway, request.subject, fixed_of_size(number))))
      co_return;
    if (!succeeded(co_await gateway->run(registry::delete_subject, request))) co_return;
    request.permanent = true;
    if (succeeded(co_await gateway->run(registry::delete_subject, request)))
      deleted_.push_back(request.subject);
  }

  // Returns once a request has succeeded, because the cluster may still be recovering.
  Outcome insist(const std::function<io::Task<Outcome>()>& request) {
    Outcome outcome = registry::fail(Code::kTimeout, "");
    for (int attempt = 0; attempt < 5 && !outcome && !world_.failed(); ++attempt) {
      start(keep(request(), &outcome));
      await([this] { return running_count_ == 0; }, "a request does not end");
    }
    if (!outcome) cluster_.facts.no_progress("requests fail after all has healed");
    return outcome;
  }
  io::Task<void> keep(io::Task<Outcome> request, Outcome* outcome) {
    *outcome = co_await std::move(request);
    succeeded(*outcome);
  }

  // The highest ID is deleted while one gateway is frozen. That one and a new one read the topic
  // after its compaction.
  void check_end() {
    const auto add = [this](const char* subject, std::uint64_t size) {
      return insist(
          [&] { return register_text(gateways_[0].get(), subject, fixed_of_size(size)); });
    };
    const auto change = [this](registry::Operation operation, const Request& request) {
      return insist([&] { return gateways_[0]->run(operation, request); });
    };
    if (!add("highest", 998)) return;
    world_.run_for(milliseconds(1100));
    gateways_[1]->executor.freeze();
    if (!change(registry::delete_subject, {.subject = "highest"}) ||
        !change(registry::delete_subject, {.subject = "highest", .permanent = true})) {
      return;
    }
    for (int segment = 0; segment < 5; ++segment) {
      world_.run_for(milliseconds(1100));
      if (!change(registry::put_mode, {.body = {{"mode", "READWRITE"}}})) return;
    }
    gateways_[1]->executor.thaw();
    restart(0);
    if (!add("last", 999)) return;
    const Outcome all = change(registry::list_schemas, {.deleted = true});
    const auto agrees = [&] {
      return gateways_[1]->store.reader().position() == gateways_[0]->store.reader().position();
    };
    if (!all || !await(agrees, "a gateway does not follow the topic")) return;
    const Outcome other =
        insist([&] { return gateways_[1]->run(registry::list_schemas, {.deleted = true}); });
    if (other && other->body != all->body) {
      const auto at = std::ranges::mismatch(all->body, other->body);
      return cluster_.facts.wrong(
          "the gateways disagree: " + std::string(at.in1, all->body.end()).substr(0, 100) +
          " against " + std::string(at.in2, other->body.end()).substr(0, 100));
    }
    check_state(gateways_[0]->store.state());
  }

  void check_state(const registry::State& state) {
    for (const auto& [which, id] : versions_) {
      const registry::Version* version = state.find(which);
      if (version == nullptr || version->schema->id != id ||
          version->schema->content.text != texts_.at(id))
        return cluster_.facts.wrong("an acknowledged version of " + which.subject + " is lost");
    }
    for (const std::string& subject : deleted_) {
      if (!state.versions_of(subject).empty()) return cluster_.facts.wrong(subject + " is back");
    }
    world_.trace("registry versions", versions_.size(), deleted_.size());
  }

  World& world_;
  base::Random random_;
  const bool has_broker_faults_ = random_.chance(2, 3);
  Cluster cluster_;
  std::array<std::unique_ptr<GatewayProcess>, 2> gateways_;
  int lives_ = 0;
  int running_count_ = 0;
  bool is_winding_down_ = false;
  std::uint64_t temporary_count_ = 0;
  // These hold what was acknowledged. Only the first includes what was deleted.
  std::map<std::int32_t, std::string> texts_;
  std::map<std::string, std::int32_t> ids_;
  std::map<registry::SubjectVersion, std::int32_t> versions_;
  std::vector<std::string> deleted_;
};

}  // namespace

void run_registry(World& world) { std::make_unique<RegistryRun>(world)->run(); }

}  // namespace sim
