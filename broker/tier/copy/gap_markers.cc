#include "broker/tier/copy/gap_markers.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

#include "common/base/return_if_error.h"
#include "common/record/control.h"
#include "common/record/gap_batch.h"

namespace broker::tier {
namespace {

// The transactions that indexes name, by their first offsets.
struct IndexedTransactions {
  bool is_known = false;
  std::set<base::Offset> open;
  std::set<base::Offset> aborted;
};

struct LostMarker {
  ProducerEntry producer;
  bool commits = false;
  bool is_undecided = false;
  std::optional<bool> next_commits;  // This is its producer's first marker behind the gap.
};

// A transaction that goes on behind a gap rarely spans more segments.
constexpr int kSearchedSegmentsMax = 16;

IndexedTransactions transactions_in(base::BytesView snapshot, base::Offset end,
                                    const std::vector<AbortedTxn>& aborted) {
  IndexedTransactions found{.is_known = true};
  ProducerStates producers({});
  (void)producers.load_snapshot(snapshot, end, 0);
  for (const ProducerEntry* each : producers.with_open_transactions())
    found.open.insert(*each->current_txn_first_offset);
  for (const AbortedTxn& each : aborted) found.aborted.insert(each.first_offset);
  return found;
}

// A segment without a snapshot does not know how its open transactions have ended.
io::Task<CopyResult<IndexedTransactions>> read_transactions(PartitionObjects* objects,
                                                            const RemoteSegment* segment) {
  if (segment == nullptr || segment->indexes.producers.size == 0) co_return IndexedTransactions();
  const auto object = co_await objects->read_indexes(*segment);
  if (!object && object.error().is_lost_object()) co_return IndexedTransactions();
  CO_RETURN_IF_ERROR(object);
  const SegmentIndexes parts = *split_indexes(*object, segment->indexes);
  std::vector<AbortedTxn> aborted;
  for (std::size_t at = 0; at < parts.aborted.size(); at += kAbortedTxnSize) {
    const auto entry = read_aborted_txn(parts.aborted.subspan(at));
    if (!entry) co_return IndexedTransactions();
    aborted.push_back(*entry);
  }
  co_return transactions_in(parts.producers, segment->end, aborted);
}

// An index has the outcomes that its uploader saw. A later leader may have lacked the markers, as
// after a restore or an unclean election. The stamp of a merged segment is not its uploader's.
bool has_later_leader(const RemoteSegment& last, const MarkerQuery& query) {
  const auto stamp = merged_id(last.id) == last.id ? std::nullopt : stamp_of(last.id);
  return std::ranges::any_of(query.epochs, [&](const RemoteEpoch& each) {
    return each.start >= query.gap.start && each.start < query.gap.end &&
           (!stamp || each.leader_epoch > stamp->leader_epoch);
  });
}

// The gap has room for the transactions that have ended in it. The indexes do not always tell those
// from the ones that end behind it, and only a marker with another outcome does harm there.
io::Task<CopyResult<>> find_next_markers(PartitionObjects* objects, const MarkerQuery* query,
                                         std::vector<LostMarker>* lost) {
  const auto needs_offset = [](const LostMarker& each) {
    return each.next_commits != each.commits;
  };
  const RemoteSegment* segment = query->manifest->find(query->gap.end);
  for (int count = 0; segment != nullptr && count < kSearchedSegmentsMax; ++count) {
    if (std::ranges::count_if(*lost, needs_offset) <= query->gap.end - query->gap.start) break;
    const auto markers = co_await objects->first_markers(*segment);
    if (!markers && markers.error().is_lost_object()) break;
    CO_RETURN_IF_ERROR(markers);
    for (LostMarker& each : *lost) {
      const auto found = markers->find(each.producer.producer_id);
      if (found != markers->end() && !each.next_commits) each.next_commits = found->second;
    }
    segment = query->manifest->find(segment->end);
  }
  co_return CopyResult<>();
}

// An abort without an offset is only in the index, and a mirror stops there. An empty batch
// precedes the markers if there is room, so that a mirror that ends right before them can tell that
// they are not the original ones.
void encode_markers(const MarkerQuery& query, std::vector<LostMarker> lost, GapMarkers& out) {
  std::ranges::sort(lost, {}, [](const LostMarker& each) {
    return std::tuple(each.next_commits == each.commits, each.is_undecided, each.commits,
                      each.producer.producer_id.value());
  });
  RemoteSegment& segment = out.segment;
  segment.end = query.gap.end;
  segment.start = std::max(query.gap.start, segment.end - (std::ssize(lost) + 1));
  const EpochCache epochs = epochs_below(query.epochs, segment.end);
  base::Offset at = segment.start;
  const auto epoch = [&] { return epochs.epoch_at(at).value_or(base::LeaderEpoch(0)); };
  if (segment.end - at > std::ssize(lost)) {
    out.log = base::as_text(record::build_gap_batch({.base_offset = at, .leader_epoch = epoch()}, 0,
                                                    segment.max_timestamp));
    at = at + 1;
  }
  base::Bytes aborted;
  for (const auto& [open, commits, is_undecided, next_commits] : lost) {
    if (at < segment.end) {
      out.log += base::as_text(record::as_gap_marker(record::build_end_txn_marker(
          {.commit = commits, .coordinator_epoch = std::max(open.coordinator_epoch, 0)},
          open.producer_id, open.producer_epoch, segment.max_timestamp, at, epoch())));
      at = at + 1;
    }
    // The last stable offset is not known, and a low one never ends a reader's search.
    if (!commits) {
      append_aborted_txn(
          aborted, {open.producer_id, *open.current_txn_first_offset, at - 1, base::Offset(0)});
    }
  }
  for (const AbortedTxn& each : query.local_aborted) append_aborted_txn(aborted, each);
  segment.size = out.log.size();
  BatchIndexer indexer(segment.start);
  indexer.add(base::as_bytes(out.log));
  out.indexes = indexer.join({.producers = query.local_producers.value_or(base::Bytes()),
                              .epochs = base::as_bytes(epochs.encode()),
                              .aborted = aborted},
                             segment.indexes);
}

}  // namespace

// One that commits in the next segment may get a marker too, and then has two parts.
io::Task<CopyResult<GapMarkers>> build_gap_markers(PartitionObjects* objects, MarkerQuery query) {
  const RemoteSegment* last = query.manifest->find(query.gap.start - 1);
  if (last == nullptr) co_return GapMarkers();
  const auto producers = co_await objects->producers_at(query.manifest, query.gap.start);
  CO_RETURN_IF_ERROR(producers);
  const auto open = (*producers)->with_open_transactions();
  if (open.empty() && !query.ends_log) co_return GapMarkers();
  const auto before = co_await read_transactions(objects, last);
  CO_RETURN_IF_ERROR(before);
  CopyResult<IndexedTransactions> after;
  if (query.local_producers) {
    after = transactions_in(*query.local_producers, query.gap.end, query.local_aborted);
  } else {
    after = co_await read_transactions(objects, query.manifest->find(query.gap.end));
  }
  CO_RETURN_IF_ERROR(after);

  const bool knows_commits = before->is_known && after->is_known && !has_later_leader(*last, query);
  GapMarkers out{.segment = {.max_timestamp = last->max_timestamp}};
  std::vector<LostMarker> lost;
  for (const ProducerEntry* each : open) {
    const base::Offset first = *each->current_txn_first_offset;
    const bool is_aborted = before->aborted.contains(first);
    // A restore has aborted it behind the gap, because it could not read the marker.
    if (after->aborted.contains(first) && before->is_known && !is_aborted && !out.undecided)
      out.undecided = {first, query.gap.start};
    if (after->open.contains(first) || after->aborted.contains(first)) continue;
    lost.push_back({*each, knows_commits && !is_aborted, !knows_commits && !is_aborted});
    if (lost.back().is_undecided && !out.undecided) out.undecided = {first, query.gap.start};
  }
  const auto searched = co_await find_next_markers(objects, &query, &lost);
  CO_RETURN_IF_ERROR(searched);
  if (!lost.empty() || query.ends_log) encode_markers(query, std::move(lost), out);
  co_return out;
}

bool may_fill_gap(const RemoteSegment& segment) {
  const std::uint64_t marker_size =
      record::build_end_txn_marker({}, base::ProducerId(0), base::ProducerEpoch(0), 0).size();
  const std::uint64_t size = marker_size * static_cast<std::uint64_t>(segment.end - segment.start);
  return segment.size == size || segment.size + marker_size == size + record::kHeaderSize;
}

}  // namespace broker::tier
