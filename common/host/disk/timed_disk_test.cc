// Two file systems, of which one hangs. Opening a FIFO stands for the call that does not return.
#include "common/host/disk/timed_disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <future>

#include "common/host/descriptor.h"
#include "common/host/disk/posix_disk.h"

namespace host {
namespace {

class TimedDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    root_ = testing::TempDir() + "timed_disk_XXXXXX";
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    ASSERT_TRUE(inner_->make_directory(root_ + "/a"));
    ASSERT_EQ(mkfifo(fifo().c_str(), 0600), 0);
    disk_ = timed_disk(inner_, {{root_ + "/a"}, {root_ + "/b", root_ + "/c"}},
                       std::chrono::milliseconds(10));
  }
  void TearDown() override { EXPECT_TRUE(inner_->remove_all(root_)); }
  std::string fifo() const { return root_ + "/a/fifo"; }

  std::string root_;
  std::shared_ptr<PosixDisk> inner_ = std::make_shared<PosixDisk>();
  std::shared_ptr<io::Disk> disk_;
};

// Goal: a disk that hangs is given up while a directory on another one works.
TEST_F(TimedDiskTest, GivesUpADiskWhileAnotherWorks) {
  disk_->note_offline(root_ + "/b");
  EXPECT_EQ(disk_->open(fifo(), io::OpenMode::kRead).error().code, EIO);
  const Descriptor writer(open(fifo().c_str(), O_RDWR));
}

// Goal: a disk that has failed does not count as working, so the last good one is waited for.
TEST_F(TimedDiskTest, WaitsForTheLastDiskThatWorks) {
  disk_->note_offline(root_ + "/b");
  disk_->note_offline(root_ + "/c/");
  auto opened = std::async([&] { return disk_->open(fifo(), io::OpenMode::kRead).has_value(); });
  EXPECT_EQ(opened.wait_for(std::chrono::milliseconds(200)), std::future_status::timeout);
  const Descriptor writer(open(fifo().c_str(), O_RDWR));
  EXPECT_TRUE(opened.get());
}

}  // namespace
}  // namespace host
