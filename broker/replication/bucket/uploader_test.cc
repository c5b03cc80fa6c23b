// The uploader against a log of equal batches that is played by hand. A batch has one offset.
#include "broker/replication/bucket/uploader.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>

#include "broker/replication/bucket/object_keys.h"
#include "broker/replication/bucket/test_bucket.h"
#include "common/base/crc32c.h"
#include "tests/sim/disk/sim_disk.h"

namespace broker::transport {
namespace {

using namespace std::chrono_literals;

class Uploads : public BucketTest {
 protected:
  Uploads() { start(0); }

  void start(std::int64_t bytes_per_second_min) {
    uploader = std::make_unique<Uploader>(
        store, home, clock, causes, base::Random(1),
        Uploader::Options{"p/", 200ms, 800ms, bytes_per_second_min,
                          [this](const PartitionKey&, const ReadRequest& request) {
                            return read(request.from.value());
                          }});
  }
  void append(const std::string& letters) {
    for (const char letter : letters) {
      const std::string batch(batch_size, letter);
      const base::BytesView part = base::as_bytes(batch);
      ASSERT_TRUE(file->write_at({&part, 1}, static_cast<std::uint64_t>(end++) * batch_size));
    }
  }
  ReadAnswer read(std::int64_t from) const {
    ReadAnswer answer{.log_end = base::Offset(end), .truncation_count = history.truncation_count};
    if (from >= end) return answer;
    answer.slice = {.bytes = {file, static_cast<std::uint64_t>(from) * batch_size,
                              static_cast<std::uint64_t>(end - from) * batch_size},
                    .base_offset = base::Offset(from),
                    .end_bound = base::Offset(end),
                    .ends_at_bound = true};
    return answer;
  }
  Delivery ask(std::int64_t from, bool has_all_committed = true) {
    return uploader->deliver({.history = history,
                              .from = base::Offset(from),
                              .has_all_committed = has_all_committed,
                              .slice = *read(from).slice,
                              .bytes_max = INT32_MAX,
                              .version = uploader->version()});
  }
  // Returns one letter for each batch that a follower would get from the bucket.
  std::string letters_of(const Delivery& delivery) {
    std::string letters;
    for (const ObjectRange& range : delivery.ranges) {
      const std::string bytes = bucket.objects.at(object_key("p/", range.object_id))
                                    .bytes.substr(static_cast<std::size_t>(range.position),
                                                  static_cast<std::size_t>(range.length));
      EXPECT_EQ(base::crc32c(base::as_bytes(bytes)), range.checksum);
      for (auto at = static_cast<std::size_t>(range.skipped); at < bytes.size(); at += batch_size)
        letters += bytes[at];
    }
    return letters;
  }
  void upload(const std::string& letters) {
    const std::int64_t from = end;
    append(letters);
    EXPECT_TRUE(ask(from).awaits_upload());
    world.run_for(300ms);
  }

  sim::SimDisk disk{1};
  std::shared_ptr<io::File> file = disk.open("/first", io::OpenMode::kCreate).value();
  std::size_t batch_size = 10;
  std::int64_t end = 0;
  LogHistory history;
  std::unique_ptr<Uploader> uploader;
};

// Goal: a fetch waits for the upload, and then gets what follows its own position.
TEST_F(Uploads, NameTheBytesFromTheFollowersPosition) {
  bool is_woken = false;
  uploader->await_version(uploader->version(), home, [&] { is_woken = true; });
  upload("abc");
  EXPECT_TRUE(is_woken);
  upload("de");
  EXPECT_EQ(letters_of(ask(0)), "abcde");
  EXPECT_EQ(letters_of(ask(2)), "cde");
  EXPECT_EQ(bucket.objects.size(), 2U);
}

// Goal: a follower that is far behind uploads no backlog, and old ranges are forgotten.
TEST_F(Uploads, LeaveOutFollowersThatCatchUp) {
  append("ab");
  EXPECT_EQ(ask(0, false).route, Route::kCatchUp);
  upload("c");
  EXPECT_EQ(ask(0).route, Route::kCatchUp);
  world.run_for(5s);
  append("d");
  world.run_for(1s);
  EXPECT_EQ(ask(2, false).route, Route::kCatchUp);
  EXPECT_EQ(uploader->upload_count(), 1U);
}

// Goal: uploads pause soon after the last follower has asked, and continue without a gap.
TEST_F(Uploads, PauseWhileNobodyAsks) {
  upload("a");
  world.run_for(1s);
  append("b");
  world.run_for(1s);
  EXPECT_EQ(uploader->upload_count(), 1U);
  upload("c");
  EXPECT_EQ(letters_of(ask(1)), "bc");
}

// Goal: the same position has other bytes after a truncation, an election or a compaction.
TEST_F(Uploads, NeverNameStaleBytes) {
  upload("ab");
  end = 0;
  ++history.truncation_count;
  upload("cd");
  EXPECT_EQ(letters_of(ask(0)), "cd");
  end = 0;
  history.leader_epoch = base::LeaderEpoch(9);
  upload("ef");
  EXPECT_EQ(letters_of(ask(0)), "ef");
  file = disk.open("/compacted", io::OpenMode::kCreate).value();
  EXPECT_EQ(ask(0).route, Route::kCatchUp);
}

// Goal: one busy partition fills several objects, and each range has whole batches.
TEST_F(Uploads, SplitALargeRangeAtBatches) {
  batch_size = 3 << 20;
  upload("abcde");
  EXPECT_EQ(letters_of(ask(0)), "abcde");
  for (const auto& [key, object] : bucket.objects) EXPECT_LE(object.bytes.size(), kObjectBytesMax);
}

// Goal: a slow bucket delays followers once, and is used again after a probe that is fast enough.
TEST_F(Uploads, BypassASlowBucketUntilAProbeSucceeds) {
  bucket.faults = {.delay_min = 450ms, .delay_max = 450ms};
  upload("a");
  world.run_for(710ms);
  EXPECT_THAT(causes.all, testing::HasSubstr("moldau.replication.bucket.timeout.ms"));
  for (int second = 0; second < 10; ++second, world.run_for(1s))
    EXPECT_EQ(ask(0).route, Route::kUploadFailed);
  bucket.faults = {};
  for (int second = 0; second < 4; ++second, world.run_for(1s)) ask(0);
  EXPECT_EQ(letters_of(ask(0)), "a");
}

// Goal: a file that a former leader has cut off is no fault of the bucket.
TEST_F(Uploads, GiveUpOnlyThePartitionsOfAnUnreadableFile) {
  append("a");
  ASSERT_TRUE(ask(0).awaits_upload() && file->truncate(0));
  world.run_for(300ms);
  EXPECT_EQ(ask(0).route, Route::kCatchUp);
  EXPECT_EQ(causes.all, "");
}

// Goal: only bytes that could have gone through the bucket count towards the minimum rate.
TEST_F(Uploads, BeginAtThePayingRateAndEndBelowIt) {
  start(1000);
  append("a");
  uploader->note_sent(Route::kSameZone, 1'000'000);
  EXPECT_EQ(ask(0).route, Route::kLowRate);
  uploader->note_sent(Route::kLowRate, 10'000);
  EXPECT_EQ(ask(0).route, Route::kBucket);
  world.run_for(2s);
  EXPECT_EQ(ask(0).route, Route::kBucket);
  world.run_for(1s);
  EXPECT_EQ(ask(0).route, Route::kLowRate);
}

// Goal: before a broker hands over its partitions, its followers get the time to catch up.
TEST_F(Uploads, GoDirectlyBeforeAShutdown) {
  upload("a");
  bool is_done = false;
  uploader->shut_down([&] { is_done = true; });
  EXPECT_EQ(ask(0).route, Route::kShutdown);
  world.run_for(900ms);
  EXPECT_FALSE(is_done);
  world.run_for(200ms);
  EXPECT_TRUE(is_done);
}

}  // namespace
}  // namespace broker::transport
