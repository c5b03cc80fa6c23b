#include "broker/share/log_source.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>

#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

using wire::ErrorCode;

// One look at the log covers at least so many bytes, so that it passes undeliverable batches
// quickly, and at most so many, which bounds the time that it keeps the reactor.
constexpr std::int64_t kLookBytesMin = 1 << 20;
constexpr std::int64_t kLookBytesMax = 16 << 20;
constexpr std::uint64_t kWarmedBytesMax = 4 << 20;
// A download that takes this much longer than requests wait for it is reported as a problem.
constexpr std::chrono::seconds kDownloadOverdueAfter{10};

}  // namespace

LogSource::LogSource(std::shared_ptr<Partition> partition, tier::RemoteReader* remote,
                     io::Executor& home, BatchCache& cache, std::function<void()> wake)
    : partition_(std::move(partition)),
      home_(home),
      cache_(cache),
      wake_(std::move(wake)),
      bounds_(partition_->bounds()),
      leader_epoch_(bounds_.leader_epoch),
      reader_(remote, home,
              [this] {
                download_patience_.cancel();
                downloading_.reset();
                wake_();
              }),
      download_patience_([this] { wake_(); }) {}

bool LogSource::refresh(bool read_committed) {
  if (std::exchange(read_committed_, read_committed) != read_committed) stop_listening();
  bounds_ = partition_->bounds();
  return !is_lost_ && bounds_.is_leader && bounds_.leader_epoch == leader_epoch_;
}

std::optional<LogSource::EpochLookup> LogSource::look_up_epochs(base::LeaderEpoch epoch,
                                                                base::Offset end) const {
  const auto found = partition_->try_log([&](Log& log) {
    const auto epoch_end = log.end_offset_for_epoch(epoch);
    EpochLookup lookup{.epoch_end = epoch_end ? epoch_end->start : log.end_offset(),
                       .log_end = log.end_offset(),
                       .last_record_epoch = share_state::kUnknownRecordEpoch};
    if (end > lookup.log_end) {
      lookup.last_record_epoch = share_state::kBeyondLogEnd;
    } else if (end.value() > 0) {
      // The epoch of a deleted record is at most that of the log's first one.
      lookup.last_record_epoch = log.epochs()
                                     .epoch_at(std::max(end - 1, log.start_offset()))
                                     .value_or(share_state::kUnknownRecordEpoch);
    }
    return lookup;
  });
  return partition_->bounds().leader_epoch == leader_epoch_ ? found : std::nullopt;
}

bool LogSource::may_have_at(std::optional<base::Offset> offset) const {
  return offset && !is_warming_ && offset != downloading_ && *offset < visible_end() &&
         empty_ != Span{*offset, visible_end()};
}

bool LogSource::may_have(const Window& window) const {
  const auto next = window.next_offset();
  return may_have_at(next && next == downloading_ ? window.next_offset_from(bounds_.local_start)
                                                  : next);
}

bool LogSource::is_overdue(const Window& window) const {
  return awaited_ && awaited_->offset == window.next_offset() &&
         home_.now() >= awaited_->until + kDownloadOverdueAfter;
}

wire::Error LogSource::download_problem(const Window& window) const {
  if (!downloading_ || !is_overdue(window)) return {};
  return unreadable(*downloading_, "only the bucket has the record, and it is slow or unavailable");
}

std::expected<LogSource::Found, wire::Error> LogSource::find(Window& window,
                                                             const Allowance& allowance, Now now) {
  const base::Offset from = *window.next_offset();
  std::expected<Found, wire::Error> found;
  if (from != downloading_) found = find_at(from, window, allowance, now);
  const bool is_held_up = !found || (from == downloading_ && !is_warming());
  if (!is_held_up || from >= bounds_.local_start) return found;
  const auto local = window.next_offset_from(bounds_.local_start);
  if (!may_have_at(local)) return found;
  auto behind = find_at(*local, window, allowance, now);
  if (behind && behind->records.empty() && !behind->has_moved && !is_warming_) return found;
  return behind;
}

std::expected<LogSource::Found, wire::Error> LogSource::find_at(base::Offset from, Window& window,
                                                                const Allowance& allowance,
                                                                Now now) {
  ReadRequest request{.from = from,
                      .bytes_max = static_cast<std::uint32_t>(
                          std::clamp(allowance.bytes, kLookBytesMin, kLookBytesMax)),
                      .at_least_one_batch = true,
                      .read_committed = read_committed_,
                      .leader_epoch = leader_epoch_};
  ReadAnswer answer;
  switch (reader_.read(*partition_, request, answer)) {
    case tier::TieredReader::Outcome::kAnswered:
      if (awaited_ && awaited_->offset == from) awaited_.reset();
      break;
    case tier::TieredReader::Outcome::kWaiting:
      await_download(from);
      return Found{};
    case tier::TieredReader::Outcome::kFailed:
      return std::unexpected(wire::Error{answer.error, reader_.failure()});
  }
  if (answer.error == ErrorCode::kOffsetOutOfRange && from < answer.log_start) {
    window.remove_below(answer.log_start);
    return Found{.has_moved = true};
  }
  if (answer.error == ErrorCode::kKafkaStorageError) {
    return std::unexpected(unreadable(from, "its log directory has failed"));
  }
  if (answer.error != ErrorCode::kNone) {
    is_lost_ = true;
    return Found{.has_moved = true};
  }
  if (answer.cold) warm(std::move(*answer.cold));
  if (!answer.slice) {
    if (!is_warming_) empty_ = Span{from, visible_end()};
    return Found{};
  }
  Selection selection(window, from, allowance, now.wall_ms);
  wire::Error error = scan(answer, selection, window.config().delivery_delay_max_ms > 0);
  Found found{.records = selection.records(),
              .record_count = selection.record_count(),
              .batches = {.file = answer.slice->bytes.file,
                          .position = answer.slice->bytes.position + selection.position(),
                          .length = selection.size()},
              .is_isolated = selection.is_isolated(),
              .is_cut = selection.is_complete() || !answer.slice->ends_at_bound ||
                        answer.slice->end_bound < visible_end(),
              .has_moved = !selection.skipped().empty() || !selection.deferred().empty()};
  reader_.note_used(answer, found.batches.length);
  if (!selection.skipped().empty()) window.skip(selection.skipped());
  if (!selection.deferred().empty()) window.defer(selection.deferred(), now);
  // What precedes a damaged batch is delivered first.
  if (error.code == ErrorCode::kNone || !found.records.empty()) return found;
  return std::unexpected(std::move(error));
}

void LogSource::await_download(base::Offset offset) {
  downloading_ = offset;
  if (!awaited_ || awaited_->offset != offset)
    awaited_ = {.offset = offset, .until = home_.now() + reader_.remote_wait_max()};
  if (home_.now() < awaited_->until) home_.timers().set(download_patience_, awaited_->until);
}

wire::Error LogSource::scan(const ReadAnswer& answer, Selection& selection, bool reads_delays) {
  SliceReader batches(answer, reader_.may_block());
  const auto shown = show_batches(batches, selection, reads_delays);
  if (!shown && shown.error().code != EAGAIN)
    return unreadable(batches.offset(), shown.error().what);
  if (!shown) warm(batches.rest());
  if (shown || batches.offset() > answer.slice->base_offset) reader_.note_warm();
  return {};
}

io::IoResult<void> LogSource::show_batches(SliceReader& batches, Selection& selection,
                                           bool reads_delays) {
  for (std::size_t work = 0; work <= limits::kDecodedBytesPerLookMax;) {
    auto header = batches.next();
    if (!header) return std::unexpected(header.error());
    if (!*header) return {};
    LogBatch& batch = (*header)->batch;
    const bool has_gaps = (*header)->record_count < batch.span.size();
    if ((reads_delays || has_gaps) && batch.is_deliverable && selection.may_choose_in(batch.span)) {
      const auto decoded = cache_.decode(id(), batches, **header, work);
      if (!decoded) return std::unexpected(decoded.error());
      if (reads_delays && (*decoded)->is_too_large()) {
        return io::io_failure(EFBIG,
                              "the batch is too large to read its delays, and is delivered only "
                              "with moldau.share.delivery.delay.max.ms=0");
      }
      batch.runs = (*decoded)->runs();
    }
    if (!selection.add(batch)) return {};
  }
  selection.close();
  return {};
}

void LogSource::warm(io::FileSlice slice) {
  is_warming_ = true;
  slice.length = std::min(slice.length, kWarmedBytesMax);
  reader_.warm_up({std::move(slice)}, [self = shared_from_this()] {
    self->is_warming_ = false;
    self->wake_();
  });
}

wire::Error LogSource::unreadable(base::Offset offset, std::string_view why) const {
  return {ErrorCode::kKafkaStorageError,
          "Partition " + partition_->topic() + "-" + std::to_string(partition_->index()) +
              " cannot be read at offset " + std::to_string(offset.value()) + ": " +
              std::string(why) + "."};
}

void LogSource::listen() {
  if (is_listening_ || is_lost_) return;
  const base::Offset seen = visible_end();
  is_listening_ = true;
  if (!partition_->await_visible({.from = seen, .read_committed = read_committed_}, home_,
                                 shared_from_this(), 0)) {
    return;
  }
  // A closed partition also refuses the wait, and only a read tells that.
  const ErrorCode error = partition_->read({.from = bounds_.end}).error;
  home_.post([self = shared_from_this(), error] {
    self->on_partition_event(0, error == ErrorCode::kOffsetOutOfRange ? ErrorCode::kNone : error);
  });
}

void LogSource::stop_listening() {
  if (std::exchange(is_listening_, false)) partition_->stop_waiting(this);
}

void LogSource::on_partition_event(std::uint64_t, ErrorCode error) {
  is_listening_ = false;
  is_lost_ = is_lost_ || error != ErrorCode::kNone;
  wake_();
}

}  // namespace broker::share
