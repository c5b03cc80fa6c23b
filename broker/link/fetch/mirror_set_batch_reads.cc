// MirrorSet: how it finds and reads a batch that both the mirror and the source still have.
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "broker/tier/read/remote_reader.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/record/gap_batch.h"

namespace broker {
namespace {

// The slice is empty if the batch is gone. Unlike a consumer's read, this works during a resync.
tier::Remote<LogSlice> find_batch(Partition& partition, base::Offset offset,
                                  tier::RemoteReader* remote, tier::RemoteWait& wait) {
  const Partition::Bounds bounds = partition.bounds();
  if (offset < bounds.start || offset >= bounds.end) return LogSlice{};
  if (offset < bounds.local_start && remote != nullptr) {
    const ReadRequest request{
        .from = offset, .bytes_max = 1, .at_least_one_batch = true, .may_block = true};
    ReadAnswer answer{.high_watermark = bounds.end};
    const auto done = remote->read(partition, request, answer, wait);
    if (!done) return std::unexpected(done.error());
    return answer.slice.value_or(LogSlice{});
  }
  const auto slice = partition.try_log([&](Log& log) {
    return log.read({.from = offset,
                     .upper_bound = log.end_offset(),
                     .bytes_max = 1,
                     .at_least_one_batch = true,
                     .may_block = true});
  });
  if (!slice || !*slice) return std::unexpected(tier::Missing{"the mirror's log cannot be read"});
  return **slice;
}

std::unexpected<client::Error> unreadable_batch(std::string why) {
  client::Error error{.what = std::move(why)};
  error.code = wire::ErrorCode::kKafkaStorageError;
  return std::unexpected(std::move(error));
}

}  // namespace

// If compaction has left nothing to compare at the end, an earlier batch may show a difference. It
// cannot show that there is none, because it may be older than the source's snapshot.
io::Task<MirrorSet::Difference> MirrorSet::differs_before(Asked asked, base::Offset end) {
  end = end - 1;
  Difference differs = co_await differs_at(asked, end, true);
  if (!differs || differs->has_value()) co_return differs;
  for (int round = 0; round < kComparedBatchesMax && differs && !differs->has_value(); ++round) {
    const auto at = find(asked.key, asked.turn);
    if (at == items_.end() || !at->second.partition->config()->compacts) break;
    LastBatchSearch search({at->second.partition->bounds().start, end});
    while (!search.is_done()) {
      // A wait for the throttle would stop the copying for long enough to miss a tombstone.
      const auto answer = co_await fetch_batch(asked, search.next_offset(), true);
      if (!answer) co_return std::unexpected(answer.error());
      search.take((*answer)->records.bytes,
                  (*answer)->error_code == wire::ErrorCode::kOffsetOutOfRange);
    }
    const auto found = search.found();
    if (!found) break;
    differs = co_await differs_at(asked, found->end - 1, false);
    end = found->start;
  }
  co_return differs && *differs == false ? Difference() : differs;
}

io::Task<MirrorSet::Difference> MirrorSet::differs_at(Asked asked, base::Offset offset,
                                                      bool is_last) {
  const auto at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return std::nullopt;
  const auto partition = at->second.partition;
  const base::Instant deadline = home().now() + kComparisonTimeout;
  const auto wait = std::make_shared<tier::RemoteWait>(home(), [] {});
  auto ours = find_batch(*partition, offset, node_.remote_reader, *wait);
  while (!ours && home().now() < deadline) {
    co_await io::pause_for(home(), kComparisonPause);
    ours = find_batch(*partition, offset, node_.remote_reader, *wait);
  }
  if (!ours) {
    const std::string& failure = ours.error().failure;
    co_return unreadable_batch(failure.empty() ? "this cluster's bucket does not deliver it"
                                               : failure);
  }
  if (ours->bytes.length == 0) co_return std::nullopt;
  const auto theirs = co_await fetch_batch(asked, offset, partition->config()->compacts);
  if (!theirs) co_return std::unexpected(theirs.error());
  auto next = theirs;
  const auto first = record::BatchView::parse((*theirs)->records.bytes);
  if (is_last && first && record::is_gap_batch(*first) && first->last_offset() == offset &&
      (*theirs)->high_watermark > first->next_offset().value()) {
    next = co_await fetch_batch(asked, offset + 1, partition->config()->compacts);
    if (!next) co_return std::unexpected(next.error());
  }
  auto compare = [bytes = ours->bytes, answer = *theirs, following = *next, offset,
                  is_last]() -> Difference {
    base::Bytes batch(bytes.length);
    const auto done = bytes.file->read_at(batch, bytes.position);
    if (!done) return unreadable_batch(done.error().what);
    if (is_last && !MUTANT("link-passes-the-rest-of-a-gap") &&
        continues_in_gap(batch, answer->records.bytes, following->records.bytes, offset))
      return true;
    return batches_differ(batch, answer->records.bytes, offset);
  };
  co_return co_await io::run_blocking(home(), std::move(compare));
}

// The answer has no records if the batch is gone. It polls, because a fetch that waited for a
// bucket would delay those of all other partitions.
io::Task<client::Try<MirrorSet::CheckAnswer>> MirrorSet::fetch_batch(Asked asked,
                                                                     base::Offset offset,
                                                                     bool compacts) {
  const CheckRead read{.from = offset};
  const base::Instant deadline = home().now() + kComparisonTimeout;
  while (true) {
    const auto answer = co_await fetch_for_check(asked, read);
    if (!answer || (*answer)->error_code == wire::ErrorCode::kOffsetOutOfRange) co_return answer;
    const auto good = admin::accepted(read.subject(), (*answer)->error_code);
    // No bucket delays a compacted topic.
    if (good && (!(*answer)->records.bytes.empty() ||
                 (compacts && (*answer)->high_watermark > offset.value())))
      co_return answer;
    if (home().now() >= deadline)
      co_return unreadable_batch(good ? "no records arrive for " + read.subject()
                                      : good.error().what);
    co_await io::pause_for(home(), kComparisonPause);
  }
}

}  // namespace broker
