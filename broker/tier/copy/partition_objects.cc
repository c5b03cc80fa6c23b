#include "broker/tier/copy/partition_objects.h"

#include <algorithm>
#include <variant>

#include "broker/tier/copy/limits.h"
#include "common/io/task_scope.h"

namespace broker::tier {

std::unexpected<CopyError> from_store(const io::ObjectError& error) {
  using enum io::ObjectError::Kind;
  // Every range comes from a manifest, so an object that lacks it is cut short.
  const bool is_missing = error.kind == kNoSuchKey || error.kind == kInvalidRange;
  return std::unexpected(CopyError{.message = error.message,
                                   .is_missing_object = is_missing,
                                   .is_passing = error.kind == kUnavailable,
                                   .is_failed_request = !is_missing});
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

EpochCache epochs_below(const std::vector<RemoteEpoch>& epochs, base::Offset end) {
  EpochCache below;
  for (const RemoteEpoch& each : epochs) {
    if (each.start < end) below.assign(each.leader_epoch, each.start);
  }
  return below;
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
    std::shared_ptr<const SegmentExport> exported, base::Uuid id, base::WallMs now,
    bool is_appended) {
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
                                            remote_epochs(exported->epochs), is_appended);
  if (!written) co_return std::unexpected(written.error());
  co_return segment;
}

io::Task<CopyResult<>> PartitionObjects::put_segment(RemoteSegment segment,
                                                     io::PutObject::Piece log, std::string indexes,
                                                     std::vector<RemoteEpoch> epochs,
                                                     bool is_appended) {
  auto written = co_await put(keys_.log(segment), std::move(log));
  if (written) written = co_await put(keys_.indexes(segment), std::move(indexes));
  if (!written) co_return written;
  SegmentOrigin origin = origin_;
  origin.epochs = std::move(epochs);
  // A rebuild tells a merge from a second upload by this.
  if (!is_appended) origin.broker = base::BrokerId(-1);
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
