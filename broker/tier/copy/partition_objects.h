// Reads and writes the objects of one partition for one of its leaders. It decides nothing, and
// lives on the home executor.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/log/segments/segment_export.h"
#include "broker/producer/producer_states.h"
#include "broker/tier/backup/ownership.h"
#include "broker/tier/core/manifest.h"
#include "broker/tier/core/manifest_history.h"
#include "broker/tier/core/merge.h"
#include "broker/tier/core/segment_objects.h"
#include "common/io/object_store.h"
#include "common/io/task.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

struct CopyError {
  std::string message;
  bool is_missing_object = false;
  bool is_passing = false;  // It ends by itself, as an outage of the bucket does.
  bool is_damaged_object = false;
  bool may_be_complete = false;    // An upload has failed at its last object.
  bool is_failed_request = false;  // The bucket has not answered, or has refused.

  bool is_lost_object() const { return is_missing_object || is_damaged_object; }
};
template <class T = void>
using CopyResult = std::expected<T, CopyError>;

inline std::unexpected<CopyError> copy_error(std::string message) {
  return std::unexpected(CopyError{.message = std::move(message)});
}

std::unexpected<CopyError> from_store(const io::ObjectError& error);
// `why` completes "The object cannot be read because".
std::unexpected<CopyError> unreadable_object(const std::string& key, const std::string& why);

class PartitionObjects {
 public:
  struct Services {
    io::ObjectStore& store;
    io::Executor& home;
    const Ownership& ownership;
  };
  // `origin` has no epochs.
  PartitionObjects(Services services, const std::string& prefix, SegmentOrigin origin);

  const PartitionKeys& keys() const { return keys_; }
  // Its small requests go before those of other partitions.
  void set_urgent(bool is_urgent) { is_urgent_ = is_urgent; }

  struct Loaded {
    // The name's sequence is 0 if the bucket has no manifest. It is not null.
    std::shared_ptr<const Manifest> manifest;
    std::vector<ManifestName> names;  // are the newest manifests and claims, newest first
    bool is_newest = true;            // Its generation has no later manifest.
  };
  // Loads a manifest of the first of `generations` that has one: the newest, or the one that was
  // current at that generation's time. It takes what it can from `known`, which may be null.
  io::Task<CopyResult<Loaded>> load(std::vector<meta::BucketAncestor> generations,
                                    std::shared_ptr<const Manifest> known);
  io::Task<CopyResult<std::optional<ManifestName>>> newest_name();
  // Returns whether the segments of these generations show that a later manifest is missing.
  io::Task<CopyResult<bool>> lacks_later_manifest(std::shared_ptr<const Manifest> manifest,
                                                  std::vector<meta::BucketAncestor> generations);
  // Returns the end of the generation's last segment, but at least `from`. It reads that
  // segment once.
  io::Task<CopyResult<base::Offset>> end_of_segments(std::int64_t generation, base::Offset from);
  // Compares the manifest with the objects in the bucket. The result refers to the manifest.
  io::Task<CopyResult<SegmentCensus>> take_census(std::shared_ptr<const Manifest> manifest);
  io::Task<CopyResult<>> write_claim(ManifestName name);
  // Also writes the pages that this manifest is the first to list. It writes nothing
  // unless the manifest passes check_manifest().
  io::Task<CopyResult<>> write_manifest(std::shared_ptr<const Manifest> manifest);

  // Writes the three objects. `copied_ms` is left to the caller.
  io::Task<CopyResult<RemoteSegment>> upload(std::shared_ptr<const SegmentExport> exported,
                                             base::Uuid id, base::WallMs now, bool is_appended);
  // Writes one segment with the records of `parts`, or of as many of the first ones as can be
  // joined. Returns nothing if those are fewer than two.
  io::Task<CopyResult<std::optional<RemoteSegment>>> merge(std::vector<RemoteSegment> parts,
                                                           base::Uuid id,
                                                           std::vector<RemoteEpoch> epochs);
  // Returns an .indexes object that split_indexes() accepts.
  io::Task<CopyResult<std::string>> read_indexes(RemoteSegment segment);
  // Returns the producers after the segment that has `end - 1`. It reads the last intact snapshot,
  // and the batches that follow it.
  io::Task<CopyResult<std::shared_ptr<ProducerStates>>> producers_at(
      std::shared_ptr<const Manifest> manifest, base::Offset end);
  // Returns for each producer whether its first marker in the segment is a commit.
  io::Task<CopyResult<std::map<base::ProducerId, bool>>> first_markers(RemoteSegment segment);
  // Returns an .indexes object that is made from the batches, and puts its layout into `segment`.
  io::Task<CopyResult<std::string>> rebuild_indexes(std::shared_ptr<const Manifest> manifest,
                                                    RemoteSegment* segment);
  // Objects never change, so the records are copied too. They have at most kMergedBytesMax.
  io::Task<CopyResult<RemoteSegment>> copy_with_new_indexes(
      std::shared_ptr<const Manifest> manifest, RemoteSegment segment, base::Uuid id);
  // Returns the entry for the segment's records below `end`.
  io::Task<CopyResult<RemoteSegment>> first_part(RemoteSegment segment, base::Offset end);

  struct Names {
    std::vector<ManifestName> names;
    std::optional<std::string> next;
  };
  io::Task<CopyResult<Names>> list_names(std::string start_after, std::size_t limit);
  io::Task<CopyResult<Manifest>> read_manifest(ManifestName name);
  io::Task<CopyResult<>> read_pages(std::vector<Page*> pages);
  io::Task<CopyResult<std::string>> get(io::GetObject request);
  io::Task<CopyResult<>> put(std::string key, io::PutObject::Piece body);
  io::Task<CopyResult<>> put_segment(RemoteSegment segment, io::PutObject::Piece log,
                                     std::string indexes, std::vector<RemoteEpoch> epochs,
                                     bool is_appended = false);

 private:
  // Visits the objects of segments and pages that start at `from` or later, until it gets false.
  io::Task<CopyResult<>> list_segments(
      base::Offset from, std::function<bool(const ParsedKey& key, std::uint64_t size)> visit);
  io::Task<CopyResult<Manifest>> read_manifest_at(std::vector<ManifestName> names,
                                                  base::WallMs time);
  io::Task<void> get_into(io::GetObject request, CopyResult<std::string>& result);
  io::Task<void> read_page(Page& page, CopyResult<>& result);
  struct Replay;
  io::Task<CopyResult<std::shared_ptr<Replay>>> replay(RemoteSegment segment, base::Offset end,
                                                       std::shared_ptr<ProducerStates> producers);

  const Services services_;
  const SegmentOrigin origin_;
  const PartitionKeys keys_;
  const std::string prefix_;
  bool is_urgent_ = false;
  std::pair<base::Uuid, base::Offset> scanned_end_;  // end_of_segments() has read this segment.
};

std::vector<RemoteEpoch> remote_epochs(const EpochCache& epochs);
EpochCache epochs_below(const std::vector<RemoteEpoch>& epochs, base::Offset end);

}  // namespace broker::tier
