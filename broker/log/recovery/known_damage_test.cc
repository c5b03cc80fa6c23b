// What recovery does with a damaged batch that a follower stored on purpose.
#include "broker/log/recovery/known_damage.h"

#include "broker/log/directories/test_directory.h"

namespace broker {
namespace {

using KnownDamage = test::DirectoryTest;

// Goal: the records after a noted batch survive a crash, and any other wrong checksum still ends
// the log. Method: a bit flips in the second of three batches, above the recovery point.
TEST_F(KnownDamage, DoesNotEndTheLog) {
  for (const bool is_noted : {true, false}) {
    const PartitionName name{is_noted ? "noted" : "torn", 0};
    make_log(name.topic, 3)->log.reset();
    const std::string folder = directory->partition_path(name);
    const std::string segment = segment_path(folder, base::Offset(0), ".log");
    const std::string bytes = disk.read_file(segment).value();
    const std::size_t size = bytes.size() / 3;
    disk.flip_bit(segment, (2 * size) - 5, 0);
    const auto second = record::BatchView::parse(base::as_bytes(bytes).subspan(size));
    if (is_noted) ASSERT_TRUE(disk.replace_file(known_damage_path(folder, *second), ""));
    const auto opened = directory->open_partition(name, {}, 0);
    ASSERT_TRUE(opened) << opened.error().what;
    EXPECT_EQ(opened->log->end_offset().value(), is_noted ? 3 : 1);
  }
}

}  // namespace
}  // namespace broker
