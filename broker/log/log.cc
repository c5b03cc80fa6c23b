#include "broker/log/log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {

Log::Log(const LogServices& services, std::string directory, const LogConfig& config)
    : services_(services),
      directory_(std::move(directory)),
      producers_({.expiration_ms = config.producer_id_expiration_ms}) {
  set_config(config);
}

Log::~Log() = default;

std::unique_ptr<Log> Log::create(const LogServices& services, std::string directory,
                                 const LogConfig& config, const base::Uuid& topic_id,
                                 base::WallMs now) {
  std::unique_ptr<Log> log(new Log(services, std::move(directory), config));
  log->topic_id_ = topic_id;
  log->segments_.push_back(log->make_segment(base::Offset(0), now));
  return log;
}

void Log::set_config(const LogConfig& config) {
  config_ = config;
  // Positions in a segment are 31 bits wide.
  config_.segment_bytes = std::clamp<std::uint64_t>(config.segment_bytes, 1, INT32_MAX);
  if (!config.tiered) copied_.reset();
  producers_.set_expiration_ms(config.producer_id_expiration_ms);
}

io::IoError Log::fail(io::IoError error) {
  if (!failed_) failed_ = error;
  services_.health.fail(error);
  services_.diag.error(
      "log", "the log is offline because a write failed",
      {{"log", directory_}, {"end", std::to_string(end_.value())}, {"error", error.what}});
  return error;
}

std::uint64_t Log::size_bytes() const {
  std::uint64_t size = 0;
  for (const auto& segment : segments_) size += segment->size;
  return size;
}

// The segment that holds `offset`, or would.
std::size_t Log::index_of(base::Offset offset) const {
  const auto after = std::ranges::upper_bound(segments_, offset, {},
                                              [](const auto& segment) { return segment->base(); });
  if (after == segments_.begin()) return 0;
  return static_cast<std::size_t>(after - segments_.begin()) - 1;
}

base::Offset Log::end_of(std::size_t index) const {
  return index + 1 < segments_.size() ? segments_[index + 1]->base() : end_;
}

std::shared_ptr<Segment> Log::make_segment(base::Offset base_offset, base::WallMs now) const {
  auto segment = std::make_shared<Segment>(services_.files, directory_, base_offset, now);
  segment->start_empty();
  return segment;
}

// A segment's file comes with its first batch: an empty partition has none.
io::IoResult<void> Log::ensure_file(Segment& segment) {
  if (segment.exists) return {};
  auto file = services_.disk.open(segment.path(".log"), io::OpenMode::kCreateEmpty);
  if (!file) return std::unexpected(file.error());
  segment.log_file().put(*file);
  segment.exists = true;
  names_dirty_ = true;
  ++names_version_;
  return {};
}

void Log::assign_epoch(base::LeaderEpoch leader_epoch, base::Offset start) {
  if (!epochs_.assign(leader_epoch, start)) return;
  ++epochs_version_;
  epochs_unsaved_from_ = std::min(epochs_unsaved_from_.value_or(start), start);
}

void Log::drop_empty_epochs() {
  if (!epochs_.truncate_end(end_)) return;
  ++epochs_version_;
  epochs_unsaved_from_ = std::min(epochs_unsaved_from_.value_or(end_), end_);
}

// The first offset from `offset` on that may have an abort marker.
base::Offset Log::skip_without_aborts(base::Offset offset) {
  if (std::exchange(without_aborts_truncations_, truncations_) != truncations_) {
    without_aborts_.clear();
  }
  const auto after = without_aborts_.upper_bound(offset);
  return after == without_aborts_.begin() ? offset : std::max(offset, std::prev(after)->second);
}

void Log::note_without_aborts(base::Offset from, base::Offset to) {
  auto& ranges = without_aborts_;
  while (!ranges.empty() && ranges.begin()->second <= start_) ranges.erase(ranges.begin());
  auto at = ranges.upper_bound(from);
  if (at != ranges.begin() && std::prev(at)->second >= from) --at;
  for (; at != ranges.end() && at->first <= to; at = ranges.erase(at)) {
    from = std::min(from, at->first);
    to = std::max(to, at->second);
  }
  ranges.emplace(from, to);
}

// Only an entry of an index can end the search early, so segments without any are visited once.
io::IoResult<std::vector<AbortedTxn>> Log::aborted_transactions(base::Offset from,
                                                                base::Offset to) {
  std::vector<AbortedTxn> result;
  for (base::Offset at = skip_without_aborts(from); at < end_;) {
    const std::size_t index = index_of(at);
    const Segment& segment = *segments_[index];
    if (const auto gap = gap_in(index); gap && !MUTANT("log-misses-markers-in-gaps")) {
      if (to > segment.stable_end) return std::unexpected(gap_error(*gap));
      break;
    }
    const auto content = segment.aborted_entries(services_.disk);
    if (!content) return std::unexpected(content.error());
    if (content->empty() && index + 1 < segments_.size()) {
      note_without_aborts(segment.base(), end_of(index));
    }
    const auto search = find_aborted_txns(*content, from, to);
    if (!search) return io::io_failure(EBADMSG, segment.path(".txnindex") + " is malformed");
    result.insert(result.end(), search->found.begin(), search->found.end());
    if (search->complete) break;
    at = skip_without_aborts(end_of(index));
  }
  return result;
}

std::optional<SegmentView> Log::segment_view(base::Offset offset) {
  collect_swap();
  if (compaction_stopped_ || closed_ || failed_ || offset >= end_) return std::nullopt;
  const std::size_t index = index_of(offset);
  const auto& segment = segments_[index];
  return SegmentView{
      .segment = segment,
      .facts = {.base = segment->base(), .end = end_of(index), .size = segment->size},
      .truncations = truncations_};
}

}  // namespace broker
