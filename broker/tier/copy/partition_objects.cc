#include "broker/tier/copy/partition_objects.h"

#include <algorithm>
#include <variant>

#include "broker/producer/log_snapshot.h"
#include "broker/tier/copy/limits.h"
#include "common/io/task_scope.h"

namespace broker::tier {
namespace {

// Returns the size of the batches that are complete, or nothing if one is damaged.
std::optional<std::uint64_t> apply_whole_batches(base::BytesView bytes, ProducerStates& producers) {
  record::BatchReader reader(bytes);
  while (const auto batch = reader.next()) {
    if (!batch->crc_ok() || batch->base_offset() < producers.end_offset()) return std::nullopt;
    producers.apply(*batch, 0);
  }
  if (reader.error() && reader.error() != record::ParseError::kIncomplete) return std::nullopt;
  return reader.position();
}

}  // namespace

std::unexpected<CopyError> from_store(const io::ObjectError& error) {
  return std::unexpected(
      CopyError{.message = error.message,
                .is_missing_object = error.kind == io::ObjectError::Kind::kNoSuchKey,
                .is_passing = error.kind == io::ObjectError::Kind::kUnavailable,
                .is_failed_request = error.kind != io::ObjectError::Kind::kNoSuchKey});
}

std::unexpected<CopyError> unreadable_object(const std::string& key, const std::string& why) {
  return std::unexpected(
      CopyError{.message = "The object " + key + " cannot be read because " + why + ".",
                .is_damaged_object = true});
}

std::vector<RemoteEpoch> remote_epochs(const EpochCache& epochs) {
  std::vector<RemoteEpoch> all;
  all.reserve(epochs.entries().size());
  for (const EpochStart& each : epochs.entries()) all.push_back({each.leader_epoch, each.start});
  return all;
}

PartitionObjects::PartitionObjects(Services services, const std::string& prefix,
                                   SegmentOrigin origin)
    : services_(services),
      origin_(std::move(origin)),
      keys_(prefix, origin_.topic, origin_.topic_id, origin_.partition),
      prefix_(prefix) {}

io::Task<CopyResult<>> PartitionObjects::write_claim(ManifestName name) {
  return put(keys_.manifest(name), std::string());
}

io::Task<CopyResult<>> PartitionObjects::write_manifest(std::shared_ptr<const Manifest> manifest) {
  if (const auto valid = check_manifest(*manifest); !valid) {
    co_return copy_error("The manifest " + keys_.manifest(manifest->name) +
                         " is not written because " + valid.error() + ". This is a bug in Moldau.");
  }
  for (const Page& page : manifest->pages) {
    if (stamp_of(page.id) != manifest->name) continue;
    auto written =
        co_await put(keys_.object(KeyKind::kPage, page.start, page.id), encode_page(page));
    if (!written) co_return written;
  }
  co_return co_await put(keys_.manifest(manifest->name), encode_manifest(*manifest));
}

io::Task<CopyResult<RemoteSegment>> PartitionObjects::upload(
    std::shared_ptr<const SegmentExport> exported, base::Uuid id, base::WallMs now) {
  RemoteSegment segment{.start = exported->start,
                        .end = exported->end,
                        .id = id,
                        .size = exported->bytes.length,
                        .max_timestamp = exported->largest_timestamp,
                        .copied_ms = now};
  base::Bytes aborted;
  for (const AbortedTxn& txn : exported->aborted) append_aborted_txn(aborted, txn);
  const std::string epochs = exported->epochs.encode();
  std::string indexes = join_indexes({.offsets = exported->offset_index,
                                      .times = exported->time_index,
                                      .producers = exported->producers,
                                      .epochs = base::as_bytes(epochs),
                                      .aborted = aborted},
                                     segment.indexes);
  const auto written = co_await put_segment(segment, exported->bytes, std::move(indexes),
                                            remote_epochs(exported->epochs));
  if (!written) co_return std::unexpected(written.error());
  co_return segment;
}

io::Task<CopyResult<>> PartitionObjects::put_segment(RemoteSegment segment,
                                                     io::PutObject::Piece log, std::string indexes,
                                                     std::vector<RemoteEpoch> epochs) {
  const bool is_merged = !std::holds_alternative<io::FileSlice>(log);
  auto written = co_await put(keys_.log(segment), std::move(log));
  if (written) written = co_await put(keys_.indexes(segment), std::move(indexes));
  if (!written) co_return written;
  SegmentOrigin origin = origin_;
  origin.epochs = std::move(epochs);
  // A rebuild tells a merge from a second upload by this.
  if (is_merged) origin.broker = base::BrokerId(-1);
  written = co_await put(keys_.object(KeyKind::kSegmentManifest, segment.start, segment.id),
                         encode_segment_manifest(segment, origin));
  if (!written) written.error().may_be_complete = true;
  co_return written;
}

io::Task<CopyResult<std::optional<RemoteSegment>>> PartitionObjects::merge(
    std::vector<RemoteSegment> parts, base::Uuid id, std::vector<RemoteEpoch> epochs) {
  const auto merger = std::make_shared<SegmentMerger>();
  for (std::size_t first = 0; first < parts.size() && merger->count() == first;
       first += kMergeReadsMax) {
    const std::size_t count = std::min(kMergeReadsMax, parts.size() - first);
    std::vector<CopyResult<std::string>> logs(count);
    std::vector<CopyResult<std::string>> indexes(count);
    io::TaskScope reads;
    for (std::size_t i = 0; i < count; ++i) {
      const RemoteSegment& part = parts[first + i];
      reads.spawn(get_into({.key = keys_.log(part), .lane = io::ObjectLane::kRead}, logs[i]));
      reads.spawn(
          get_into({.key = keys_.indexes(part), .lane = io::ObjectLane::kRead}, indexes[i]));
    }
    co_await reads.join();
    for (std::size_t i = 0; i < count && merger->count() == first + i; ++i) {
      if (!logs[i] || !indexes[i]) {
        const CopyError& error = logs[i] ? indexes[i].error() : logs[i].error();
        if (error.is_missing_object) break;
        co_return std::unexpected(error);
      }
      auto add = [merger, part = parts[first + i], log = std::move(*logs[i]),
                  index = std::move(*indexes[i])] { return merger->add(part, log, index); };
      co_await io::run_blocking(services_.home, std::move(add));
    }
  }
  if (merger->count() < 2) co_return std::nullopt;
  SegmentMerger::Merged merged = std::move(*merger).finish();
  merged.segment.id = id;
  const auto written = co_await put_segment(merged.segment, std::move(merged.log),
                                            std::move(merged.indexes), std::move(epochs));
  if (!written) co_return std::unexpected(written.error());
  co_return merged.segment;
}

io::Task<void> PartitionObjects::get_into(io::GetObject request, CopyResult<std::string>& result) {
  result = co_await get(std::move(request));
}

io::Task<CopyResult<base::Bytes>> PartitionObjects::producers_at_end(
    std::shared_ptr<const Manifest> manifest) {
  std::vector<RemoteSegment> cut_ones;  // The newest comes first.
  const RemoteSegment* whole = manifest->find(manifest->end - 1);
  for (; whole != nullptr && whole->indexes.producers.size == 0;
       whole = manifest->find(whole->start - 1))
    cut_ones.push_back(*whole);
  CopyResult<base::Bytes> snapshot;
  if (whole != nullptr) snapshot = co_await read_producers(*whole);
  if (!snapshot || cut_ones.empty()) co_return snapshot;

  const auto producers = std::make_shared<ProducerStates>(ProducerStates::Options{});
  if (whole != nullptr) {
    const auto loaded = producers->load_snapshot(*snapshot, whole->end, 0);
    if (!loaded) co_return unreadable_object(keys_.indexes(*whole), loaded.error());
  }
  for (; !cut_ones.empty(); cut_ones.pop_back()) {
    const auto replayed = co_await replay(cut_ones.back(), producers);
    if (!replayed) co_return std::unexpected(replayed.error());
  }
  co_return encode_log_snapshot(*producers, true);
}

io::Task<CopyResult<>> PartitionObjects::replay(RemoteSegment segment,
                                                std::shared_ptr<ProducerStates> producers) {
  std::uint64_t window = kReplayBytes;
  for (std::uint64_t position = 0; position < segment.size;) {
    const std::uint64_t length = std::min(window, segment.size - position);
    auto bytes = co_await get(
        {.key = keys_.log(segment), .start = position, .length = length, .bytes_max = length});
    if (!bytes) co_return std::unexpected(bytes.error());
    const auto applied =
        co_await io::run_blocking(services_.home, [producers, batches = std::move(*bytes)] {
          return apply_whole_batches(base::as_bytes(batches), *producers);
        });
    if (!applied || (*applied == 0 && position + length == segment.size))
      co_return unreadable_object(keys_.log(segment), "a batch in it is damaged");
    position += *applied;
    window = *applied == 0 ? 2 * window : kReplayBytes;
  }
  co_return CopyResult<>();
}

io::Task<CopyResult<base::Bytes>> PartitionObjects::read_producers(RemoteSegment segment) {
  IndexRange range = segment.indexes.producers;
  const std::string key = keys_.indexes(segment);
  const auto bytes = co_await get({.key = key, .start = range.position, .length = range.size});
  if (!bytes) co_return std::unexpected(bytes.error());
  range.position = 0;
  const auto part = index_part(*bytes, range);
  if (!part) co_return unreadable_object(key, "its producer snapshot is damaged");
  co_return base::Bytes(part->begin(), part->end());
}

io::Task<CopyResult<RemoteSegment>> PartitionObjects::first_part(RemoteSegment segment,
                                                                 base::Offset end) {
  const auto indexes = co_await get({.key = keys_.indexes(segment)});
  if (!indexes) co_return std::unexpected(indexes.error());
  auto plan = plan_segment_cut(segment, end, *indexes);
  if (!plan) co_return unreadable_object(keys_.indexes(segment), "an index in it is damaged");
  const std::uint64_t length = plan->search_end - plan->part.size;
  if (length == 0) co_return plan->part;
  const auto batches = co_await get(
      {.key = keys_.log(segment), .start = plan->part.size, .length = length, .bytes_max = length});
  if (!batches) co_return std::unexpected(batches.error());
  const auto size = size_below(base::as_bytes(*batches), end);
  if (!size) co_return unreadable_object(keys_.log(segment), "a batch in it is damaged");
  plan->part.size += *size;
  co_return plan->part;
}

io::Task<CopyResult<std::string>> PartitionObjects::get(io::GetObject request) {
  request.is_urgent = is_urgent_;
  auto got = co_await io::get_object(services_.store, services_.home, std::move(request));
  if (!got) co_return from_store(got.error());
  co_return std::move(got->bytes);
}

io::Task<CopyResult<>> PartitionObjects::put(std::string key, io::PutObject::Piece body) {
  if (!services_.ownership.may_write()) co_return copy_error(services_.ownership.problem());
  io::PutObject request{.key = std::move(key), .is_urgent = is_urgent_};
  // The store's threads give up the upload of a segment when this task is cancelled.
  const auto waiting = std::make_shared<bool>();
  if (std::holds_alternative<io::FileSlice>(body))
    request.inspect = [task = std::weak_ptr(waiting)](base::BytesView) { return !task.expired(); };
  request.body.push_back(std::move(body));
  const auto written = co_await io::put_object(services_.store, services_.home, std::move(request));
  if (!written) co_return from_store(written.error());
  co_return CopyResult<>();
}

}  // namespace broker::tier
