#include "broker/tier/undo/partition_clone.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "broker/tier/copy/gap_markers.h"
#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/core/merge.h"
#include "broker/tier/undo/segment_scan.h"
#include "common/base/crc32c.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/meta/tier/abort_message.h"
#include "common/record/builder.h"

namespace broker::tier {
namespace {

// The file loses its name at once, so that a kill leaves nothing behind.
io::IoResult<std::shared_ptr<io::File>> open_staging_file(io::Disk& disk, const std::string& path,
                                                          std::uint64_t size) {
  const std::string folder = path.substr(0, path.rfind('/'));
  RETURN_IF_ERROR(disk.make_directories(folder));
  const auto space = disk.space(folder);
  RETURN_IF_ERROR(space);
  if (space->free_bytes < size + (space->total_bytes / 100 * undo_limits::kFreePercentMin))
    return io::io_failure(ENOSPC, folder + " has too little free space");
  auto file = disk.open(path, io::OpenMode::kCreateEmpty);
  RETURN_IF_ERROR(file);
  RETURN_IF_ERROR(disk.remove(path));
  return file;
}

std::unexpected<CopyError> staging_error(const std::string& why) {
  return passing_undo_error("A segment cannot pass through moldau.s3.cache.dir: " + why + ".");
}

// A running producer starts its sequences again in the new topic, where the old ones would make
// its batches look like duplicates. The first leader needs only the transactions to abort.
base::Bytes snapshot_without_sequences(const ProducerStates& producers) {
  ProducerStates open({});
  for (const ProducerEntry* entry : producers.with_open_transactions()) {
    record::BatchBuilder builder({.base_offset = *entry->current_txn_first_offset,
                                  .transactional = true,
                                  .producer_id = entry->producer_id,
                                  .producer_epoch = entry->producer_epoch});
    builder.add(entry->last_timestamp, std::nullopt, std::nullopt);
    const base::Bytes batch = builder.build();
    open.apply(*record::BatchView::parse(batch), 0);
  }
  return open.encode_snapshot();
}

class PartitionClone {
 public:
  PartitionClone(UndoContext& context, CloneOrder order)
      : context_(context),
        order_(std::move(order)),
        manifest_(std::make_shared<const Manifest>(order_.manifest)),
        source_(context.services, context.prefix, order_.source),
        target_(context.services, context.prefix, order_.target) {
    order_.target.epochs = order_.manifest.epochs;
    order_.manifest.for_each(order_.manifest.start, [this](const RemoteSegment& segment) {
      segments_.push_back(&segment);
      return true;
    });
    copies_.resize(segments_.size());
  }

  // The newest segment goes first, because the last one that exists needs other indexes.
  io::Task<CopyResult<ClonedPartition>> run() {
    bool has_last = false;
    for (std::size_t end = segments_.size(); end > 0;) {
      std::size_t start = end - 1;
      while (has_last && start > 0 && end - start < undo_limits::kCopiesMax &&
             is_small(*segments_[start]) && is_small(*segments_[start - 1]))
        --start;
      io::TaskScope group;
      for (std::size_t index = start; index < end; ++index)
        group.spawn(copy_and_note(index, !has_last));
      co_await group.join();
      for (; end > start; --end) {
        const CopyResult<RemoteSegment>& copy = copies_[end - 1];
        if (!copy && !copy.error().is_lost_object()) co_return std::unexpected(copy.error());
        has_last = has_last || copy.has_value();
      }
    }
    auto cloned = co_await list_copies();
    CO_RETURN_IF_ERROR(cloned);
    const auto manifest = std::make_shared<const Manifest>(cloned->manifest);
    const auto written = co_await context_.insist([&] { return target_.write_manifest(manifest); });
    CO_RETURN_IF_ERROR(written);
    co_return cloned;
  }

 private:
  bool is_small(const RemoteSegment& segment) const { return segment.size <= context_.piece_bytes; }

  io::Task<CopyResult<ClonedPartition>> list_copies() {
    const Manifest& old = order_.manifest;
    ClonedPartition out{.manifest = {.name = order_.name,
                                     .topic_id = order_.target.topic_id,
                                     .partition = order_.target.partition,
                                     .written_ms = order_.now,
                                     .start = old.start,
                                     .end = old.start}};
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      const RemoteSegment& segment = *segments_[index];
      if (copies_[index]) {
        const auto ended = co_await context_.insist([&] { return end_gap_before(index, &out); });
        CO_RETURN_IF_ERROR(ended);
        append(out.manifest, *copies_[index], old.epochs);
        spill(out.manifest, stamped_id(order_.name, static_cast<std::uint32_t>(index)),
              kPageEntries);
      } else if (index > 0 && !copies_[index - 1]) {
        out.missing.back().end = segment.end;
      } else {
        out.missing.push_back({std::max(segment.start, old.start), segment.end,
                               "Their objects are missing or damaged. If the source has uploaded "
                               "them again, a later time has them. " +
                                   copies_[index].error().message});
      }
    }
    if (out.manifest.start == out.manifest.end) clear(out.manifest, old.end);
    co_return out;
  }

  // Appends the markers that are missing between the manifest's end and the segment.
  io::Task<CopyResult<>> end_gap_before(std::size_t index, ClonedPartition* out) {
    Manifest& manifest = out->manifest;
    OffsetRange gap{manifest.end, segments_[index]->start};
    const auto unlisted = std::ranges::find(order_.unlisted, gap.start, &OffsetRange::end);
    if (unlisted != order_.unlisted.end()) gap.start = unlisted->start;
    if (manifest.tail.empty() || gap.start >= gap.end) co_return CopyResult<>();
    MarkerQuery query{.manifest = manifest_, .gap = gap, .epochs = manifest_->epochs};
    auto markers = co_await build_gap_markers(&source_, std::move(query));
    CO_RETURN_IF_ERROR(markers);
    if (!markers->log.empty()) {
      RemoteSegment& segment = markers->segment;
      segment.id = id_of(index - 1, markers->log, markers->indexes);
      segment.copied_ms = segments_[index]->copied_ms;
      const auto written = co_await target_.put_segment(
          segment, std::move(markers->log), std::move(markers->indexes), manifest_->epochs);
      CO_RETURN_IF_ERROR(written);
      manifest.end = manifest.tail.back().end = segment.start;
      append(manifest, segment, manifest_->epochs);
    }
    if (const auto& range = markers->undecided)
      out->missing.push_back({range->start, range->end, meta::kOutcomeIsUnknown});
    co_return CopyResult<>();
  }

  base::Uuid id_of(std::size_t index, const std::string& content,
                   const std::string& indexes) const {
    return stamped_id(
        {.generation = order_.name.generation, .sequence = static_cast<std::uint32_t>(index + 1)},
        base::crc32c(base::as_bytes(indexes), base::crc32c(base::as_bytes(content))));
  }

  io::Task<void> copy_and_note(std::size_t index, bool is_last) {
    copies_[index] = co_await context_.insist([&] { return copy(index, is_last); });
    if (!copies_[index]) co_return;
    ++context_.copied_segments;
    context_.copied_bytes += segments_[index]->size;
  }

  io::Task<CopyResult<RemoteSegment>> copy(std::size_t index, bool is_last) {
    const RemoteSegment& old = *segments_[index];
    RemoteSegment segment = old;
    auto indexes = co_await indexes_of(old, is_last, &segment.indexes);
    CO_RETURN_IF_ERROR(indexes);
    const std::string content =
        old.id.to_string() + " " + std::to_string(old.size) + " " + std::to_string(old.end.value());
    segment.id = id_of(index, content, *indexes);
    if (merged_id(old.id) == old.id) segment.id = merged_id(segment.id);

    // The description is written last, so it shows that an earlier attempt has finished the copy.
    const PartitionKeys& keys = target_.keys();
    const std::string description =
        keys.object(KeyKind::kSegmentManifest, segment.start, segment.id);
    const auto found = co_await target_.get(
        {.key = MUTANT("tier-undo-trusts-half-a-copy") ? keys.log(segment) : description});
    if (found) co_return segment;
    if (!found.error().is_missing_object) co_return std::unexpected(found.error());
    auto written = co_await (is_small(old) ? copy_in_memory(old, keys.log(segment))
                                           : copy_through_file(old, keys.log(segment)));
    if (written) written = co_await target_.put(keys.indexes(segment), std::move(*indexes));
    if (written)
      written = co_await target_.put(description, encode_segment_manifest(segment, order_.target));
    CO_RETURN_IF_ERROR(written);
    co_return segment;
  }

  // The object of a segment that was cut has more than its entry counts.
  io::Task<CopyResult<std::string>> indexes_of(RemoteSegment old, bool is_last,
                                               IndexLayout* layout) {
    auto object = co_await source_.read_indexes(old);
    if (!object && object.error().is_lost_object())
      object = co_await source_.rebuild_indexes(manifest_, &old);
    CO_RETURN_IF_ERROR(object);
    SegmentIndexes parts = *split_indexes(*object, old.indexes);
    if (!is_last) co_return join_indexes(parts, *layout);
    const auto producers = co_await source_.producers_at(manifest_, old.end);
    CO_RETURN_IF_ERROR(producers);
    const base::Bytes snapshot = snapshot_without_sequences(**producers);
    parts.producers = snapshot;
    co_return join_indexes(parts, *layout);
  }

  io::Task<CopyResult<>> copy_in_memory(RemoteSegment old, std::string key) {
    std::string all;
    for (SegmentScan scan(context_, source_, old); !scan.is_done();) {
      const auto piece = co_await scan.next();
      CO_RETURN_IF_ERROR(piece);
      all += *piece;
    }
    co_return co_await target_.put(std::move(key), std::move(all));
  }

  io::Task<CopyResult<>> copy_through_file(RemoteSegment old, std::string key) {
    io::Executor& home = context_.services.home;
    const auto file = co_await io::run_blocking(
        home, [&disk = context_.disk, path = context_.staging_path, size = old.size] {
          return open_staging_file(disk, path, size);
        });
    if (!file) co_return staging_error(file.error().what);
    SegmentScan scan(context_, source_, old);
    while (!scan.is_done()) {
      const std::uint64_t position = scan.seen().size;
      auto piece = co_await scan.next();
      CO_RETURN_IF_ERROR(piece);
      const auto written =
          co_await io::run_blocking(home, [to = *file, position, bytes = std::move(*piece)] {
            auto result = to->write_at(base::as_bytes(bytes), position);
            // Otherwise the next sync of the file system would make producers wait for all of it.
            to->start_write_back(position, bytes.size());
            return result;
          });
      if (!written) co_return staging_error(written.error().what);
    }
    co_return co_await upload_file({.file = *file, .length = old.size}, scan.seen().checksum,
                                   std::move(key));
  }

  // The upload is given up if the file has changed on the disk, or if this task is cancelled.
  io::Task<CopyResult<>> upload_file(io::FileSlice file, std::uint32_t checksum, std::string key) {
    const PartitionObjects::Services& services = context_.services;
    if (!services.ownership.may_write()) co_return passing_undo_error(services.ownership.problem());
    const auto waiting = std::make_shared<bool>();
    io::PutObject request{.key = std::move(key), .body = {file}};
    request.inspect = [task = std::weak_ptr(waiting), checksum, left = file.length,
                       seen = std::uint32_t{0}](base::BytesView bytes) mutable {
      seen = base::crc32c(bytes, seen);
      left -= bytes.size();
      return !task.expired() && (left > 0 || seen == checksum);
    };
    const auto written = co_await io::put_object(services.store, services.home, std::move(request));
    if (written) co_return CopyResult<>();
    const io::ObjectError& error = written.error();
    if (error.kind == io::ObjectError::Kind::kCancelled)
      co_return staging_error("the disk has returned other bytes");
    co_return from_store(error);
  }

  UndoContext& context_;
  CloneOrder order_;
  const std::shared_ptr<const Manifest> manifest_;
  PartitionObjects source_;
  PartitionObjects target_;
  std::vector<const RemoteSegment*> segments_;
  std::vector<CopyResult<RemoteSegment>> copies_;  // It has one for each of the segments.
};

}  // namespace

io::Task<CopyResult<ClonedPartition>> clone_partition(UndoContext* context, CloneOrder order) {
  PartitionClone clone(*context, std::move(order));
  co_return co_await clone.run();
}

}  // namespace broker::tier
