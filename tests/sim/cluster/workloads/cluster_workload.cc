#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "tests/sim/cluster/clients/fresh_readers.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/tail_reader.h"
#include "tests/sim/cluster/clients/writer.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/mischief.h"
#include "tests/sim/cluster/workloads.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

using std::chrono::seconds;

constexpr const char* kTopic = "kept";
constexpr std::int32_t kPartitions = 2;
constexpr std::uint64_t kPaces = 8;  // each is half as fast as the one before

class ClusterRun {
 public:
  explicit ClusterRun(World& world, SimBucket* bucket = nullptr)
      : world_(world),
        bucket_(bucket),
        random_(world.random("workload")),
        cluster_(world,
                 {.brokers = random_.chance(1, 2)   ? 3
                             : random_.chance(1, 2) ? 4
                                                    : 5,
                  .reactors = bucket != nullptr ? 2U : 1U,
                  .racks = bucket != nullptr ? std::vector<std::string>{"a", "b", "c", "a", "b"}
                                             : std::vector<std::string>(),
                  .bucket = bucket}),
        mischief_(cluster_, kTopic, kPartitions),
        admin_(cluster_,
               [this] { return cluster_.brokers[random_.below(cluster_.brokers.size())]->host(); }),
        fresh_(cluster_) {
    // Some seeds are busy. Most have time for what is rare: sessions and timeouts that end,
    // elections, what comes after them.
    const auto calm = static_cast<std::int64_t>(world.random("pace").below(kPaces));
    cluster_.facts.slowness = std::int64_t{1} << calm;
    span_ = seconds(20 + 10 * calm);
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      add_writer({.topic = kTopic, .partition = i});
      add_writer({.topic = kTopic, .partition = i, .in_flight_max = 1});
      add_writer({.topic = kTopic, .partition = i, .idempotent = false});
      readers_.push_back(std::make_unique<TailReader>(cluster_.facts, "reader" + std::to_string(i),
                                                      cluster_.broker_hosts(), kTopic, i));
    }
  }

  void run() {
    if (bucket_ != nullptr) prepare_bucket();
    cluster_.start();
    const bool made = admin_.create(
        {.name = kTopic, .partitions = kPartitions, .configs = {{"segment.ms", "700"}}});
    if (!made) return;
    for (auto& each : writers_) each->start();
    for (auto& each : readers_) each->start();
    mischief_.start(span_);
    bucket_ != nullptr ? switch_transports() : world_.run_for(span_);
    heal_and_check();
    if (world_.failed() && world_.verbose()) cluster_.describe(kTopic);
  }

 private:
  void add_writer(Writer::Options options) {
    writers_.push_back(std::make_unique<Writer>(cluster_.facts,
                                                "writer" + std::to_string(writers_.size()),
                                                cluster_.broker_hosts(), std::move(options)));
  }
  void no_progress(const std::string& why) { cluster_.facts.no_progress(why); }
  template <class Machine>
  const Machine* any(const std::vector<std::unique_ptr<Machine>>& machines) {
    return machines[random_.below(machines.size())].get();
  }

  void prepare_bucket() {
    for (const auto& each : cluster_.brokers) {
      each->given["moldau.replication.transport"].value = "bucket";
      each->given["moldau.replication.bucket.interval.ms"].value = "50";
      each->given["moldau.replication.bucket.min.bytes.per.second"].value = "0";
    }
  }

  // The faults may keep a change from taking effect.
  void switch_transports() {
    for (const auto end = world_.now() + span_; world_.now() < end && !world_.failed();) {
      bucket_->faults =
          random_.chance(1, 3) ? SimBucket::Faults::unreliable() : SimBucket::Faults();
      bucket_->faults.damaged_percent = random_.chance(1, 4) ? 10 : 0;
      world_.run_for(std::chrono::milliseconds(random_.below(6000)));
      // A follower that a consumer reads from also waits for the high watermark.
      for (const auto& each : cluster_.brokers) {
        if (each->broker() == nullptr) continue;
        if (const auto replica = each->broker()->node().partitions->find(kTopic, 0))
          replica->traffic.note_fetched(1);
      }
      wire::IncrementalAlterConfigsRequest request;
      request.resources.push_back(
          {.resource_type = 2,
           .resource_name = kTopic,
           .configs = {{.name = "moldau.replication.transport",
                        .value = random_.chance(2, 3) ? "bucket" : "direct"}}});
      admin_.insist<wire::IncrementalAlterConfigsResponse>(request, 1,
                                                           [](const auto&) { return true; });
    }
    bucket_->faults = {};
  }

  // ---- the end

  void heal_and_check() {
    if (world_.failed()) return;
    mischief_.stop();
    world_.trace("heal");
    cluster_.facts.slowness = 1;
    cluster_.heal();
    if (!everybody_goes_on()) return;
    for (auto& each : writers_) each->finish();
    if (!world_.run_until([&] { return all(writers_, [](auto& w) { return w.done(); }); },
                          seconds(30))) {
      return no_progress("a producer cannot finish");
    }
    if (!world_.run_until([&] { return settled(); }, seconds(60))) {
      return no_progress("60 s after all healed, not all replicas are in sync");
    }
    cluster_.check_replicas_equal(kTopic);
    if (world_.failed()) return;
    // All power goes at once, and comes back, for one machine of each kind perhaps only when the
    // others have served everything.
    for (auto& each : cluster_.brokers) each->crash(true);
    for (auto& each : cluster_.controllers) each->crash(true);
    Cluster::Away away;
    if (random_.chance(1, 2)) away.broker = any(cluster_.brokers);
    if (random_.chance(1, 2)) away.controller = any(cluster_.controllers);
    cluster_.heal(away);
    read_everything();
    if (world_.failed() || !admin_.create({.name = "made-without-them", .replicas = 2})) return;
    cluster_.heal();
    if (!world_.run_until([&] { return settled(); }, seconds(60))) {
      return no_progress("60 s after the power came back, not all replicas are in sync");
    }
    cluster_.check_replicas_equal(kTopic);
  }

  template <class Actors, class Check>
  static bool all(const Actors& actors, Check check) {
    return std::ranges::all_of(actors, [&](const auto& each) { return check(*each); });
  }

  bool settled() const { return cluster_.everybody_serves() && cluster_.fully_replicated(kTopic); }

  bool everybody_goes_on() {
    std::vector<std::uint64_t> before;
    for (auto& each : writers_) before.push_back(each->acknowledged());
    for (auto& each : readers_) before.push_back(each->polls());
    std::string who;
    const bool good = world_.run_until(
        [&] {
          std::size_t i = 0;
          for (auto& each : writers_) {
            who = each->host();
            if (each->acknowledged() < before[i++] + 10) return false;
          }
          for (auto& each : readers_) {
            who = each->host();
            if (each->polls() < before[i++] + 10) return false;
          }
          return true;
        },
        seconds(60));
    if (!good) no_progress("60 s after all healed, no progress: " + who);
    return good;
  }

  // A fresh consumer finds all that anybody was told of.
  void read_everything() {
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      const auto end = fresh_.read(kTopic, i, "fresh reader" + std::to_string(i));
      if (end < 0) return;
      world_.trace("read", static_cast<std::uint64_t>(end));
    }
  }

  World& world_;
  SimBucket* const bucket_;
  base::Random random_;
  Cluster cluster_;
  Mischief mischief_;
  InsistentAdmin admin_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<TailReader>> readers_;
  FreshReaders fresh_;
  base::Duration span_{};  // of the time in which things go wrong
};

}  // namespace

void run_cluster(World& world) {
  auto run = std::make_unique<ClusterRun>(world);
  run->run();
}

void run_bucket_replication(World& world) {
  SimBucket bucket(world);
  std::make_unique<ClusterRun>(world, &bucket)->run();
}

void run_interleaved(World& world) {
  const Interleaving interleaving(world);
  run_cluster(world);
  if (!world.failed() && interleaving.switches() == 0)
    world.fail(Verdict::kIncorrect, "no thread came between");
}

}  // namespace sim
