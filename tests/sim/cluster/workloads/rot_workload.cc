// Bits that flip on the disk of a broker: while it is down, in what its recovery reads, or while it
// serves, in old segments. One broker at a time, when all replicas are in sync, so that the others
// have everything.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/record/batch_view.h"
#include "tests/sim/cluster/cluster.h"
#include "tests/sim/cluster/insistent_admin.h"
#include "tests/sim/cluster/load.h"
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
      if (random_.chance(1, 2)) {
        rot_one();
      } else {
        rot_old();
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

  // Nobody asks for what is damaged. It is found all the same, and the replica copied anew.
  void rot_old() {
    BrokerMachine& broker = *cluster_.brokers[random_.below(cluster_.brokers.size())];
    const std::vector<std::string> segments = segments_of_one(broker);
    if (segments.size() < 2) return;
    flip(broker.disk, segments[random_.below(segments.size() - 1)]);
    for (int half = 0; half < 120 && !is_whole(broker.disk) && !world_.failed(); ++half) {
      world_.run_for(milliseconds(500));
    }
    if (!is_whole(broker.disk) || !load_.settles(seconds(60))) {
      no_progress("old records do not heal");
    }
  }

  // Of any replica: recovery believes closed segments, and reads the newest from the beginning.
  std::optional<std::string> active_segment(const BrokerMachine& broker) {
    const std::vector<std::string> segments = segments_of_one(broker);
    return segments.empty() ? std::nullopt : std::optional(segments.back());
  }

  std::vector<std::string> segments_of_one(const BrokerMachine& broker) {
    const std::string part =
        std::string("/") + kTopic + "-" + std::to_string(random_.below(kPartitions)) + "/";
    std::vector<std::string> segments;
    for (const std::string& each : broker.disk.files()) {
      if (each.find(part) != std::string::npos && each.ends_with(".log")) segments.push_back(each);
    }
    std::ranges::sort(segments);
    return segments;
  }

  // Every batch of the topic's replicas reads, in all segments.
  static bool is_whole(SimDisk& disk) {
    for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
      const std::string part = std::string("/") + kTopic + "-" + std::to_string(partition) + "/";
      for (const std::string& each : disk.files()) {
        if (each.find(part) == std::string::npos || !each.ends_with(".log")) continue;
        const auto text = disk.read_file(each);
        base::BytesView rest = text ? base::as_bytes(*text) : base::BytesView();
        while (!rest.empty()) {
          const auto batch = record::BatchView::parse(rest);
          if (!batch || !batch->crc_ok()) return false;
          rest = rest.subspan(batch->total_size());
        }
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
