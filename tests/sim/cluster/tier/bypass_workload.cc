// A topic replicates through a bucket that fails in one way after another. Its producers pause for
// at most two seconds, no follower leaves the ISR, and another topic notices nothing.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/node/stats.h"
#include "broker/replication/bucket/downloader.h"
#include "broker/replication/bucket/uploader.h"
#include "broker/tier/tiering.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/share/txn_writer.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

using namespace std::chrono_literals;
using broker::transport::Route;

class BypassRun : private OperatedCluster {
 public:
  BypassRun(World& at, SimBucket& bucket)
      : OperatedCluster(at, {.controllers = 1,
                             .reactors = 1 + at.random("reactors").below(2),
                             .racks = {"a", "b", "c"},
                             .bucket = &bucket}),
        bucket_(bucket) {}

  void run() {
    for (const auto& each : cluster.brokers) {
      each->given["moldau.replication.bucket.min.bytes.per.second"].value = "0";
      each->coordinator_partitions = 1;
    }
    cluster.facts.slowness = 4;
    cluster.start();
    const bool is_created = admin.create({.name = "direct"}) &&
                            admin.create({.name = "cheap",
                                          .partitions = kPartitionCount,
                                          .configs = {{"moldau.replication.transport", "bucket"}}});
    if (!is_created) return;
    if (random.chance(1, 3)) return check_transactions();
    add_writer("direct", 0);
    for (std::int32_t i = 0; i < kPartitionCount; ++i) add_writer("cheap", i);
    world.run_for(5s);
    // Followers that consumers read from also wait for the high watermark.
    for (const auto& each : cluster.brokers) {
      if (random.chance(1, 2)) continue;
      for (std::int32_t i = 0; i < kPartitionCount; ++i)
        each->broker()->node().partitions->find("cheap", i)->traffic.note_fetched(1);
    }
    const std::int32_t changes = change_count();
    check_savings();
    check_leader_acks();
    for (int round = 0; round < 2 && !world.failed(); ++round) check_fault();
    expect(change_count() == changes, "a follower has left the ISR");
    for (const auto& each : writers_) each->finish();
    world.run_for(3s);
    cluster.check_replicas_equal("cheap");
  }

 private:
  static constexpr std::int32_t kPartitionCount = 6;

  void add_writer(const std::string& topic, std::int32_t partition) {
    writers_.push_back(std::make_unique<Writer>(
        cluster.facts, topic + std::to_string(partition), cluster.broker_hosts(),
        Writer::Options{.topic = topic, .partition = partition, .in_flight_max = 5}));
    writers_.back()->start();
  }

  std::int32_t change_count() const {
    std::int32_t sum = 0;
    for (std::int32_t i = 0; i < kPartitionCount; ++i)
      sum += cluster.image()->partition("cheap", i)->partition_epoch;
    return sum;
  }

  std::uint64_t sum_of(const std::function<std::uint64_t(broker::Tiering&)>& count) const {
    std::uint64_t sum = 0;
    for (const auto& each : cluster.brokers) sum += count(*each->broker()->node().tiering);
    return sum;
  }
  std::uint64_t sent(Route route) const {
    return sum_of([&](broker::Tiering& it) { return it.uploader().sent_bytes(route); });
  }
  std::uint64_t bypassed() const {
    return sent(Route::kUploadFailed) + sent(Route::kDownloadFailed);
  }

  std::uint64_t closed_connections() const {
    std::uint64_t sum = 0;
    for (const auto& each : cluster.brokers) {
      for (const auto& reactor : each->broker()->node().reactors)
        sum += reactor->stats->connections_closed.value();
    }
    return sum;
  }

  struct Progress {
    std::string who;
    std::function<std::uint64_t()> count;
    base::Duration pause_max;
    std::uint64_t last_count = 0;
    base::Instant last_at{};
  };
  void watch(std::vector<Progress> all, base::Duration span) {
    for (Progress& each : all) each.last_at = world.now();
    for (const auto end = world.now() + span; world.now() < end && !world.failed();) {
      world.run_for(20ms);
      for (Progress& each : all) {
        if (std::exchange(each.last_count, each.count()) != each.count())
          each.last_at = world.now();
        expect(world.now() - each.last_at <= each.pause_max, each.who + " pauses for too long");
      }
    }
  }

  void check_pauses(base::Duration span) {
    std::vector<Progress> all;
    all.reserve(writers_.size());
    for (const auto& each : writers_) {
      all.push_back(
          {each->host(), [&each] { return each->acknowledged(); }, all.empty() ? 500ms : 2000ms});
    }
    watch(std::move(all), span);
  }

  // Each follower downloads an object once, nearly nothing goes directly, and connections last.
  void check_savings() {
    const auto uploads = [](broker::Tiering& it) { return it.uploader().upload_count(); };
    const auto downloads = [](broker::Tiering& it) { return it.downloads()->count.load(); };
    const auto direct = [&] { return bypassed() + sent(Route::kCatchUp); };
    const auto before =
        std::tuple(sum_of(uploads), sum_of(downloads), sent(Route::kBucket), direct());
    const std::uint64_t closed = closed_connections();
    check_pauses(5s);
    expect(closed_connections() == closed, "a broker closes connections");
    const auto [put, got, cheap, costly] = before;
    expect(sent(Route::kBucket) - cheap > 20 * (direct() - costly), "too many bytes go directly");
    expect(sum_of(downloads) - got <= 2 * (sum_of(uploads) - put) + 6,
           "an object is downloaded twice");
  }

  // One coordinator sends the markers of many producers, and those of one topic take long.
  void check_transactions() {
    constexpr std::int32_t kProducerCount = 36;
    admin.create({.name = "quick", .partitions = 3});
    admin.create({.name = "slow",
                  .partitions = kProducerCount,
                  .configs = {{"moldau.replication.transport", "bucket"}}});
    std::vector<Progress> all;
    for (std::int32_t i = 0; i < kProducerCount + 3; ++i) {
      const std::string topic = i < kProducerCount ? "slow" : "quick";
      const std::int32_t partition = i % kProducerCount;
      transactions_.push_back(
          std::make_unique<TxnWriter>(cluster, topic, partition, std::to_string(i)));
      transactions_.back()->deletes_records = false;
      const auto end = [this, topic, partition] {
        const auto replica =
            cluster.brokers[0]->broker()->node().partitions->find(topic, partition);
        return static_cast<std::uint64_t>(replica->bounds().end.value());
      };
      all.push_back({"a transaction in " + topic, end, topic == "slow" ? 1200ms : 700ms});
    }
    world.run_for(5s);
    watch(std::move(all), 5s);
  }

  // The followers have a record when it is acknowledged, even if the producer asks only the leader.
  void check_leader_acks() {
    asked = leader_of("cheap");
    const base::Bytes bytes = make_value_batch({cluster.facts.new_value()}, 1'700'000'000'000, 10);
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 1900};
    request.topic_data.push_back(
        {.name = "cheap", .partition_data = {{.records = wire::Records::of(bytes)}}});
    admin.insist<wire::ProduceResponse>(request, 9, [this](const wire::ProduceResponse& answer) {
      const auto& result = answer.responses.at(0).partition_responses.at(0);
      for (const auto& each : cluster.brokers) {
        expect(result.error_code == wire::ErrorCode::kNone &&
                   replica_on(*each, "cheap")->bounds().end.value() > result.base_offset,
               "a replica lacks a record that was acknowledged with acks=1");
      }
      return true;
    });
  }

  void check_fault() {
    const std::uint64_t before = bypassed();
    const std::uint64_t kind = random.below(5);
    world.trace("bucket fault", kind);
    if (kind == 0) bucket_.faults.error = io::ObjectError::Kind::kUnavailable;
    if (kind == 1) bucket_.faults = {.delay_min = 2s, .delay_max = 3s};
    if (kind == 2) bucket_.faults.damaged_percent = 100;
    if (kind == 3) bucket_.faults.cut_off = {any_broker().host()};
    if (kind == 4) {
      bucket_.on_change = [this](const auto&, const std::string& key, const auto*) {
        if (key.ends_with(".ranges")) world.after(0ms, [this, key] { bucket_.objects.erase(key); });
      };
    }
    check_pauses(6s);
    expect(bypassed() > before, "no bytes are counted as sent directly");
    bucket_.faults = {};
    bucket_.on_change = nullptr;
    // Pauses double while the bucket passes its probes and still fails.
    for (int second = 0; second < 90 && !world.failed(); ++second) {
      const std::uint64_t count = bypassed();
      check_pauses(1s);
      if (bypassed() == count) return check_savings();
    }
    expect(false, "the bucket is not used again");
  }

  SimBucket& bucket_;
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<TxnWriter>> transactions_;
};

}  // namespace

void run_bucket_bypass(World& world) {
  SimBucket bucket(world);
  std::make_unique<BypassRun>(world, bucket)->run();
}

}  // namespace sim
