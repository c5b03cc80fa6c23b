#include "common/client/share/acquired_records.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/record/batch_view.h"

namespace client {
namespace {

// Assigns the acquired offsets to runs, in ascending order.
class RunBuilder {
 public:
  RunBuilder(std::span<AcquiredRange> ranges, std::vector<OffsetRun>& runs)
      : rest_(ranges), runs_(runs) {}

  // Returns the range of the lowest offset that is in no run yet, which begins with that offset.
  const AcquiredRange* next() const { return rest_.empty() ? nullptr : &rest_.front(); }

  // Adds the remaining offsets below `end`.
  void add_below(std::int64_t end, OffsetRun::Kind kind) {
    while (!rest_.empty() && rest_.front().first < end) {
      AcquiredRange& range = rest_.front();
      const std::int64_t last = std::min(range.last, end - 1);
      if (!runs_.empty() && runs_.back().kind == kind && runs_.back().last + 1 == range.first) {
        runs_.back().last = last;
      } else {
        runs_.push_back({.first = range.first, .last = last, .kind = kind});
      }
      range.first = last + 1;
      if (range.first > range.last) rest_ = rest_.subspan(1);
    }
  }

 private:
  std::span<AcquiredRange> rest_;
  std::vector<OffsetRun>& runs_;
};

bool are_disjoint(const std::vector<AcquiredRange>& sorted) {
  std::int64_t previous = -1;
  for (const AcquiredRange& range : sorted) {
    if (range.first <= previous || range.last < range.first || range.last == INT64_MAX)
      return false;
    previous = range.last;
  }
  return true;
}

// Walks one batch at a time, so that it knows which offsets a failure concerns.
Try<void> walk_each_batch(base::BytesView bytes, const FetchedRecord& message, RunBuilder& runs,
                          const std::function<bool(const FetchedRecord&)>& on_record,
                          const WalkLimits& limits) {
  record::BatchReader batches(bytes);
  while (runs.next() != nullptr) {
    const std::int64_t from = runs.next()->first;
    const auto batch = batches.next();
    // If no whole batch is left, walk_batches() tells whether the rest is damaged. The leader does
    // not acquire aborted records for a group that reads only committed ones.
    auto walked = walk_batches(batch ? batch->bytes() : bytes.subspan(batches.position()), from, {},
                               message, on_record, limits);
    if (!walked) {
      // The failed batch's own last offset may be what is damaged. Without a header, only the
      // first offset is known to be affected.
      std::int64_t end = from + 1;
      if (batch) {
        const auto following = batches.next();
        end = std::max(end, (following ? following->base_offset() : batch->next_offset()).value());
      }
      runs.add_below(end, OffsetRun::Kind::kFailed);
      return std::unexpected(std::move(walked.error()));
    }
    runs.add_below(walked->next, OffsetRun::Kind::kGap);
    if (!batch || walked->stopped) break;
  }
  return {};
}

}  // namespace

AcquiredWalk walk_acquired(base::BytesView batches, std::vector<AcquiredRange> ranges,
                           const FetchedRecord& message, const AcquiredSink& sink,
                           const WalkLimits& limits) {
  AcquiredWalk walk;
  if (ranges.empty()) return walk;
  std::ranges::sort(ranges, {}, &AcquiredRange::first);
  if (!are_disjoint(ranges)) {
    walk.error = Error{.what = partition_name(message.topic, message.partition) +
                               ": the broker has sent malformed ranges of acquired records",
                       .retriable = false,
                       .kind = Error::Kind::kProtocol};
    return walk;
  }
  RunBuilder runs(ranges, walk.runs);
  const auto on_record = [&](const FetchedRecord& record) {
    runs.add_below(record.offset, OffsetRun::Kind::kGap);
    const AcquiredRange* range = runs.next();
    if (range == nullptr || range->first != record.offset) return range != nullptr;
    walk.is_stopped = !sink(record, range->delivery_count);
    runs.add_below(record.offset + 1, OffsetRun::Kind::kShown);
    return !walk.is_stopped;
  };
  if (auto walked = walk_each_batch(batches, message, runs, on_record, limits); !walked) {
    walk.error = std::move(walked.error());
    walk.error->what.insert(0, partition_name(message.topic, message.partition) + ": ");
  }
  // An offset beyond the batches is no gap, because acknowledging it as one could lose a record.
  runs.add_below(INT64_MAX, OffsetRun::Kind::kUnread);
  return walk;
}

}  // namespace client
