// The Kafka client of common/client against real brokers that are killed and cut off. Two
// producers, two members of a group and an administrator each run on a machine of their own.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "common/auth/scram.h"
#include "common/client/fetcher.h"
#include "common/client/group_member.h"
#include "common/client/producer/buffered_producer.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "tests/sim/cluster/clients/operator_client.h"
#include "tests/sim/cluster/workloads.h"
#include "tests/sim/node/node_process.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A machine with one client, which authenticates as alice.
struct ClientMachine {
  ClientMachine(Cluster& cluster, const std::string& name)
      : host(name),
        random(cluster.world.random(name)),
        executor(cluster.world, name),
        net(cluster.facts.network.join(name, executor)),
        kafka(executor, *net, random.split("client"), options(cluster)) {}
  ~ClientMachine() { executor.kill(); }

  client::Client::Options options(const Cluster& cluster) {
    client::Client::Options all{.timeout = seconds(3), .connection = {.client_id = host}};
    for (const std::string& each : cluster.broker_hosts())
      all.bootstrap.push_back({each, kNodePort});
    all.connection.credentials = {.mechanism = auth::Mechanism::kScramSha256,
                                  .user = "alice",
                                  .password = "secret",
                                  .entropy = [this] { return std::to_string(random.next()); }};
    return all;
  }

  const std::string host;
  base::Random random;
  SimExecutor executor;
  std::unique_ptr<io::Net> net;
  client::Client kafka;
};

class ClientRun {
 public:
  explicit ClientRun(World& world)
      : world_(world), random_(world.random("client workload")), cluster_(world, {}) {
    for (const auto& broker : cluster_.brokers) {
      // The brokers' own connections use this listener too, and they do not authenticate.
      broker->given = {{"listener.security.protocol.map", {"PLAINTEXT:SASL_PLAINTEXT"}},
                       {"moldau.former.protocol", {"PLAINTEXT"}},
                       {"sasl.enabled.mechanisms", {"SCRAM-SHA-256"}},
                       {"connections.max.reauth.ms", {"10000"}}};
    }
  }
  ~ClientRun() {
    is_over_ = true;
    for (const auto& machine : machines_) machine->kafka.shut_down();
    CHECK(running_count_ == 0);
  }

  void run() {
    cluster_.start();
    if (!create_user()) return cluster_.facts.no_progress("the user cannot be created");
    start(administer(add_machine("admin")));
    if (!await([this] { return !created_.empty(); }, "the topic is not created")) return;
    for (const char* name : {"producer 1", "producer 2"}) start(produce(add_machine(name)));
    for (const char* name : {"consumer 1", "consumer 2"}) start(consume(add_machine(name)));
    for (int round = 0; round < 8 && !world_.failed(); ++round) inject_fault();
    cluster_.heal();
    world_.run_for(seconds(1));
    is_winding_down_ = true;
    const auto has_read_all = [this] { return running_count_ == 2 && read_.size() >= added_; };
    if (await(has_read_all, "the clients do not finish after all has healed")) check_history();
  }

 private:
  static constexpr const char* kTopic = "topic-0";
  static constexpr std::int32_t kPartitions = 3;
  using Place = std::pair<std::int32_t, std::int64_t>;  // A partition and an offset.

  ClientMachine* add_machine(const std::string& name) {
    return machines_.emplace_back(std::make_unique<ClientMachine>(cluster_, name)).get();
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

  bool create_user() {
    auth::Credential credential{.mechanism = auth::Mechanism::kScramSha256, .salt = "salt"};
    credential.set_keys(credential.salted("secret"));
    for (int attempt = 0; attempt < 30; ++attempt) {
      const auto done = operator_.set_password("alice", credential);
      if (!world_.run_until([&] { return *done; }, OperatorClient::kPatience)) continue;
      world_.run_for(seconds(1));
      return world_.run_until([this] { return cluster_.everybody_serves(); }, seconds(30));
    }
    return false;
  }

  // A one-way partition loses responses, so that the producers repeat what was already written.
  void inject_fault() {
    SimNetwork& network = cluster_.facts.network;
    BrokerMachine& broker = *cluster_.brokers[random_.below(3)];
    for (const auto& machine : machines_) {
      if (random_.chance(1, 3)) network.cut_one_way(broker.host(), machine->host);
      if (random_.chance(1, 6))
        network.cut(machine->host, cluster_.brokers[random_.below(3)]->host());
    }
    if (random_.chance(1, 4))
      network.cut(broker.host(), cluster_.brokers[random_.below(3)]->host());
    world_.run_for(milliseconds(random_.between(0, 500)));
    if (random_.chance(2, 3)) broker.crash(random_.chance(1, 2));
    world_.run_for(milliseconds(random_.between(100, 5000)));
    network.heal();
    if (!broker.up()) broker.start();
    world_.run_for(milliseconds(random_.between(100, 3000)));
  }

  // Faults may make an operation fail, but only with an error that says to try again. A broker that
  // lags may not know a new topic yet.
  template <class T>
  bool succeeded(const client::Try<T>& result) {
    if (result) return true;
    world_.trace("client error", result.error().what);
    if (!result.error().retriable &&
        result.error().code != wire::ErrorCode::kUnknownTopicOrPartition) {
      cluster_.facts.wrong("a client fails for good: " + result.error().what);
    }
    return false;
  }

  static client::Try<void> check_created(const wire::CreateTopicsResponse& response) {
    const auto& topic = response.topics.at(0);
    // It exists already if the response to an earlier attempt was lost.
    if (topic.error_code == wire::ErrorCode::kNone ||
        topic.error_code == wire::ErrorCode::kTopicAlreadyExists) {
      return {};
    }
    client::Error error = client::refusal(topic.name, topic.error_code, topic.error_message);
    if (topic.error_code == wire::ErrorCode::kInvalidReplicationFactor) error.retriable = true;
    return std::unexpected(error);
  }

  io::Task<void> administer(ClientMachine* machine) {
    while (!is_over_ && !is_winding_down_) {
      wire::CreateTopicsRequest request{.timeout_ms = machine->kafka.timeout_ms()};
      const std::string name = "topic-" + std::to_string(created_.size());
      request.topics.push_back({.name = name,
                                .num_partitions = created_.empty() ? kPartitions : 1,
                                .replication_factor = 3,
                                .configs = {{.name = "min.insync.replicas", .value = "2"}}});
      const auto created = co_await machine->kafka.call<wire::CreateTopicsResponse>(
          client::Target::controller(), request, check_created);
      if (succeeded(created)) created_.push_back(name);
      std::ignore = co_await machine->kafka.pause(seconds(4));
    }
  }

  // A record's value is its producer's name and a number that rises.
  io::Task<void> produce(ClientMachine* machine) {
    auto topic = co_await machine->kafka.topic(kTopic);
    while (!is_over_ && !succeeded(topic)) topic = co_await machine->kafka.topic(kTopic);
    if (is_over_) co_return;
    const auto value_of = [&](std::uint64_t n) { return machine->host + "/" + std::to_string(n); };
    client::BufferedProducer producer(
        machine->kafka, *topic, {.idempotent = true}, [&](const client::Delivery& delivery) {
          const Place place{delivery.partition, delivery.offset.value_or(-1)};
          if (!acknowledged_.emplace(place, value_of(delivery.index)).second)
            cluster_.facts.wrong("two records were acknowledged at one offset");
        });
    for (std::uint64_t next = 0; !is_over_ && !(is_winding_down_ && producer.empty());) {
      for (auto n = machine->random.below(5); n > 0 && !is_winding_down_; --n, ++next, ++added_) {
        client::OutgoingRecord record{.value = value_of(next)};
        if (machine->random.chance(1, 2)) record.key = std::to_string(next);
        succeeded(producer.add(record, SimClock(world_).wall_ms(), next));
      }
      succeeded(co_await producer.flush());
      std::ignore = co_await machine->kafka.pause(milliseconds(machine->random.between(1, 300)));
    }
  }

  io::Task<void> consume(ClientMachine* machine) {
    client::GroupMember member(machine->kafka, "group", {kTopic},
                               {.session_timeout = seconds(6),
                                .rebalance_timeout = seconds(6),
                                .heartbeat_interval = seconds(1)});
    client::Fetcher fetcher(machine->kafka, {.response_timeout = seconds(2)},
                            [this](const std::string& text) { cluster_.facts.wrong(text); });
    while (!is_over_) {
      fetcher.clear();
      const auto assignment = co_await member.join();
      if (!succeeded(assignment)) continue;
      const auto topic = co_await machine->kafka.topic(kTopic);
      auto committed = co_await client::fetch_committed(machine->kafka, "group", true);
      if (!succeeded(topic) || !succeeded(committed)) continue;
      for (const auto& [name, partitions] : *assignment) {
        for (const std::int32_t partition : partitions) {
          const std::int64_t next = (*committed)[{name, partition}].offset;
          fetcher.assign(*topic, partition, {.next = std::max<std::int64_t>(next, 0)});
        }
      }
      co_await consume_until_rebalance(&member, &fetcher);
    }
  }

  io::Task<void> consume_until_rebalance(client::GroupMember* member, client::Fetcher* fetcher) {
    const auto is_lost = [this](const client::Try<client::Membership>& result) {
      return succeeded(result) && *result == client::Membership::kLost;
    };
    client::Positions expected = fetcher->positions();
    const auto on_record = [&](const client::FetchedRecord& record) {
      if (record.offset != expected.at({kTopic, record.partition})++)
        cluster_.facts.wrong("a consumer skips or repeats an offset");
      const std::string value(record.value.value_or(""));
      if (read_.try_emplace({record.partition, record.offset}, value).first->second != value)
        cluster_.facts.wrong("an offset has two values, one of them " + value);
      return true;
    };
    while (!is_over_) {
      succeeded(co_await fetcher->wait(milliseconds(500)));
      const auto advanced = fetcher->read(on_record);
      if (succeeded(advanced) && *advanced && is_lost(co_await member->commit(fetcher->offsets())))
        co_return;
      if (is_lost(co_await member->heartbeat())) co_return;
    }
  }

  void check_history() {
    Facts& facts = cluster_.facts;
    if (acknowledged_.size() != added_ || added_ == 0)
      return facts.wrong("not every record was acknowledged once");
    if (read_ != acknowledged_)
      return facts.wrong("the group read other records than acknowledged");
    std::map<std::pair<std::int32_t, std::string>, std::uint64_t>
        last;  // By partition and producer.
    std::map<std::int32_t, std::int64_t> counts;
    for (const auto& [place, value] : read_) {
      if (place.second != counts[place.first]++)
        return facts.wrong("a duplicate precedes " + value);
      const std::size_t slash = value.find('/');
      const std::uint64_t number = std::stoull(value.substr(slash + 1)) + 1;
      if (std::exchange(last[{place.first, value.substr(0, slash)}], number) >= number)
        return facts.wrong(value + " is out of order");
    }
    if (!await([this] { return cluster_.image() != nullptr; }, "no controller leads")) return;
    for (const std::string& name : created_) {
      if (cluster_.image()->topic(name) == nullptr) facts.wrong(name + " was created, but is gone");
    }
    world_.trace("client records", added_, created_.size());
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  OperatorClient operator_{cluster_};
  std::vector<std::unique_ptr<ClientMachine>> machines_;
  int running_count_ = 0;
  bool is_winding_down_ = false;  // Only the consumers continue.
  bool is_over_ = false;
  std::vector<std::string> created_;
  std::uint64_t added_ = 0;
  std::map<Place, std::string> acknowledged_;
  std::map<Place, std::string> read_;
};

}  // namespace

void run_client(World& world) { std::make_unique<ClientRun>(world)->run(); }

}  // namespace sim
