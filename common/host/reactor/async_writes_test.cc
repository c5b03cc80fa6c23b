#include <gtest/gtest.h>

#include <future>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/host/disk/posix_disk.h"
#include "common/host/reactor/socket_client_test.h"

namespace host {
namespace {

constexpr std::size_t kBlock = io::File::kBlock;

class AsyncWritesTest : public testing::Test {
 protected:
  void SetUp() override {
    directory = testing::TempDir() + "async_writes_XXXXXX";
    ASSERT_NE(mkdtemp(directory.data()), nullptr);
    file = disk.open(path(), io::OpenMode::kCreate).value();
    thread.start();
  }
  void TearDown() override { EXPECT_TRUE(disk.remove_all(directory)); }
  std::string path() const { return directory + "/file"; }

  std::future<io::IoResult<void>> begin(base::Bytes bytes, std::uint64_t position) {
    std::promise<io::IoResult<void>> promise;
    auto result = promise.get_future();
    thread.on_reactor([&] {
      thread.reactor.write_through(file, std::move(bytes), position,
                                   [this, promise = std::move(promise)](auto wrote) mutable {
                                     EXPECT_TRUE(thread.reactor.here());
                                     promise.set_value(std::move(wrote));
                                   });
    });
    return result;
  }

  PosixDisk disk;
  std::string directory;
  std::shared_ptr<io::File> file;
  ReactorThread thread;
};

// Goal: each write lands in its place and is reported once, whoever does it. Method: more writes
// of single sectors are begun than the kernel is given at once.
TEST_F(AsyncWritesTest, EveryWriteLandsInItsPlace) {
  const std::size_t sector = file->sector_size();
  ASSERT_EQ(kBlock % sector, 0U);
  base::Bytes expected(64 * kBlock);
  ASSERT_TRUE(file->write_through(expected, 0));
  base::Random random(1);
  std::vector<std::future<io::IoResult<void>>> results;
  for (std::size_t at = 0; at < expected.size(); at += kBlock) {
    const std::size_t position = at + (sector * random.below(kBlock / sector));
    const base::Bytes bytes(sector, static_cast<std::byte>(1 + random.below(255)));
    std::ranges::copy(bytes, expected.begin() + static_cast<std::ptrdiff_t>(position));
    results.push_back(begin(bytes, position));
  }
  for (auto& result : results) EXPECT_TRUE(result.get());
  EXPECT_EQ(disk.read_file(path()).value(), base::as_text(expected));
}

// The kernel declines a write that allocates blocks, and one that is not aligned.
TEST_F(AsyncWritesTest, AWorkerRepeatsWhatTheKernelDeclines) {
  ASSERT_TRUE(file->write_through(base::Bytes(kBlock), 0));
  EXPECT_TRUE(begin(base::Bytes(kBlock, std::byte{'a'}), kBlock).get());
  EXPECT_TRUE(begin(base::Bytes(3, std::byte{'b'}), 0).get());
  EXPECT_EQ(disk.read_file(path()).value(),
            "bbb" + std::string(kBlock - 3, '\0') + std::string(kBlock, 'a'));
}

TEST_F(AsyncWritesTest, ReportsAFailure) {
  file = disk.open(path(), io::OpenMode::kRead).value();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(begin(base::Bytes(kBlock), 0).get().error().code, EBADF);
}

TEST_F(AsyncWritesTest, TheNearestExecutorIsThatOfTheCallingThread) {
  ReactorThread other;
  EXPECT_EQ(&other.reactor.nearest(), &other.reactor);
  thread.on_reactor([&] { EXPECT_EQ(&other.reactor.nearest(), &thread.reactor); });
}

}  // namespace
}  // namespace host
