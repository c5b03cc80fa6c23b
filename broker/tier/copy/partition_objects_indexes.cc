// How the indexes of a partition's segments are read, and how lost ones are rebuilt from the
// batches.
#include <algorithm>
#include <set>
#include <utility>

#include "broker/producer/log_snapshot.h"
#include "broker/tier/copy/limits.h"
#include "broker/tier/copy/partition_objects.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"
#include "common/record/control.h"

namespace broker::tier {

// What the batches of a segment have shown so far. Worker threads fill it.
struct PartitionObjects::Replay {
  // Takes the leading batches that are intact and end at or below `limit`.
  void add(base::BytesView bytes, base::Offset limit) {
    record::BatchReader reader(bytes);
    std::size_t taken = 0;
    while (const auto batch = reader.next()) {
      if (!batch->crc_ok() || batch->base_offset() < end || batch->base_offset() >= segment_end)
        break;
      is_done = batch->next_offset() >= limit;
      if (batch->next_offset() > limit) break;
      const auto ended = producers->apply(*batch, 0);
      if (ended && ended->aborted) append_aborted_txn(aborted, ended->index_entry());
      const auto marker = batch->is_control() ? record::parse_end_txn_marker(*batch) : std::nullopt;
      if (marker) first_markers.emplace(batch->producer_id(), marker->commit);
      end = batch->next_offset();
      taken = reader.position();
    }
    producers->on_high_watermark(end);
    indexer.add(bytes.first(taken));
    size += taken;
    needs_more = reader.error() == record::ParseError::kIncomplete;
  }

  std::shared_ptr<ProducerStates> producers;
  BatchIndexer indexer;
  base::Offset end{0};
  base::Offset segment_end{0};
  base::Bytes aborted;
  std::map<base::ProducerId, bool> first_markers;
  std::uint64_t size = 0;
  bool is_done = false;
  bool needs_more = false;
};

io::Task<CopyResult<std::shared_ptr<PartitionObjects::Replay>>> PartitionObjects::replay(
    RemoteSegment segment, base::Offset end, std::shared_ptr<ProducerStates> producers) {
  const std::string key = keys_.log(segment);
  const auto seen = std::make_shared<Replay>(
      Replay{std::move(producers), BatchIndexer(segment.start), segment.start, segment.end});
  std::uint64_t window = kReplayBytes;
  for (int failures = 0; seen->size < segment.size && !seen->is_done;) {
    const std::uint64_t position = seen->size;
    const std::uint64_t length = std::min(window, segment.size - position);
    auto bytes =
        co_await get({.key = key, .start = position, .length = length, .bytes_max = length});
    CO_RETURN_IF_ERROR(bytes);
    const bool is_short = bytes->size() < length;
    auto add = [seen, end, batches = std::move(*bytes)] {
      seen->add(base::as_bytes(batches), end);
      return seen->size;
    };
    if (co_await io::run_blocking(services_.home, std::move(add)) > position || seen->is_done) {
      window = kReplayBytes;
      failures = 0;
    } else if (seen->needs_more && !is_short && position + length < segment.size) {
      window *= 2;
    } else if (++failures == kLossConfirmations) {
      auto lost = unreadable_object(key, is_short ? "it is too short" : "a batch in it is damaged");
      lost.error().is_missing_object = is_short;
      co_return lost;
    }
  }
  co_return seen;
}

io::Task<CopyResult<base::Offset>> PartitionObjects::end_of_segments(std::int64_t generation,
                                                                     base::Offset from) {
  std::optional<RemoteSegment> last;
  const auto listed = co_await list_segments(base::Offset(0), [&](const ParsedKey& key, auto size) {
    if (key.kind == KeyKind::kLog &&
        stamp_of(key.id).value_or(ManifestName()).generation == generation)
      last = {.start = key.start, .end = key.start + INT32_MAX, .id = key.id, .size = size};
    return true;
  });
  CO_RETURN_IF_ERROR(listed);
  if (!last) co_return from;
  if (scanned_end_.first != last->id) {
    const auto seen = co_await replay(*last, last->end,
                                      std::make_shared<ProducerStates>(ProducerStates::Options{}));
    if (!seen && !seen.error().is_lost_object()) co_return std::unexpected(seen.error());
    scanned_end_ = {last->id, seen ? (*seen)->end : last->start + 1};
  }
  co_return std::max(from, scanned_end_.second);
}

io::Task<CopyResult<std::map<base::ProducerId, bool>>> PartitionObjects::first_markers(
    RemoteSegment segment) {
  const auto seen = co_await replay(segment, segment.end,
                                    std::make_shared<ProducerStates>(ProducerStates::Options{}));
  CO_RETURN_IF_ERROR(seen);
  co_return std::move((*seen)->first_markers);
}

io::Task<CopyResult<std::string>> PartitionObjects::read_indexes(RemoteSegment segment) {
  const std::string key = keys_.indexes(segment);
  for (int attempt = 0; attempt < kLossConfirmations; ++attempt) {
    auto object = co_await get({.key = key});
    if (!object || split_indexes(*object, segment.indexes)) co_return object;
  }
  co_return unreadable_object(key, "an index in it is damaged");
}

io::Task<CopyResult<std::shared_ptr<ProducerStates>>> PartitionObjects::producers_at(
    std::shared_ptr<const Manifest> manifest, base::Offset end) {
  const auto producers = std::make_shared<ProducerStates>(ProducerStates::Options{});
  std::vector<const RemoteSegment*> replayed;  // The newest comes first.
  std::set<base::Uuid> unindexed;
  for (const RemoteSegment* segment = manifest->find(end - 1); segment != nullptr;
       segment = manifest->find(segment->start - 1)) {
    if (const IndexRange& snapshot = segment->indexes.producers; snapshot.size > 0) {
      const auto object = co_await read_indexes(*segment);
      if (!object && !object.error().is_lost_object()) co_return std::unexpected(object.error());
      if (object && producers->load_snapshot(*index_part(*object, snapshot), segment->end, 0))
        break;
      if (!object) unindexed.insert(segment->id);
      producers->reset(base::Offset(0));
    }
    replayed.push_back(segment);
  }
  for (; !replayed.empty(); replayed.pop_back()) {
    const auto seen = co_await replay(*replayed.back(), replayed.back()->end, producers);
    // An audit reports these records as a gap. The transactions from before them stay open.
    if (!seen && !seen.error().is_missing_object &&
        !(seen.error().is_damaged_object && unindexed.contains(replayed.back()->id)))
      co_return std::unexpected(seen.error());
  }
  co_return producers;
}

io::Task<CopyResult<std::string>> PartitionObjects::rebuild_indexes(
    std::shared_ptr<const Manifest> manifest, RemoteSegment* segment) {
  const auto producers = co_await producers_at(manifest, segment->start);
  CO_RETURN_IF_ERROR(producers);
  const auto replayed = co_await replay(*segment, segment->end, *producers);
  CO_RETURN_IF_ERROR(replayed);
  Replay& seen = **replayed;
  // Without a snapshot, readers look for the outcomes of open transactions in later segments.
  base::Bytes snapshot;
  if (seen.producers->with_open_transactions().empty()) {
    snapshot = encode_log_snapshot(*seen.producers, true);
  } else if (seen.end < segment->end) {
    co_return unreadable_object(keys_.indexes(*segment),
                                "it is lost. The .log object still has the records, but not the "
                                "outcomes of their transactions");
  }
  const std::string epochs = epochs_below(manifest->epochs, segment->end).encode();
  co_return seen.indexer.join(
      {.producers = snapshot, .epochs = base::as_bytes(epochs), .aborted = seen.aborted},
      segment->indexes);
}

io::Task<CopyResult<RemoteSegment>> PartitionObjects::copy_with_new_indexes(
    std::shared_ptr<const Manifest> manifest, RemoteSegment segment, base::Uuid id) {
  auto indexes = co_await rebuild_indexes(manifest, &segment);
  CO_RETURN_IF_ERROR(indexes);
  const std::string key = keys_.log(segment);
  auto got = co_await get({.key = key, .length = segment.size, .lane = io::ObjectLane::kRead});
  CO_RETURN_IF_ERROR(got);
  const auto log = std::make_shared<std::string>(std::move(*got));
  auto check = [log, segment] { return end_of_batches(segment, base::as_bytes(*log)); };
  if (!co_await io::run_blocking(services_.home, std::move(check)))
    co_return copy_error("A second read of " + key + " has returned other bytes.");
  segment.id = id;
  const auto written =
      co_await put_segment(segment, std::move(*log), std::move(*indexes), manifest->epochs);
  CO_RETURN_IF_ERROR(written);
  co_return segment;
}

io::Task<CopyResult<RemoteSegment>> PartitionObjects::first_part(RemoteSegment segment,
                                                                 base::Offset end) {
  const auto indexes = co_await read_indexes(segment);
  if (!indexes && !indexes.error().is_lost_object()) co_return std::unexpected(indexes.error());
  if (auto plan = indexes ? plan_segment_cut(segment, end, *indexes) : std::nullopt) {
    const std::uint64_t length = plan->search_end - plan->part.size;
    if (length == 0) co_return plan->part;
    const auto batches = co_await get({.key = keys_.log(segment),
                                       .start = plan->part.size,
                                       .length = length,
                                       .bytes_max = length});
    CO_RETURN_IF_ERROR(batches);
    const auto size = size_below(base::as_bytes(*batches), end);
    plan->part.size += size.value_or(0);
    if (size && batches->size() == length) co_return plan->part;
  }
  const auto seen =
      co_await replay(segment, end, std::make_shared<ProducerStates>(ProducerStates::Options{}));
  CO_RETURN_IF_ERROR(seen);
  segment.end = end;
  segment.size = (*seen)->size;
  segment.indexes.producers = {.position = segment.indexes.producers.position};
  co_return segment;
}

}  // namespace broker::tier
