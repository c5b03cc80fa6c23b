// What a log does for its compaction: says what may be compacted, and takes the result.
#include <algorithm>

#include "broker/log/log.h"
#include "broker/log/segments/local_start.h"

namespace broker {

io::IoResult<CompactionView> Log::compaction_view(bool with_times) {
  collect_upkeep();
  collect_swap();
  CompactionView view{.start = start_, .truncations = truncations_};
  if (compaction_stopped_ || closed_ || failed_) return view;
  if (next_gap()) return view;  // Merged segments would hide the gap from the next start.
  for (std::size_t i = 0; i + 1 < segments_.size(); ++i) {
    Segment& segment = *segments_[i];
    if (!segment.sealed || !segment.exists || !segment.is_durable()) break;
    if (end_of(i) > durable_end_) break;
    SegmentFacts facts{.base = segment.base(), .end = end_of(i), .size = segment.size};
    if (with_times) {
      auto largest = largest_timestamp(i);
      if (!largest) return std::unexpected(largest.error());
      facts.largest_timestamp = *largest;
    }
    if (segment.first_batch_timestamp) facts.first_timestamp = *segment.first_batch_timestamp;
    view.segments.push_back(segments_[i]);
    view.facts.push_back(facts);
  }
  return view;
}

LastOfProducers Log::last_of_producers() const {
  LastOfProducers all;
  producers_.for_each([&](const ProducerEntry& entry) {
    const base::Offset last = entry.last_data_offset();
    all.emplace(
        entry.producer_id,
        LastOfProducer{.last_data_offset = last.value() >= 0 ? std::optional(last) : std::nullopt,
                       .producer_epoch = entry.producer_epoch});
  });
  return all;
}

bool Log::begin_swap(const std::shared_ptr<SegmentSwap>& swap) {
  collect_swap();
  if (swap_ || compaction_stopped_ || closed_ || failed_ || services_.health.failed()) return false;
  const auto& olds = swap->olds();
  const auto first = std::ranges::find(segments_, olds.front());
  const auto left = static_cast<std::size_t>(segments_.end() - first);
  if (left <= olds.size() || !std::equal(olds.begin(), olds.end(), first)) return false;
  // Their files lose their names while they still serve reads: what those take from names is kept.
  for (std::size_t i = 0; i < olds.size(); ++i) {
    olds[i]->aborted = {};
    olds[i]->aborted.set_persisted(0);
    for (const AbortedTxn& txn : swap->aborted_of_olds()[i]) olds[i]->aborted.add({txn});
  }
  // A truncation must know of these files, even if the swap is abandoned after writing them.
  for (const auto& segment : {swap->fresh(), swap->rest_of_gap}) {
    if (segment && segment->snapshot && !std::ranges::binary_search(snapshots_, segment->base()))
      snapshots_.insert(std::ranges::lower_bound(snapshots_, segment->base()), segment->base());
  }
  swap->marks = compaction_.marks;
  swap_ = swap;
  return true;
}

void Log::collect_swap() {
  if (!swap_) return;
  const auto state = swap_->state();
  if (state == SegmentSwap::State::kPending) return;
  const auto swap = std::exchange(swap_, nullptr);
  if (state != SegmentSwap::State::kDone) {
    for (const auto& old : swap->olds()) old->aborted.mark_persisted(old->aborted.count());
    // The old segments serve what they hold; which of their files have names only recovery knows.
    if (state == SegmentSwap::State::kFailed && !failed_) {
      fail({EIO, directory_ + ": compaction was interrupted"});
    }
    return;
  }
  const auto& olds = swap->olds();
  const auto first = std::ranges::find(segments_, olds.front());
  compaction_.marks = swap->marks;
  if (swap->removed_end) ++compaction_.removal_count;
  Segment& fresh = *swap->fresh();
  fresh.offsets.mark_persisted(fresh.offsets.count());
  fresh.times.mark_persisted(fresh.times.count());
  fresh.aborted.mark_persisted(fresh.aborted.count());
  fresh.exists = fresh.sealed = true;
  fresh.durable_size = fresh.checkpoint_size = fresh.size;
  *first = swap->fresh();
  const auto next = segments_.erase(first + 1, first + static_cast<std::ptrdiff_t>(olds.size()));
  if (swap->rest_of_gap)
    insert_gap(static_cast<std::size_t>(next - segments_.begin()), swap->rest_of_gap);
}

io::IoResult<void> Log::store_compaction_marks(const CompactionMarks& marks) {
  if (marks == compaction_.marks) return {};
  auto wrote = services_.health.with_reserve(
      [&] { return write_compaction_marks(services_.disk, directory_, marks); });
  if (wrote) compaction_.marks = marks;
  return wrote;
}

io::IoResult<void> Log::lower_clean_end(base::Offset end) {
  CompactionMarks marks = compaction_.marks;
  marks.clean_end = std::min(marks.clean_end, end);
  return store_compaction_marks(marks);
}

// Before what it replaces is cut or closed.
void Log::finish_swap() {
  if (swap_) swap_->finish();
  collect_swap();
}

void Log::stop_compaction() {
  compaction_stopped_ = true;
  if (local_start_write_) local_start_write_->cancel();
  finish_swap();
}

}  // namespace broker
