#include "broker/log/recovery/scrubber.h"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include "broker/log/segments/batch_scanner.h"

namespace broker {
namespace {

// This is the longest pause between two steps, which applies when there is little to read.
constexpr base::Duration kPauseMax = std::chrono::hours(1);

// The checksum of a batch covers neither its offset nor its leader epoch.
bool has_flipped_epoch(const record::BatchView& batch, const EpochCache& epochs) {
  const auto epoch = epochs.epoch_at(batch.base_offset());
  return epoch && std::has_single_bit(
                      static_cast<std::uint32_t>(epoch->value() ^ batch.leader_epoch().value()));
}

}  // namespace

io::IoResult<std::optional<BatchFault>> check_batches(const io::File& file,
                                                      const SegmentFacts& facts,
                                                      const EpochCache& epochs, BatchCursor& cursor,
                                                      std::uint64_t bytes) {
  const std::uint64_t begin = cursor.next.position;
  BatchScanner scanner(file, begin, facts.size);
  while (cursor.next.position < facts.size && cursor.next.position - begin < bytes) {
    const auto at = [&] { return "at " + std::to_string(cursor.next.position) + ": "; };
    const auto item = scanner.next();
    if (!item) return std::unexpected(item.error());
    if (!*item) return BatchFault{.why = at() + scanner.why()};
    const record::BatchView& batch = (*item)->view;
    const base::Offset offset = batch.base_offset();
    const auto which = [&] { return "the batch at offset " + std::to_string(offset.value()); };
    const BatchBoundary end{.position = scanner.position(), .min_offset = batch.next_offset()};
    const bool is_flipped = has_flipped_epoch(batch, epochs);
    const auto right = scanner.checksum_ok(**item);
    if (!right) return std::unexpected(right.error());
    if (!*right) {
      return BatchFault{.why = at() + "the checksum of " + which() + " is wrong", .end = end};
    }
    if (offset < cursor.next.min_offset || end.min_offset > facts.end) {
      return BatchFault{
          .why = at() + which() + " is out of order", .is_out_of_order = true, .end = end};
    }
    if (is_flipped) {
      return BatchFault{.why = at() + which() + " has a wrong leader epoch", .end = end};
    }
    cursor = {.next = end, .last = cursor.next};
  }
  return std::nullopt;
}

Scrubber::Scrubber(LogDirectory& directory, io::Executor& home, base::Random random, List list,
                   Find find, Found found, const Options& options)
    : directory_(directory),
      home_(home),
      list_(std::move(list)),
      find_(std::move(find)),
      found_(std::move(found)),
      options_(options),
      random_(random) {}

void Scrubber::start() {
  if (options_.every <= base::Duration::zero()) return;
  timer_.on_fire([this] {
    reading_ = true;
    home_.blocking([this] { step(); }, [this] { on_step(); });
  });
  schedule_step(pause());
}

void Scrubber::schedule_step(base::Duration time) {
  home_.timers().set(timer_, home_.now() + time);
}

void Scrubber::stop(std::move_only_function<void()> done) {
  stopping_ = true;
  timer_.cancel();
  if (reading_) {
    on_stopped_ = std::move(done);
  } else {
    home_.post(std::move(done));
  }
}

void Scrubber::on_step() {
  reading_ = false;
  if (stopping_) return home_.post(std::exchange(on_stopped_, nullptr));
  if (const auto damage = std::exchange(damage_, std::nullopt)) {
    found_(damage->name, damage->segment, damage->why);
  }
  schedule_step(pause());
}

// The pause is the same fraction of a pass as the last step's bytes are of all bytes.
base::Duration Scrubber::pause() const {
  const base::Duration longest = std::min(options_.every, kPauseMax);
  if (logs_.empty()) return longest;
  const double share = static_cast<double>(bytes_of_step_) / static_cast<double>(bytes_of_pass_);
  const auto wait = static_cast<std::int64_t>(share * static_cast<double>(options_.every.count()));
  return std::min(longest, base::Duration(wait));
}

Scrubber::Stats Scrubber::stats() const {
  base::Lock lock(stats_mutex_);
  return stats_;
}

// ---- reading

void Scrubber::step() {
  bytes_of_step_ = 0;
  if (directory_.failed()) {
    logs_.clear();
    return;
  }
  for (bool read = false; !read;) {
    if (logs_.empty()) {
      begin_pass();
      if (logs_.empty()) return;
    }
    const auto log = find_(logs_.back().name);
    read = log != nullptr && scan_log(*log);
    if (!read) end_log();
  }
  base::Lock lock(stats_mutex_);
  if (damage_) {
    ++stats_.damaged;
  } else {
    stats_.bytes_read += bytes_of_step_;
  }
}

// A broker may always restart before a pass ends, so each pass begins with a random log.
void Scrubber::begin_pass() {
  bytes_of_pass_ = 0;
  for (const auto& log : list_()) {
    log->with_log([&](Log& seen) {
      const auto view = seen.compaction_view(false);
      if (!view || view->facts.empty()) return;
      for (const SegmentFacts& facts : view->facts) bytes_of_pass_ += facts.size;
      logs_.push_back({.name = log->name(), .end = view->facts.back().end});
    });
  }
  if (logs_.empty()) return;
  std::ranges::sort(logs_, {}, &PendingLog::name);
  std::ranges::rotate(logs_,
                      logs_.begin() + static_cast<std::ptrdiff_t>(random_.below(logs_.size())));
}

void Scrubber::end_log() {
  logs_.pop_back();
  next_ = base::Offset(0);
  segment_.reset();
}

// Returns false when all of this log has been read.
bool Scrubber::scan_log(CleanableLog& log) {
  CompactionView view;
  log.with_log([&](Log& seen) {
    if (auto now = seen.compaction_view(false)) view = std::move(*now);
  });
  const auto at = std::ranges::lower_bound(view.facts, next_, {}, &SegmentFacts::base);
  if (at == view.facts.end() || at->base >= logs_.back().end) return false;
  scan_segment(log, view, static_cast<std::size_t>(at - view.facts.begin()));
  return true;
}

void Scrubber::scan_segment(CleanableLog& log, const CompactionView& view, std::size_t at) {
  const std::shared_ptr<Segment>& segment = view.segments[at];
  const SegmentFacts& facts = view.facts[at];
  // Compaction may have written it again.
  if (segment_.lock() != segment)
    cursor_ = {.next = {.position = 0, .min_offset = segment->base()}};
  segment_ = segment;
  const BatchCursor before = cursor_;
  EpochCache epochs;
  log.with_log([&](Log& seen) { epochs = seen.epochs(); });
  auto why = check_step(*segment, facts, epochs);
  // The step is repeated, because the segment may have been truncated, compacted or removed.
  if (why && is_still_in_log(log, view, *segment)) {
    cursor_ = before;
    why = check_step(*segment, facts, epochs);
    if (why && is_still_in_log(log, view, *segment)) {
      damage_ =
          Damage{.name = log.name(), .segment = facts, .why = segment->path(".log") + ": " + *why};
    }
  }
  // The repairer checks the rest of the segment. Those bytes still count toward the pause.
  if (why) cursor_.next.position = facts.size;
  bytes_of_step_ = cursor_.next.position - before.next.position;
  if (cursor_.next.position >= facts.size) next_ = facts.end;
}

// Advances `cursor_` by one step. Returns a description of the damage, if it finds any.
std::optional<std::string> Scrubber::check_step(const Segment& segment, const SegmentFacts& facts,
                                                const EpochCache& epochs) {
  const auto failed = [&](const io::IoError& error) -> std::optional<std::string> {
    if (is_damage(error)) return error.what;
    cursor_.next.position = facts.size;  // the next pass tries again
    return std::nullopt;
  };
  const auto file = segment.file();
  if (!file) return failed(file.error());
  const auto fault = check_batches(**file, facts, epochs, cursor_, options_.step_bytes);
  if (!fault) return failed(fault.error());
  if (!*fault) return std::nullopt;
  return (*fault)->why;
}

// An unreadable sector is damage. A dead disk, a lack of file descriptors and a missing file are
// not.
bool Scrubber::is_damage(const io::IoError& error) {
  if (error.code != EIO) return error.code == EBADMSG;
  const auto works = directory_.try_space();
  if (!works && !is_full_disk(works.error())) directory_.health().fail(works.error());
  return !directory_.failed();
}

bool Scrubber::is_still_in_log(CleanableLog& log, const CompactionView& view,
                               const Segment& segment) {
  bool there = false;
  log.with_log([&](Log& seen) {
    const auto now = seen.compaction_view(false);
    there = now && now->truncations == view.truncations &&
            std::ranges::any_of(now->segments,
                                [&](const auto& each) { return each.get() == &segment; });
  });
  return there;
}

}  // namespace broker
