// Three replicas of a tiered partition with a simulated bucket. The test starts a copier for each
// leadership, and decides when it runs.
#pragma once

#include <gtest/gtest.h>

#include <list>
#include <map>
#include <string>
#include <vector>

#include "broker/partition/test_tiers.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/base/level.h"
#include "tests/sim/sim_object_store.h"

namespace broker::test {

class TestCopier final : public tier::CopyHost {
 public:
  TestCopier(sim::SimBucket& objects, Replica& replica, const meta::Bucket& owned,
             std::vector<meta::Loss>& losses, base::LeaderEpoch epoch,
             tier::PartitionCopier::Handover earlier)
      : replica(replica),
        ownership(replica.clock),
        owned_(owned),
        losses_(losses),
        store_(objects, std::to_string(replica.id)),
        garbage(store_, *replica.executor, ownership, stats),
        services_{.objects = {store_, *replica.executor, ownership},
                  .host = *this,
                  .config = config,
                  .clock = replica.clock,
                  .diag = replica.diag,
                  .random = random_,
                  .table = table,
                  .garbage = garbage,
                  .stats = stats,
                  .page_entries = 2},
        copier(services_, replica.partition, epoch, !owned.ancestors.empty(), std::move(earlier)) {
    ownership.locate(owned.generation);
    ownership.grant(base::Instant::max());
  }

  // Starts the next step if there is one.
  void poll() {
    const auto step = copier.next_step();
    if (step != tier::PartitionCopier::Step::kNone) copier.run(step, [] {});
    garbage.collect([](const std::string&) {});
  }
  tier::CopyStatus status() const { return table.status({1, 1}, 0).value(); }

  const meta::Bucket* bucket() const override { return &owned_; }
  std::int16_t level() const override { return feature_version; }
  bool record_loss(meta::Loss loss) override {
    if (std::ranges::any_of(losses_, [&](const auto& each) { return each.covers(loss); }))
      return true;
    if (reaches_controller) losses_.push_back(std::move(loss));
    return false;
  }
  std::vector<meta::Loss> losses_of(const base::Uuid& /*topic_id*/,
                                    std::int32_t /*partition*/) const override {
    return losses_;
  }
  void close_gaps(const base::Uuid& /*topic_id*/, std::int32_t /*partition*/,
                  const std::function<bool(const meta::Loss&)>& is_closed) override {
    std::erase_if(losses_, [&](const meta::Loss& each) {
      return each.kind == meta::LossKind::kGap && is_closed(each);
    });
  }
  void move_start(std::shared_ptr<Partition> partition, base::Offset start) override {
    partition->with_log([&](Log& log) { EXPECT_TRUE(log.advance_start(start)); });
  }
  void raise_epoch(const Partition& /*partition*/, base::LeaderEpoch at_least) override {
    raised_to = at_least.value();
  }
  void suspect_damage(const Partition& /*partition*/) override { suspects_damage = true; }
  base::Duration take_quota(std::uint64_t /*bytes*/) override { return quota_wait; }
  void report_failure(const std::string& /*partition*/, const std::string& /*why*/) override {
    ++stats.errors;
  }

  Replica& replica;
  config::TierConfig config{.task_interval_ms = 100,
                            .retry_backoff_ms = 20,
                            .retry_backoff_max_ms = 100,
                            .delete_grace_ms = 500,
                            .orphan_interval_ms = 86'400'000,
                            .backup_retention_ms = INT64_MAX};
  tier::Ownership ownership;
  tier::ManifestTable table;
  tier::CopyStats stats;
  std::int16_t feature_version = base::kLevelMax;
  int raised_to = -1;
  bool reaches_controller = true;
  bool suspects_damage = false;
  base::Duration quota_wait{};

 private:
  meta::Bucket owned_;
  std::vector<meta::Loss>& losses_;
  base::Random random_{1};
  sim::SimObjectStore store_;

 public:
  tier::Garbage garbage;

 private:
  tier::CopyServices services_;

 public:
  tier::PartitionCopier copier;
};

class CopiedReplicas : public TieredReplicas {
 public:
  TestCopier& start_copier(tier::PartitionCopier::Handover earlier = {}) {
    TestCopier& copier = copiers.emplace_back(bucket, leader(), owned, losses,
                                              role.set.leader_epoch, std::move(earlier));
    copier.feature_version = feature_version;
    return copier;
  }
  // Runs one copier for this long. The steps that others have begun go on too.
  void run(TestCopier& copier, base::Duration duration = 3s) {
    for (const base::Instant end = world.now() + duration; world.now() < end; world.run_for(10ms))
      copier.poll();
  }
  static std::int64_t copied(Replica& replica) {
    return replica.partition->tiers.state().copied.value_or(base::Offset(-1)).value();
  }
  std::size_t count_keys(std::string_view suffix) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        bucket.objects, [&](const auto& object) { return object.first.ends_with(suffix); }));
  }
  // Returns the records that the copier's manifest lists, read from the bucket.
  std::map<std::int64_t, std::string> remote_records(TestCopier& copier) const {
    std::map<std::int64_t, std::string> all;
    const auto manifest = copier.table.find({1, 1}, 0).manifest;
    if (manifest == nullptr) return all;
    manifest->for_each(base::Offset(0), [&](const tier::RemoteSegment& segment) {
      const std::string& object = bucket.objects.at(keys.log(segment)).bytes;
      collect(base::as_bytes(object).first(segment.size), all);
      return true;
    });
    return all;
  }
  // Returns what commit() appends at these offsets.
  static std::map<std::int64_t, std::string> numbered(std::int64_t start, std::int64_t end) {
    std::map<std::int64_t, std::string> all;
    for (; start < end; ++start) all[start] = std::to_string(start);
    return all;
  }

  const tier::PartitionKeys keys{"", "t", {1, 1}, 0};
  sim::SimBucket bucket{world};
  meta::Bucket owned{.generation = 1};
  std::vector<meta::Loss> losses;
  std::int16_t feature_version = base::kLevelMax;
  std::list<TestCopier> copiers;
};

class Copying : public ::testing::Test, protected CopiedReplicas {
 protected:
  ~Copying() override { EXPECT_FALSE(world.failed()) << world.why(); }

  // The first leader commits `count` records and copies their closed segments.
  TestCopier& copy_first(int count) {
    commit(count);
    TestCopier& copier = start_copier();
    run(copier);
    return copier;
  }
  TestCopier& elect_and_start(int id) {
    elect(id);
    announce();
    replicate();
    return start_copier();
  }
  // Replica 3 is empty, and leads in a new cluster.
  TestCopier& restore(int epoch, base::WallMs until_ms) {
    copiers.clear();
    owned = {.generation = 2, .ancestors = {{.generation = 1, .until_ms = until_ms}}};
    role.leader = base::BrokerId(3);
    role.set.isr = {role.leader};
    role.restored_epoch = role.set.leader_epoch = base::LeaderEpoch(epoch);
    ++role.set.partition_epoch;
    tell(leader());
    return start_copier();
  }
  std::string open_losses() const {
    std::string all;
    for (const meta::Loss& each : losses) {
      if (!each.is_acknowledged) all += std::string(name_of(each.kind)) + ": " + each.subject();
    }
    return all;
  }
  std::string extent() {
    const Partition::Bounds bounds = leader().partition->bounds();
    return std::to_string(bounds.start.value()) + " " + std::to_string(bounds.local_start.value()) +
           " " + std::to_string(bounds.end.value());
  }
};

}  // namespace broker::test
