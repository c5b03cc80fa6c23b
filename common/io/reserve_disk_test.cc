#include "common/io/reserve_disk.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "tests/sim/disk/sim_disk.h"

namespace io {
namespace {

// The reserve has 32 pieces of 100 bytes, and 1,000 more bytes fit on the disk.
class ReserveDiskTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kReserveBytes = 3200;
  static constexpr const char* kReservePath = "/d/.moldau-reserve";

  ReserveDiskTest() {
    EXPECT_TRUE(inner.make_directory("/d"));
    inner.faults.capacity_bytes = kReserveBytes + 1000;
    disk.hold(kReserveBytes);
  }
  std::uint64_t held_bytes() {
    const auto file = inner.open(kReservePath, OpenMode::kRead);
    return file ? (*file)->size().value() : 0;
  }
  static IoResult<void> write_file(Disk& to, std::size_t size) {
    const base::Bytes bytes(size);
    return to.open("/d/file", OpenMode::kCreate).value()->write_at(base::BytesView(bytes), 0);
  }

  sim::SimDisk inner{1};
  int full_count = 0;
  ReserveDisk disk{inner, "/d", [this] { ++full_count; }};
};

// Goal: a write gets only the space that it needs. Method: one that fits, and one that does not.
TEST_F(ReserveDiskTest, ReleasesOnlyWhatAWriteNeeds) {
  EXPECT_TRUE(write_file(disk, 1000));
  EXPECT_EQ(held_bytes(), kReserveBytes);
  EXPECT_EQ(full_count, 0);
  EXPECT_TRUE(write_file(disk, 1050));
  EXPECT_EQ(held_bytes(), kReserveBytes - 100);
  EXPECT_EQ(full_count, 1);
}

// Goal: the retries end, and the reserve returns with the space. Method: a write that cannot fit.
TEST_F(ReserveDiskTest, RefillsAfterSpaceIsFreed) {
  const auto written = write_file(disk, 5000);
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, ENOSPC);
  EXPECT_EQ(held_bytes(), 0U);
  ASSERT_TRUE(inner.remove("/d/file"));
  ASSERT_TRUE(write_file(inner, 2000));
  EXPECT_FALSE(disk.refill());
  EXPECT_EQ(held_bytes(), 2100U);  // One piece stays free for other directories.
  ASSERT_TRUE(inner.remove("/d/file"));
  EXPECT_TRUE(disk.refill());
  EXPECT_EQ(held_bytes(), kReserveBytes);
}

// Goal: a reserve that somebody has deleted is created again. Method: delete it.
TEST_F(ReserveDiskTest, ReplacesADeletedFile) {
  ASSERT_TRUE(inner.remove(kReservePath));
  EXPECT_TRUE(disk.refill());
  EXPECT_EQ(held_bytes(), kReserveBytes);
}

// Goal: a failed sync is never repeated, since the data may be lost, and neither is a write that
// fails for another reason than space. Method: inject one failure of each.
TEST_F(ReserveDiskTest, RepeatsNoOtherFailure) {
  const auto file = disk.open("/d/file", OpenMode::kCreate).value();
  inner.faults.fail_operation = inner.operations();
  EXPECT_FALSE(file->write_at(base::as_bytes("data"), 0));
  inner.faults.fail_code = ENOSPC;
  inner.faults.fail_sync = inner.syncs();
  EXPECT_FALSE(file->sync_data());
  EXPECT_EQ(full_count, 0);
  EXPECT_EQ(held_bytes(), kReserveBytes);
}

}  // namespace
}  // namespace io
