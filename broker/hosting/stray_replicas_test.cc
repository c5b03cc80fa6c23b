// Stray replicas, and the inventory that tells a missing replica from a new one.
#include "broker/hosting/stray_replicas.h"

#include <gtest/gtest.h>

#include "broker/hosting/replica_inventory.h"
#include "broker/log/directories/test_directory.h"
#include "common/meta/apply.h"

namespace broker {
namespace {

// Broker 1 has directories of "ours" and "moved", which the metadata knows, and of "gone".
class ReplicasOnDisk : public testing::Test {
 protected:
  ReplicasOnDisk() {
    const auto left = LogDirectories::look_at(disk, {"/data"}, random);
    directories = std::move(
        *LogDirectories::open({.disk = disk, .home = executor, .clock = clock, .diag = diag}, *left,
                              "cluster", base::BrokerId(1), random));
    EXPECT_TRUE(directory().create_partition({"ours", 0}, {1, 1}, {}, 0));
    EXPECT_TRUE(directory().create_partition({"moved", 0}, {1, 2}, {}, 0));
    EXPECT_TRUE(directory().create_partition({"gone.v1", 0}, {1, 3}, {}, 0));
  }
  LogDirectory& directory() { return *directories->all().front(); }
  static meta::ImagePtr image_with(std::int32_t leader_of_moved) {
    proto::RecordBatch batch;
    for (const std::int32_t id : {1, 2}) {
      const base::Uuid topic_id{1, static_cast<std::uint64_t>(id)};
      auto* topic = batch.add_records()->mutable_topic();
      topic->set_name(id == 1 ? "ours" : "moved");
      meta::to_proto(topic_id, topic->mutable_topic_id());
      auto* partition = batch.add_records()->mutable_partition();
      meta::to_proto(topic_id, partition->mutable_topic_id());
      partition->set_leader(id == 1 ? 1 : leader_of_moved);
      partition->add_replicas(id);
      partition->add_isr(id);
    }
    return meta::apply_entry(std::make_shared<const meta::Image>(), base::Offset(1), 1,
                             batch.SerializeAsString())
        ->image;
  }

  static bool is_ours(const ReplicaKey& key) {
    return is_assigned(key, base::BrokerId(1), *image_with(2));
  }

  sim::SimDisk disk{1};
  base::Random random{1};
  base::SilentDiag diag;
  test::StillClock clock;
  test::TurnExecutor executor;
  std::unique_ptr<LogDirectories> directories;
};

// Goal: strays lose their names at once, and their files only after the retention time and while
// their partition has a leader. A directory that waits for a takeover is left alone.
TEST_F(ReplicasOnDisk, StraysAreSetAsideAndRemovedLater) {
  ASSERT_TRUE(disk.make_directory("/data/copied-0"));
  ASSERT_TRUE(disk.replace_file("/data/copied-0/00000000000000000000.log", ""));
  StrayReplicas strays(disk, *directories, diag, 500);
  strays.set_aside(is_ours, 1000);
  EXPECT_TRUE(directory().holds({"ours", 0}));
  EXPECT_TRUE(directory().holds({"copied", 0}));
  EXPECT_FALSE(directory().holds({"moved", 0}));
  EXPECT_FALSE(directory().holds({"gone.v1", 0}));
  strays.expire(*image_with(2), 1499);
  EXPECT_EQ(strays.count(), 2);
  strays.expire(*image_with(-1), 1500);
  EXPECT_EQ(strays.count(), 1);
  strays.expire(*image_with(2), 1500);
  EXPECT_EQ(strays.count(), 0);
  EXPECT_EQ(std::ranges::count_if(disk.files(), [](auto& path) { return path.contains("stray"); }),
            0);
}

// Goal: nothing is removed with a negative retention, nor what was set aside for another reason.
TEST_F(ReplicasOnDisk, SomeStraysStayForGood) {
  StrayReplicas strays(disk, *directories, diag, -1);
  strays.set_aside(is_ours, 1000);
  strays.expire(*image_with(2), 1'000'000'000'000);
  EXPECT_EQ(strays.count(), 2);
  EXPECT_FALSE(StrayName::parse("t-0." + base::Uuid(1, 1).to_string() + "-stray"));
  EXPECT_FALSE(StrayName::parse("t-0." + base::Uuid(1, 1).to_string() + ".2-stray"));
}

// Goal: the log names each stray of a full disk with its size, once each time that it becomes full.
TEST_F(ReplicasOnDisk, AFullDiskNamesItsStrays) {
  struct Lines final : base::Diag {
    void write(Level, std::string_view, std::string_view, const Details& details) override {
      for (const auto& [key, value] : details) text += std::string(key) + "=" + value + " ";
    }
    std::string text;
  } lines;
  ASSERT_TRUE(disk.make_directory("/data/a-0.x-stray") && disk.make_directory("/data/b-0.x-stray"));
  ASSERT_TRUE(disk.replace_file("/data/a-0.x-stray/0.log", "12"));
  ASSERT_TRUE(disk.replace_file("/data/b-0.x-stray/0.log", "12345"));
  StrayReplicas strays(disk, *directories, lines, -1);
  for (int round = 0; round < 2; ++round) {
    strays.report_on_full_disks();
    EXPECT_EQ(lines.text, "");
    directory().health().note_full();
    strays.report_on_full_disks();
    strays.report_on_full_disks();
    EXPECT_EQ(std::exchange(lines.text, {}),
              "directory=/data strays=2 bytes=7 directory=/data/b-0.x-stray bytes=5 "
              "directory=/data/a-0.x-stray bytes=2 ");
    directory().health().note_space();
  }
}

// Goal: the inventory survives a restart, and goes by topic ID.
TEST_F(ReplicasOnDisk, TheInventoryIsReadAgain) {
  ReplicaInventory before(disk, *directories);
  before.add({{1, 1}, 0}, directory(), true);
  before.add({{1, 2}, 0}, directory(), false);
  before.add({{1, 3}, 0}, directory(), true);
  before.retain([](const ReplicaKey& key) { return key.first != base::Uuid(1, 3); });
  before.write();
  ReplicaInventory after(disk, *directories);
  after.load();
  EXPECT_EQ(after.was_complete({{1, 1}, 0}), true);
  EXPECT_EQ(after.was_complete({{1, 2}, 0}), false);
  EXPECT_FALSE(after.contains({{1, 3}, 0}));
  EXPECT_FALSE(after.contains({{1, 1}, 1}));
}

}  // namespace
}  // namespace broker
