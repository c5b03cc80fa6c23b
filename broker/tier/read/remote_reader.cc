#include "broker/tier/read/remote_reader.h"

#include <algorithm>
#include <utility>

#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"
#include "broker/tier/read/chunk_cache.h"
#include "broker/tier/read/limits.h"
#include "common/base/mutant.h"

namespace broker::tier {
namespace {

// A small cache gets small chunks, so that it still serves several readers.
std::uint64_t chunk_bytes_of(const config::TierConfig& config) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(
      1, std::min<std::int64_t>(config.chunk_bytes, config.cache_bytes / 16)));
}

// Brokers may share the configured folder, and only the subfolder is ever deleted.
std::vector<ChunkFolder::Place> cache_places(const config::TierConfig& config,
                                             const RemoteReader::CacheLocation& location) {
  const std::string subfolder = "/" + location.name + ".chunks";
  std::vector<ChunkFolder::Place> places;
  places.reserve(location.log_directories.size());
  for (const std::string& directory : location.log_directories) {
    places.push_back({directory + "/remote-log-index-cache" + subfolder, directory});
  }
  if (places.empty()) places.push_back({.path = config.cache_dir + subfolder});
  return places;
}

std::unexpected<Missing> ask_again_soon(RemoteWait& wait, Missing missing = {}) {
  wait.retry_at(wait.home().now() + read_limits::kBusyPause);
  return std::unexpected(std::move(missing));
}

}  // namespace

// What one call knows about its partition.
struct RemoteReader::Source {
  std::shared_ptr<const Manifest> manifest;
  PartitionKeys keys;
  RemoteWait& wait;
  bool read_committed = false;

  SegmentAsk ask(const RemoteSegment& segment, bool is_ahead = false) const {
    base::LeaderEpoch epoch = manifest->name.leader_epoch;
    if (!manifest->epochs.empty()) epoch = std::max(epoch, manifest->epochs.back().leader_epoch);
    return {.keys = keys,
            .segment = segment,
            .wait = wait,
            .is_ahead = is_ahead,
            .leader_epoch_max = epoch};
  }
};

RemoteReader::RemoteReader(Services services, const config::TierConfig& config,
                           const CacheLocation& location, const config::TierLimits& limits)
    : home_(services.home),
      find_manifest_(std::move(services.find_manifest)),
      on_failure_(std::move(services.on_failure)),
      prefix_(config.prefix),
      chunk_bytes_(chunk_bytes_of(config)),
      ahead_bytes_(std::min({static_cast<std::uint64_t>(config.read_ahead_bytes),
                             static_cast<std::uint64_t>(config.cache_bytes) / 4,
                             chunk_bytes_ * read_limits::kChunksAheadMax})),
      downloads_(std::make_shared<Downloads>(services.store, services.diag)),
      indexes_(std::make_shared<IndexCache>(downloads_, chunk_bytes_)),
      chunks_(std::make_shared<ChunkCache>(
          services.disk, downloads_, indexes_,
          ChunkCache::Options{.places = cache_places(config, location),
                              .bytes_max = static_cast<std::uint64_t>(config.cache_bytes),
                              .chunk_bytes = chunk_bytes_})),
      sweep_timer_([this] { sweep(); }) {
  configure(limits);
}

RemoteReader::~RemoteReader() = default;

void RemoteReader::start() {
  chunks_->delete_leftovers(home_);
  sweep();
}

void RemoteReader::sweep() {
  chunks_->sweep(home_);
  indexes_->sweep(home_.now());
  home_.timers().set(sweep_timer_, home_.now() + read_limits::kSweepInterval);
}

void RemoteReader::configure(const config::TierLimits& limits) { downloads_->configure(limits); }
config::TierLimits RemoteReader::limits() const { return downloads_->limits(); }
ReadStats& RemoteReader::stats() const { return downloads_->stats(); }

std::unexpected<Missing> RemoteReader::failed(const Partition& partition, Missing missing) const {
  if (on_failure_ && !missing.failure.empty()) on_failure_(partition, missing.failure);
  return std::unexpected(std::move(missing));
}

// A manifest that lacks the offset is older or newer than what the caller has seen of the log.
Remote<RemoteReader::Source> RemoteReader::source_of(const Partition& partition,
                                                     base::Offset offset, RemoteWait& wait) {
  auto manifest = find_manifest_(partition);
  if (!manifest) {
    wait.retry_at(wait.home().now() + read_limits::kFailurePause);
    return std::unexpected(std::move(manifest.error()));
  }
  if (*manifest == nullptr || (*manifest)->find(offset) == nullptr) return ask_again_soon(wait);
  return Source{
      .manifest = std::move(*manifest),
      .keys = PartitionKeys(prefix_, partition.topic(), partition.topic_id(), partition.index()),
      .wait = wait};
}

Remote<void> RemoteReader::read(Partition& partition, const ReadRequest& request,
                                ReadAnswer& answer, RemoteWait& wait) {
  if (request.bytes_max == 0 && !request.at_least_one_batch) return {};
  auto source = source_of(partition, request.from, wait);
  if (!source) return std::unexpected(std::move(source.error()));
  source->read_committed = request.read_committed;
  if (request.read_committed) {
    // This download runs beside that of the offset index.
    (void)indexes_->find(source->ask(*source->manifest->find(request.from)),
                         IndexPart::kTransactions);
  }
  auto slice = read_slice(
      *source,
      {.from = request.from,
       .upper_bound = request.read_committed ? answer.last_stable : answer.high_watermark,
       .bytes_max = request.bytes_max,
       .at_least_one_batch = request.at_least_one_batch,
       .may_block = request.may_block},
      answer.local_start);
  if (!slice) return failed(partition, std::move(slice.error()));
  if (slice->bytes.length == 0 && slice->end_bound == source->manifest->end) {
    // The bucket ends in a gap, so the next batch is in the local log.
    ReadRequest behind = request;
    behind.from = slice->end_bound;
    answer = partition.read(behind);
    if (answer.remote) return ask_again_soon(wait);
    return {};
  }
  if (slice->cold) answer.cold = slice->bytes;
  if (slice->cold || slice->bytes.length == 0) return {};
  if (request.read_committed) {
    // A consumer that is told of an abort skips that producer's records until it meets the marker.
    // It must not hear of one whose marker was in a gap before these batches.
    auto aborted = aborted_in(*source, partition, std::max(request.from, slice->base_offset),
                              slice->end_bound);
    if (!aborted) return failed(partition, std::move(aborted.error()));
    // A transaction is in the index of every segment that it overlaps.
    std::ranges::sort(*aborted, {}, &AbortedTxn::first_offset);
    const auto repeats = std::ranges::unique(*aborted, {}, &AbortedTxn::first_offset);
    answer.aborted.assign(aborted->begin(), repeats.begin());
  }
  answer.slice = std::move(*slice);
  return {};
}

// It reads ahead below `ahead_end`. If no segment has a batch at or after the offset, the result is
// an empty slice whose `end_bound` is the end of the manifest.
Remote<LogSlice> RemoteReader::read_slice(const Source& source, ReadSpec spec,
                                          base::Offset ahead_end) {
  const base::Offset bound = spec.upper_bound;
  while (const RemoteSegment* segment = source.manifest->find(spec.from)) {
    const auto index = indexes_->find(source.ask(*segment), IndexPart::kOffsets);
    if (!index) return std::unexpected(index.error());
    spec.upper_bound = std::min(bound, segment->end);
    ChunkCache::Read read = chunks_->read(source.ask(*segment), **index, spec);
    if (read.is_at_end) {
      // The log had a gap here, from a time when the topic was compacted.
      spec.from = segment->end;
      continue;
    }
    if (read.chunk_end && spec.from < ahead_end) {
      // Many readers want only a few records, so the full read-ahead begins with the second chunk.
      read_ahead(source, *segment, *read.chunk_end,
                 read.is_sequential ? ahead_bytes_ : std::min(ahead_bytes_, chunk_bytes_),
                 ahead_end);
    }
    if (read.slice && read.slice->bytes.length == 0) return LogSlice{};
    return std::move(read.slice);
  }
  return LogSlice{.end_bound = spec.from};
}

void RemoteReader::read_ahead(const Source& source, const RemoteSegment& first,
                              std::uint64_t position, std::uint64_t bytes, base::Offset end) {
  const RemoteSegment* segment = &first;
  for (std::size_t count = 0; count < read_limits::kSegmentsAheadMax; ++count) {
    if (bytes == 0 || segment == nullptr || segment->start >= end) return;
    const SegmentAsk ask = source.ask(*segment, true);
    const std::uint64_t size = std::min(bytes, segment->size - std::min(position, segment->size));
    // While one index is on its way, those of the next segments are requested too.
    const auto index = indexes_->find(ask, IndexPart::kOffsets);
    if (index && !chunks_->read_ahead(ask, **index, position, position + size)) return;
    if (source.read_committed) (void)indexes_->find(ask, IndexPart::kTransactions);
    bytes -= size;
    position = 0;
    segment = source.manifest->find(segment->end);
  }
}

// The marker of a transaction may be in a later segment, or in the local log.
Remote<std::vector<AbortedTxn>> RemoteReader::aborted_in(const Source& source, Partition& partition,
                                                         base::Offset start, base::Offset end) {
  std::vector<AbortedTxn> aborted;
  base::Offset next = start;
  while (const RemoteSegment* segment = source.manifest->find(next)) {
    const auto index = indexes_->find(source.ask(*segment), IndexPart::kTransactions);
    if (!index) return std::unexpected(index.error());
    if ((*index)->add_aborted(start, end, aborted) || MUTANT("tier-read-misses-later-markers")) {
      return aborted;
    }
    next = segment->end;
  }
  using Local = std::optional<io::IoResult<std::vector<AbortedTxn>>>;
  const Local local = partition
                          .try_log([&](Log& log) -> Local {
                            if (log.local_start_offset() > next) return std::nullopt;
                            return log.aborted_transactions(start, end);
                          })
                          .value_or(std::nullopt);
  if (!local) return ask_again_soon(source.wait);
  if (!*local) return ask_again_soon(source.wait, {local->error().what});
  for (const AbortedTxn& each : **local) {
    if (each.last_offset >= next) aborted.push_back(each);
  }
  return aborted;
}

Remote<base::WallMs> RemoteReader::largest_timestamp(const Partition& partition, base::Offset from,
                                                     RemoteWait& wait) {
  const auto source = source_of(partition, from, wait);
  if (!source) return std::unexpected(source.error());
  const RemoteSegment* segment = source->manifest->largest_timestamp_segment(from);
  return segment == nullptr ? -1 : segment->max_timestamp;
}

Remote<LogSlice> RemoteReader::read_for_search(const Partition& partition, base::WallMs timestamp,
                                               base::Offset from, base::Offset end, bool may_block,
                                               RemoteWait& wait) {
  const auto source = source_of(partition, from, wait);
  if (!source) return std::unexpected(source.error());
  const RemoteSegment* segment = source->manifest->find_by_time(timestamp, from);
  if (segment == nullptr && source->manifest->end < end) return ask_again_soon(wait);
  if (segment == nullptr || segment->start >= end) return LogSlice{};
  // Both indexes are downloaded at the same time.
  (void)indexes_->find(source->ask(*segment), IndexPart::kOffsets);
  const auto times = indexes_->find(source->ask(*segment), IndexPart::kTimes);
  if (!times) return failed(partition, times.error());
  from = std::max(from, (*times)->offset_before(*segment, timestamp));
  if (from >= end) return LogSlice{};
  return read_slice(*source,
                    {.from = from,
                     .upper_bound = source->manifest->end,
                     .bytes_max = UINT32_MAX,
                     .may_block = may_block},
                    base::Offset(0));
}

}  // namespace broker::tier
