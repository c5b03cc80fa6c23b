#include "broker/log/segments/copy_file.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <string>

#include "tests/sim/disk/sim_disk.h"

namespace broker {
namespace {

// Goal: a copy that takes several reads replaces a longer file, and survives a loss of power.
TEST(CopyFile, IsCompleteAndDurable) {
  sim::SimDisk disk(1);
  const std::string text = std::string(1 << 20, 'a') + "end";
  ASSERT_TRUE(disk.make_directory("data") && disk.replace_file("data/from", text));
  ASSERT_TRUE(disk.replace_file("data/to", text + "longer") && disk.sync_filesystem("data"));
  ASSERT_TRUE(copy_file(disk, "data/from", "data/to"));
  disk.crash();
  EXPECT_TRUE(disk.read_file("data/to") == text);
}

// Goal: a missing source leaves the target alone, and a full disk is not taken for success.
TEST(CopyFile, ReportsFailures) {
  sim::SimDisk disk(1);
  ASSERT_TRUE(disk.make_directory("data") && disk.replace_file("data/kept", "records"));
  EXPECT_FALSE(copy_file(disk, "data/missing", "data/kept"));
  EXPECT_EQ(disk.read_file("data/kept"), "records");
  disk.faults.capacity_bytes = 8;
  const auto copied = copy_file(disk, "data/kept", "data/copy");
  EXPECT_TRUE(!copied && copied.error().code == ENOSPC);
}

}  // namespace
}  // namespace broker
