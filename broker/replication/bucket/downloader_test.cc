#include "broker/replication/bucket/downloader.h"

#include <gmock/gmock.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/replication/bucket/object_keys.h"
#include "broker/replication/bucket/test_bucket.h"
#include "common/base/crc32c.h"

namespace broker::transport {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

class Downloading : public BucketTest {
 protected:
  Downloading() {
    object(1) = "0123456789";
    object(2) = "abcdefghij";
  }

  std::string& object(std::uint64_t id) { return bucket.objects[object_key("p/", {0, id})].bytes; }
  ObjectRange range(std::uint64_t id, std::size_t position, std::size_t length,
                    std::int32_t skipped = 0) {
    return {{0, id},
            static_cast<std::int32_t>(position),
            static_cast<std::int32_t>(length),
            base::crc32c(base::as_bytes(object(id)).subspan(position, length)),
            skipped};
  }
  std::vector<std::string> download(std::vector<Downloader::Ranges> partitions) {
    std::vector<std::string> texts;
    downloader.download(std::move(partitions), [&](const std::vector<base::BytesView>& records) {
      for (const base::BytesView each : records) texts.emplace_back(base::as_text(each));
    });
    world.run_for(810ms);
    EXPECT_FALSE(downloader.is_busy());
    return texts;
  }

  std::shared_ptr<Downloads> shared = std::make_shared<Downloads>(store, "p/", 800ms, 30);
  Downloader downloader{shared, home, causes};
};

// Goal: each object takes one request, and a partition's ranges are joined in their order.
TEST_F(Downloading, ReadsEachObjectOnce) {
  EXPECT_THAT(download({{range(1, 1, 3, 1), range(2, 0, 2)}, {range(1, 6, 4)}}),
              ElementsAre("23ab", "6789"));
  EXPECT_EQ(bucket.count(sim::SimBucket::Operation::kGet), 2U);
  EXPECT_EQ(shared->held_bytes, 0U);
}

// Goal: objects beyond the memory of one response wait for the next fetch.
TEST_F(Downloading, LeavesOutWhatDoesNotFit) {
  object(3) = "ABC";
  EXPECT_THAT(download({{range(1, 0, 10), range(3, 0, 3)}, {range(2, 0, 10)}}),
              ElementsAre("0123456789", "abcdefghij"));
}

// Goal: no wrong byte reaches the log, whether the object is changed or cut short.
TEST_F(Downloading, RefusesDamagedObjects) {
  const ObjectRange whole = range(1, 0, 10);
  for (const char* damaged : {"0123x56789", "01234"}) {
    object(1) = damaged;
    EXPECT_THAT(download({{whole}, {range(2, 0, 1)}}), ElementsAre("", ""));
  }
  EXPECT_THAT(causes.all, HasSubstr("other bytes than the leader has uploaded"));
  EXPECT_EQ(downloader.wanted_bytes(), 0);
}

// Goal: a peer's numbers are checked before they are used.
TEST_F(Downloading, RefusesInvalidRanges) {
  for (const ObjectRange& invalid :
       {ObjectRange{.position = -1, .length = 1}, ObjectRange{.length = 0},
        ObjectRange{.length = 2, .skipped = 2}, ObjectRange{.position = INT32_MAX, .length = 9}}) {
    EXPECT_THAT(download({{invalid}}), ElementsAre(""));
  }
  EXPECT_EQ(bucket.count(sim::SimBucket::Operation::kGet), 0U);
}

// Goal: a download that hangs is given up but keeps its memory, and a probe ends the bypass.
TEST_F(Downloading, GivesUpASlowBucketUntilAProbeSucceeds) {
  bucket.faults = {.delay_min = 1s, .delay_max = 1s};
  EXPECT_THAT(download({{range(1, 0, 10)}}), ElementsAre(""));
  EXPECT_EQ(shared->held_bytes, 10U);
  for (int second = 0; second < 10; ++second, world.run_for(1s))
    EXPECT_EQ(downloader.wanted_bytes(), 0);
  bucket.faults = {};
  bucket.objects.clear();
  for (int second = 0; second < 5; ++second, world.run_for(1s)) downloader.wanted_bytes();
  EXPECT_GT(downloader.wanted_bytes(), 0);
  EXPECT_EQ(shared->held_bytes, 0U);
}

// Goal: a download waits for memory, but no longer than the timeout.
TEST_F(Downloading, WaitsForMemory) {
  shared->held_bytes = 25;
  world.after(100ms, [this] { shared->held_bytes -= 5; });
  EXPECT_THAT(download({{range(1, 0, 10)}}), ElementsAre("0123456789"));
  shared->held_bytes = 25;
  EXPECT_THAT(download({{range(1, 0, 10)}}), ElementsAre(""));
  EXPECT_THAT(causes.all, HasSubstr("memory"));
}

}  // namespace
}  // namespace broker::transport
