// The reader of remote offsets with its caches, on a simulated bucket and disk.
#include "broker/tier/read/remote_reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

#include "broker/partition/test_replicas.h"
#include "broker/tier/core/keys.h"
#include "broker/tier/read/test_segments.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier::test {
namespace {

using namespace std::chrono_literals;
using base::Offset;
using Fault = sim::SimBucket::Fault;

class RemoteReads : public ::testing::Test {
 protected:
  static constexpr base::Duration kRoundTrip = 100ms;
  static constexpr std::int32_t kChunk = 64 << 10;

  RemoteReads() { bucket.faults.delay_min = bucket.faults.delay_max = kRoundTrip / 2; }
  ~RemoteReads() override { home.kill(); }

  // Adds a segment of about that size, whose batches have random sizes.
  TestSegment& add_segment(std::uint64_t size, std::uint64_t value_max = 400) {
    TestSegment& segment =
        segments.emplace_back(segments.empty() ? Offset(0) : segments.back().entry.end);
    while (segment.entry.size < size) {
      segment.add(1 + static_cast<std::int32_t>(random.below(4)), random.below(value_max));
    }
    return segment;
  }

  // Uploads the segments, and starts a reader with an empty cache.
  void start() {
    auto loaded = std::make_shared<Manifest>(Manifest{.end = segments.back().entry.end});
    for (TestSegment& segment : segments) {
      bucket.objects[keys.indexes(segment.entry)].bytes = segment.indexes();
      bucket.objects[keys.log(segment.entry)].bytes = segment.log;
      loaded->tail.push_back(segment.entry);
    }
    manifest = loaded;
    reader = std::make_unique<RemoteReader>(
        RemoteReader::Services{
            store, disk, diag, home,
            [this](const auto&) { return Remote<std::shared_ptr<const Manifest>>(manifest); }},
        config, location, limits);
    reader->start();
  }

  Remote<void> try_read(const ReadRequest& request, ReadAnswer& answer, RemoteWait& wait) {
    const Offset end = segments.back().entry.end;
    answer = {.high_watermark = bound.value_or(end), .last_stable = end, .local_start = end};
    return reader->read(*replica.partition, request, answer, wait);
  }

  // Asks again only when the wait fires, until it has records or a failure.
  Remote<ReadAnswer> read(const ReadRequest& request, base::Duration patience = 60s) {
    bool has_fired = false;
    const auto wait = std::make_shared<RemoteWait>(home, [&] { has_fired = true; });
    const base::Instant deadline = world.now() + patience;
    for (ReadAnswer answer;; has_fired = false) {
      const auto result = try_read(request, answer, *wait);
      if (result) return answer;
      if (!result.error().failure.empty()) return std::unexpected(result.error());
      if (!world.run_until([&] { return has_fired; }, deadline - world.now())) {
        return std::unexpected(Missing{"no answer"});
      }
    }
  }
  Remote<ReadAnswer> read(Offset from, std::uint32_t bytes_max = 16 << 10) {
    return read({.from = from, .bytes_max = bytes_max, .at_least_one_batch = true});
  }

  // Compares a read with the segment's bytes, and returns the offset after its whole batches.
  Offset expect_read(Offset from, std::uint32_t bytes_max = 16 << 10) {
    const auto answer = read(from, bytes_max);
    if (!answer || !answer->slice) {
      ADD_FAILURE() << "at " << from.value() << ": " << (answer ? "" : answer.error().failure);
      return Offset(INT64_MAX);
    }
    const io::FileSlice& slice = answer->slice->bytes;
    base::Bytes bytes(slice.length);
    EXPECT_EQ(slice.file->read_at(bytes, slice.position), bytes.size());
    const auto segment = std::ranges::find_if(segments, [&](const TestSegment& each) {
      return !each.batches.empty() && each.batches.back().end > from;
    });
    auto batch = std::ranges::upper_bound(segment->batches, from, {}, &TestBatch::end);
    EXPECT_TRUE(base::as_text(bytes) == segment->log.substr(batch->position, bytes.size()));
    EXPECT_GE(bytes.size(), batch->bytes.size());
    EXPECT_LE(bytes.size(), std::max<std::size_t>(bytes_max, batch->bytes.size()));
    const std::uint64_t end = batch->position + bytes.size();
    while (batch + 1 != segment->batches.end() &&
           batch[1].position + batch[1].bytes.size() <= end) {
      ++batch;
    }
    EXPECT_LE(batch->end, answer->slice->end_bound);
    return batch->end;
  }
  void expect_all() {
    for (Offset next(0); next < manifest->end;) next = expect_read(next);
  }

  std::uint64_t gets() const { return bucket.count(sim::SimBucket::Operation::kGet); }
  std::uint64_t cached_bytes() {
    std::uint64_t bytes = 0;
    for (const auto& entry : disk.list(folder).value_or(std::vector<io::DirectoryEntry>())) {
      bytes += disk.read_file(folder + "/" + entry.name)->size();
    }
    return bytes;
  }

  sim::World world{7};
  base::Random random{7};
  broker::test::Replica replica{world, 1, std::make_shared<config::TopicConfig>()};
  sim::SimExecutor home{world, "home"};
  sim::SimDisk disk{1};
  base::SilentDiag diag;
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  const PartitionKeys keys{"", "t", {1, 1}, 0};
  RemoteReader::CacheLocation location{.name = "broker1"};
  const std::string folder = "/cache/broker1.chunks";
  config::TierConfig config{.cache_dir = "/cache",
                            .cache_bytes = 16 * kChunk,
                            .chunk_bytes = kChunk,
                            .read_ahead_bytes = 4 * kChunk};
  config::TierLimits limits{
      .fetch_bytes_per_second = INT64_MAX, .reader_threads = 10, .index_cache_bytes = 1 << 20};
  std::vector<TestSegment> segments;
  std::shared_ptr<const Manifest> manifest;
  std::optional<Offset> bound;
  std::unique_ptr<RemoteReader> reader;
};

// Goal: any read returns the segment's bytes, and the cache stays within its size. Method: random
// reads of segments that are small, large or end in a gap, with a bucket that often fails.
TEST_F(RemoteReads, ReturnsTheBytesOfAnyOffset) {
  config.cache_bytes = 4 * kChunk;
  for (const std::uint64_t size : {100U, 200'000U, 3'000U, 90'000U}) add_segment(size);
  segments.back().entry.end = segments.back().entry.end + 5;
  add_segment(300'000, 10'000);
  bucket.faults = sim::SimBucket::Faults::unreliable();
  start();
  for (int round = 0; round < 300; ++round) {
    expect_read(Offset(static_cast<std::int64_t>(
                    random.below(static_cast<std::uint64_t>(manifest->end.value())))),
                static_cast<std::uint32_t>(random.below(round % 2 == 0 ? 1'000 : 100'000)));
    ASSERT_LE(reader->stats().cache_bytes, 4U * kChunk);
  }
  expect_read(segments[3].entry.end - 2);
  expect_all();
  world.run_for(11min);
  EXPECT_EQ(cached_bytes(), 0U);
}

// Goal: the first records take two round trips, and a sequential reader downloads each byte once
// and several chunks at a time, also across segments. Method: count simulated time and bytes.
TEST_F(RemoteReads, ReadsAhead) {
  for (int i = 0; i < 8; ++i) add_segment(4 * kChunk);
  start();
  const base::Instant began = world.now();
  expect_read(Offset(0));
  EXPECT_LT(world.now() - began, kRoundTrip * 5 / 2);
  expect_all();
  EXPECT_LT(world.now() - began, 16 * kRoundTrip);
  std::uint64_t needed = 0;
  for (const TestSegment& segment : segments) needed += segment.log.size() + segment.offsets.size();
  EXPECT_EQ(reader->stats().downloaded_bytes, needed);
}

// Goal: readers share a download, which ends in the cache although they have left. Method: ask
// several times and drop each wait.
TEST_F(RemoteReads, DownloadsOnceForAll) {
  add_segment(1'000);
  start();
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(read({.bytes_max = 100}, 1ms));
  world.run_for(1s);
  EXPECT_TRUE(read({.bytes_max = 100}, 0s));
  EXPECT_EQ(gets(), 1U);
}

// Goal: a slice respects the high watermark and the limit of the request. Method: set each.
TEST_F(RemoteReads, StopsAtBounds) {
  const TestBatch third = add_segment(10'000).batches[2];
  start();
  bound = third.start;
  EXPECT_EQ(read(Offset(0))->slice->bytes.length, third.position);
  EXPECT_FALSE(read({.bytes_max = 10})->slice);
}

// Goal: a damaged batch is neither served nor kept, its neighbours are served, and a repaired
// object is read again. Method: change a byte in the bucket, and change it back.
TEST_F(RemoteReads, ServesAroundDamage) {
  const TestBatch damaged = add_segment(10'000).batches[5];
  start();
  std::string& object = bucket.objects[keys.log(segments[0].entry)].bytes;
  object[damaged.position + 62] ^= 1;
  EXPECT_EQ(expect_read(Offset(0)), damaged.start);
  EXPECT_TRUE(read(damaged.start).error().failure.contains(keys.log(segments[0].entry)));
  world.run_for(1s);
  EXPECT_EQ(expect_read(damaged.end), manifest->end);
  EXPECT_EQ(cached_bytes(), object.size() - damaged.bytes.size());
  object[damaged.position + 62] ^= 1;
  expect_all();
}

// Goal: a consumer that is stuck at a damaged batch does not keep others from its neighbours.
// Method: ask for them directly after its failure.
TEST_F(RemoteReads, FailsOnlyTheDamagedBatch) {
  const TestBatch damaged = add_segment(10'000).batches[5];
  segments[0].log[damaged.position + 62] ^= 1;
  start();
  EXPECT_FALSE(read(damaged.start));
  EXPECT_EQ(expect_read(damaged.end), manifest->end);
  EXPECT_EQ(expect_read(Offset(0)), damaged.start);
}

// Goal: the cache moves on when its log directory fails, and does not create that again. Method:
// one of three is gone, and another dies.
TEST_F(RemoteReads, LeavesAFailedLogDirectory) {
  location.log_directories = {"/gone", "/dying", "/good"};
  ASSERT_TRUE(disk.make_directories("/dying") && disk.make_directories("/good"));
  add_segment(1'000);
  start();
  for (const std::string directory : {"/dying", "/good"}) {
    // A chunk that was there fails once, and so does the next download.
    for (int attempt = 0; attempt < 2 && !read(Offset(0)); ++attempt) world.run_for(1s);
    expect_read(Offset(0));
    EXPECT_EQ(disk.list(directory + "/remote-log-index-cache/broker1.chunks").value().size(), 1U);
    disk.faults.dead = {"/dying"};
  }
  EXPECT_FALSE(disk.exists("/gone"));
}

// Goal: an outage is waited out at a bounded rate, and other failures are named. Method: fail the
// bucket in both ways, and withhold the manifest.
TEST_F(RemoteReads, TellsOutagesFromFailures) {
  add_segment(100'000);
  start();
  bucket.faults.error = io::ObjectError::Kind::kUnavailable;
  EXPECT_EQ(read({.bytes_max = 100}, 10s).error().failure, "no answer");
  EXPECT_LE(gets(), 21U);
  bucket.faults.error = io::ObjectError::Kind::kDenied;
  EXPECT_TRUE(read(Offset(0)).error().failure.contains(".indexes"));
  bucket.faults.error.reset();
  const auto loaded = std::exchange(manifest, nullptr);
  home.at(world.now() + 3s, [&] { manifest = loaded; });
  expect_read(Offset(0));
}

// Goal: the aborted transactions of a slice are found in later segments, and no further than
// needed. Method: the first two segments were cut, so that nothing says which transactions are open
// there.
TEST_F(RemoteReads, FindsLaterAbortMarkers) {
  for (int i = 0; i < 4; ++i) add_segment(2'000);
  const Offset marker = segments[2].entry.start;
  const AbortedTxn aborted{base::ProducerId(7), Offset(1), marker, Offset(2)};
  append_aborted_txn(segments[2].aborted, aborted);
  // This marker was in the part that was cut off.
  append_aborted_txn(segments[1].aborted, {base::ProducerId(8), Offset(0), marker, marker});
  segments[0].producers = segments[1].producers = {};
  bucket.choose_fault = [&](const sim::SimBucket::Request& request) {
    return request.key == keys.indexes(segments[3].entry) ? Fault::kRefused : Fault::kNone;
  };
  start();
  EXPECT_EQ(read({.bytes_max = 1 << 20, .read_committed = true})->aborted, std::vector{aborted});
}

// Goal: a transaction that was aborted before the upload counts once, whoever else knows of it.
TEST_F(RemoteReads, KnowsTheAbortMarkersBehindItsSegment) {
  for (int i = 0; i < 2; ++i) add_segment(2'000);
  const AbortedTxn aborted{base::ProducerId(7), Offset(1), segments[1].entry.end, Offset(1)};
  for (auto& each : segments) append_aborted_txn(each.aborted, aborted);
  start();
  EXPECT_EQ(read({.bytes_max = 1 << 20, .read_committed = true})->aborted, std::vector{aborted});
}

// Goal: a consumer in a gap does not wait for a marker that was lost there.
TEST_F(RemoteReads, DoesNotNameAnAbortWhoseMarkerWasInAGap) {
  const Offset marker = add_segment(2'000).entry.end;
  append_aborted_txn(segments[0].aborted, {base::ProducerId(7), Offset(1), marker, marker + 1});
  segments[0].entry.end = marker + 1;
  add_segment(2'000);
  start();
  EXPECT_EQ(read({.bytes_max = 1 << 20, .read_committed = true})->aborted.size(), 1U);
  EXPECT_TRUE(
      read({.from = marker, .bytes_max = 1 << 20, .read_committed = true})->aborted.empty());
}

// Goal: a search by time reads from just before its record. Method: compare with the timestamps.
TEST_F(RemoteReads, SearchesByTime) {
  for (const std::uint64_t size : {1'000U, 200'000U}) add_segment(size);
  start();
  const auto wait = std::make_shared<RemoteWait>(home, [] {});
  for (const Offset wanted : {Offset(1), segments[1].entry.start, manifest->end - 1}) {
    const base::WallMs time = (10 * wanted.value()) - 5;
    Remote<LogSlice> slice;
    ASSERT_TRUE(world.run_until(
        [&] {
          slice = reader->read_for_search(*replica.partition, time, Offset(0), manifest->end, false,
                                          *wait);
          return slice.has_value();
        },
        10s));
    EXPECT_EQ(
        OffsetLookup::search_slice(slice->bytes, time, Offset(0), manifest->end)->value().offset,
        wanted);
  }
}

// Goal: the quota bounds the rate of downloads. Method: read 20 seconds' worth.
TEST_F(RemoteReads, KeepsToTheQuota) {
  limits.fetch_bytes_per_second = 20'000;
  add_segment(400'000);
  start();
  const base::Instant began = world.now();
  expect_all();
  EXPECT_GT(world.now() - began, 15s);
  EXPECT_LT(world.now() - began, 30s);
  EXPECT_GT(reader->stats().throttled, 0U);
}

// Goal: the cache leaves room on its disk, yields to other files, and says when it has none.
// Method: a disk that is smaller than the cache, and then fills.
TEST_F(RemoteReads, YieldsItsDisk) {
  disk.faults.capacity_bytes = 400'000;
  add_segment(800'000);
  start();
  expect_all();
  world.run_for(2s);
  EXPECT_GE(disk.space("/cache")->free_bytes, 48'000U);
  const auto other = *disk.open("/other", io::OpenMode::kCreate);
  for (std::uint64_t size = 0; size < 390'000; size += 10'000) {
    ASSERT_TRUE(other->write_at(base::Bytes(10'000), size));
    world.run_for(2s);
    EXPECT_TRUE(disk.space("/cache")->free_bytes >= 48'000 || cached_bytes() <= 4'000) << size;
  }
  EXPECT_EQ(cached_bytes(), 0U);
  EXPECT_TRUE(read(Offset(0)).error().failure.contains("almost full"));
  ASSERT_TRUE(other->truncate(0));
  world.run_for(1s);
  expect_all();
}

// Goal: the cache is disposable, and a batch that is larger than it is still served. Method: leave
// a file from an earlier process, and delete the folder between reads.
TEST_F(RemoteReads, NeedsNothingOfItsFolder) {
  ASSERT_TRUE(disk.make_directories(folder));
  ASSERT_TRUE(disk.replace_file(folder + "/99.chunk", "old"));
  config.cache_bytes = 1'024;
  add_segment(50'000, 5'000);
  start();
  expect_all();
  EXPECT_FALSE(disk.exists(folder + "/99.chunk"));
  ASSERT_TRUE(disk.remove_all("/cache"));
  expect_all();
}

}  // namespace
}  // namespace broker::tier::test
