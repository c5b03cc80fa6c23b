#include "broker/log/scrubber.h"

#include <algorithm>
#include <bit>
#include <cerrno>

#include "broker/log/batch_scanner.h"

namespace broker {
namespace {

// With next to nothing to read, so long until the next look.
constexpr base::Duration kRestMax = std::chrono::hours(1);

// The checksum of a batch covers neither its offset nor its leader epoch.
std::string wrong_in_header(const record::BatchView& batch, base::Offset due, base::Offset end,
                            const EpochCache& epochs) {
  const std::string which = "the batch at offset " + std::to_string(batch.base_offset().value());
  if (batch.base_offset() < due || batch.next_offset() > end) return which + " is out of order";
  const auto epoch = epochs.epoch_at(batch.base_offset());
  const bool is_flipped = epoch && std::has_single_bit(static_cast<std::uint32_t>(
                                       epoch->value() ^ batch.leader_epoch().value()));
  return is_flipped ? which + " has a wrong leader epoch" : "";
}

}  // namespace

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
  rest(pause());
}

void Scrubber::rest(base::Duration time) { home_.timers().set(timer_, home_.now() + time); }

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
  if (!damage_.empty()) found_(damaged_, std::exchange(damage_, {}));
  rest(pause());
}

// As long as this step's share of all bytes is of the time for all of them.
base::Duration Scrubber::pause() const {
  const base::Duration longest = std::min(options_.every, kRestMax);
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
    read = log != nullptr && read_on(*log);
    if (!read) end_log();
  }
  base::Lock lock(stats_mutex_);
  if (damage_.empty()) stats_.bytes_read += bytes_of_step_;
  stats_.damaged += !damage_.empty();
}

// The processes of a broker may all be shorter than a pass: none begins with what the last one did.
void Scrubber::begin_pass() {
  bytes_of_pass_ = 0;
  for (const auto& log : list_()) {
    log->with_log([&](Log& seen) {
      const auto view = seen.compaction_view(false);
      if (!view || view->facts.empty()) return;
      for (const SegmentFacts& facts : view->facts) bytes_of_pass_ += facts.size;
      logs_.push_back({log->name(), view->facts.back().end});
    });
  }
  if (logs_.empty()) return;
  std::ranges::sort(logs_, {}, &Left::name);
  std::ranges::rotate(logs_,
                      logs_.begin() + static_cast<std::ptrdiff_t>(random_.below(logs_.size())));
}

void Scrubber::end_log() {
  logs_.pop_back();
  next_ = base::Offset(0);
  segment_.reset();
}

// False when everything of this log was read.
bool Scrubber::read_on(CleanableLog& log) {
  CompactionView view;
  log.with_log([&](Log& seen) {
    if (auto now = seen.compaction_view(false)) view = std::move(*now);
  });
  const auto at = std::ranges::lower_bound(view.facts, next_, {}, &SegmentFacts::base);
  if (at == view.facts.end() || at->base >= logs_.back().end) return false;
  read_on(log, view, static_cast<std::size_t>(at - view.facts.begin()));
  return true;
}

void Scrubber::read_on(CleanableLog& log, const CompactionView& view, std::size_t at) {
  const std::shared_ptr<Segment>& segment = view.segments[at];
  if (segment_.lock() != segment) position_ = 0;  // compaction may have written it anew
  segment_ = segment;
  const std::uint64_t size = view.facts[at].size;
  const std::uint64_t before = position_;
  const base::Offset due = before == 0 ? segment->base() : due_;
  EpochCache epochs;
  log.with_log([&](Log& seen) { epochs = seen.epochs(); });
  due_ = due;
  std::string why = look(*segment, view.facts[at], epochs);
  bytes_of_step_ = position_ - before;
  // Once more: it may have been cut, compacted or removed meanwhile.
  if (!why.empty() && still_there(log, view, *segment)) {
    position_ = before;
    due_ = due;
    why = look(*segment, view.facts[at], epochs);
    if (!why.empty() && still_there(log, view, *segment)) {
      damage_ = segment->path(".log") + ": " + why;
      damaged_ = log.name();
    }
  }
  if (!why.empty()) {
    // Enough of this log. Its time passes all the same: nothing is read in a circle.
    bytes_of_step_ = size - before;
    while (++at < view.facts.size() && view.facts[at].base < logs_.back().end) {
      bytes_of_step_ += view.facts[at].size;
    }
    end_log();
  } else if (position_ >= size) {
    next_ = view.facts[at].end;
  }
}

// Moves `position_` on by a step's bytes. Returns what is wrong with the records there.
std::string Scrubber::look(const Segment& segment, const SegmentFacts& facts,
                           const EpochCache& epochs) {
  const std::uint64_t size = facts.size;
  const std::uint64_t begin = position_;
  const auto failed = [&](const io::IoError& error) {
    if (is_damage(error)) return error.what;
    position_ = size;  // not now
    return std::string();
  };
  const auto file = segment.file();
  if (!file) return failed(file.error());
  BatchScanner scanner(**file, begin, size);
  while (position_ < size && position_ - begin < options_.step_bytes) {
    const auto item = scanner.next();
    if (!item) return failed(item.error());
    if (!*item) return "at " + std::to_string(scanner.position()) + ": " + scanner.why();
    const auto right = scanner.checksum_ok(**item);
    if (!right) return failed(right.error());
    if (!*right) {
      return "at " + std::to_string((*item)->position) + ": the checksum of the batch at offset " +
             std::to_string((*item)->view.base_offset().value()) + " is wrong";
    }
    if (const auto wrong = wrong_in_header((*item)->view, due_, facts.end, epochs);
        !wrong.empty()) {
      return "at " + std::to_string((*item)->position) + ": " + wrong;
    }
    due_ = (*item)->view.next_offset();
    position_ = scanner.position();
  }
  return {};
}

// A sector that does not read, not a disk that does nothing any more, a lack of descriptors or a
// file that is gone.
bool Scrubber::is_damage(const io::IoError& error) {
  if (error.code != EIO) return error.code == EBADMSG;
  const auto works = directory_.try_space();
  if (!works && !is_full_disk(works.error())) directory_.health().fail(works.error());
  return !directory_.failed();
}

bool Scrubber::still_there(CleanableLog& log, const CompactionView& view, const Segment& segment) {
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
