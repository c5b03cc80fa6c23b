// Bits that flip on the disk of a broker: while it is down, in what its recovery reads, or while it
// serves, in old segments. Also on all brokers at once, in different batches or in the same one.
// Each round begins when all replicas are intact and in sync.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/record/batch_view.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/load.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTopic = "kept";
constexpr std::int32_t kPartitions = 2;
constexpr int kRounds = 6;

class RotRun {
 public:
  explicit RotRun(World& world)
      : world_(world),
        random_(world.random("rot")),
        cluster_(world, {.brokers = 3}),
        admin_(cluster_, [this] { return cluster_.brokers.front()->host(); }),
        load_(cluster_, kTopic, kPartitions) {}

  void run() {
    cluster_.start();
    const bool made = admin_.create(
        {.name = kTopic, .partitions = kPartitions, .configs = {{"segment.ms", "1500"}}});
    if (!made) return;
    load_.start();
    for (int round = 0; round < kRounds && !world_.failed(); ++round) {
      world_.run_for(milliseconds(random_.between(200, 6000)));
      if (!load_.settles(seconds(60))) return no_progress("not all replicas are in sync");
      const auto kind = random_.below(6);
      if (kind < 2) {
        rot_one();
      } else if (kind < 4) {
        rot_old();
      } else {
        rot_everywhere(/*same=*/kind == 4);
      }
    }
    load_.finish();
  }

 private:
  void no_progress(const std::string& why) { cluster_.facts.no_progress(why); }

  // A power failure, a bit, and the power again. What is damaged above the recovery point is cut
  // off, what is below it makes the replica begin anew; both come from the leader.
  void rot_one() {
    BrokerMachine& broker = *cluster_.brokers[random_.below(cluster_.brokers.size())];
    broker.crash(true);
    if (const auto file = active_segment(broker)) flip(broker.disk, *file);
    broker.start();
    if (!load_.settles(seconds(20))) no_progress("a replica does not heal");
  }

  // Nobody asks for what is damaged. It is found and repaired all the same, also if the broker ends
  // at some moment of that.
  void rot_old() {
    BrokerMachine& broker = *cluster_.brokers[random_.below(cluster_.brokers.size())];
    const std::vector<std::string> segments = segments_of_one(broker);
    if (segments.size() < 2) return;
    flip(broker.disk, segments[random_.below(segments.size() - 1)]);
    const bool interrupts = random_.chance(1, 2);
    if (interrupts) interrupt(broker);
    await_repair(/*stays_in_sync=*/!interrupts);
  }

  void interrupt(BrokerMachine& broker) {
    world_.run_for(milliseconds(random_.between(0, 3500)));
    if (random_.chance(1, 3)) {
      broker.stop();
      world_.run_until([&] { return !broker.up(); }, seconds(30));
    }
    broker.crash(random_.chance(1, 2));
    broker.start();
  }

  // No replica is intact. Each repairs the others; what none has costs neither writes nor replicas,
  // and does not keep a broker that has lost its disk from catching up.
  void rot_everywhere(bool same) {
    const std::string partition = any_partition();
    SimDisk& first = cluster_.brokers.front()->disk;
    const std::vector<std::string> segments = segments_of(first, partition);
    if (segments.size() < 3) return;
    const std::vector<base::Offset> batches = batches_in(first, segments.front());
    if (batches.size() < cluster_.brokers.size()) return;
    const std::size_t at = random_.below(batches.size());
    for (std::size_t i = 0; i < cluster_.brokers.size(); ++i) {
      flip_in_batch(cluster_.brokers[i]->disk, partition,
                    batches[(at + (same ? 0 : i)) % batches.size()]);
    }
    const bool wipes = random_.chance(1, 2);
    if (same) {
      load_.newly_acknowledged();
      if (world_.run_until([this] { return !cluster_.fully_replicated(kTopic); }, seconds(8))) {
        return cluster_.facts.wrong("a replica is given up although no other one is intact");
      }
      if (load_.newly_acknowledged() == 0) return no_progress("a damaged batch stops writes");
    }
    if (wipes) {
      cluster_.brokers.back()->wipe();
      cluster_.brokers.back()->start();
      if (!load_.settles(seconds(60))) return no_progress("a damaged batch stops a new replica");
    }
    if (same) flip_in_batch(first, partition, batches[at]);  // as from a backup
    await_repair(/*stays_in_sync=*/!wipes);
  }

  void await_repair(bool stays_in_sync) {
    const auto is_out_of_sync = [&] { return stays_in_sync && !cluster_.fully_replicated(kTopic); };
    for (int half = 0; half < 240 && !all_are_intact() && !world_.failed(); ++half) {
      if (world_.run_until(is_out_of_sync, milliseconds(500))) {
        return cluster_.facts.wrong("a repair takes a replica out of the in-sync set");
      }
    }
    if (!all_are_intact() || !load_.settles(seconds(60))) no_progress("old records do not heal");
  }

  // Of any replica: recovery believes closed segments, and reads the newest from the beginning.
  std::optional<std::string> active_segment(const BrokerMachine& broker) {
    const std::vector<std::string> segments = segments_of_one(broker);
    return segments.empty() ? std::nullopt : std::optional(segments.back());
  }

  std::string any_partition() {
    return std::string(kTopic) + "-" + std::to_string(random_.below(kPartitions));
  }

  std::vector<std::string> segments_of_one(const BrokerMachine& broker) {
    return segments_of(broker.disk, any_partition());
  }

  bool all_are_intact() {
    for (const auto& broker : cluster_.brokers) {
      for (std::int32_t index = 0; index < kPartitions; ++index) {
        if (!is_intact(broker->disk, std::string(kTopic) + "-" + std::to_string(index)))
          return false;
      }
    }
    return true;
  }

  // In a batch, half of the time one of the last three; but not in its offset and its leader epoch,
  // which no checksum of Kafka's format covers.
  void flip(SimDisk& disk, const std::string& path) {
    const auto text = disk.read_file(path);
    if (!text) return;
    const base::BytesView bytes = base::as_bytes(*text);
    std::vector<record::BatchView> batches;
    std::vector<std::size_t> places;
    for (std::size_t at = 0; at < bytes.size(); at += batches.back().total_size()) {
      const auto batch = record::BatchView::parse(bytes.subspan(at));
      if (!batch) break;
      batches.push_back(*batch);
      places.push_back(at);
    }
    if (batches.empty()) return;
    const bool late = random_.chance(1, 2);
    const std::size_t which =
        batches.size() - 1 -
        random_.below(late ? std::min<std::size_t>(3, batches.size()) : batches.size());
    constexpr std::size_t kCovered = 16;  // from the magic byte on
    const std::size_t at =
        places[which] + kCovered + random_.below(batches[which].total_size() - kCovered);
    world_.trace("rot", path + " at " + std::to_string(at));
    disk.flip_bit(path, at, static_cast<int>(random_.below(8)));
  }

  World& world_;
  base::Random random_;
  Cluster cluster_;
  InsistentAdmin admin_;
  Load load_;
};

}  // namespace

void run_rot(World& world) {
  auto run = std::make_unique<RotRun>(world);
  run->run();
}

}  // namespace sim
