#include "broker/share/log_source.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "common/record/batch_view.h"

namespace broker::share {
namespace {

using record::Layout;
using wire::ErrorCode;

// One look at the log covers at least so many bytes, so that it passes undeliverable batches
// quickly, and at most so many, which bounds the time that it keeps the reactor.
constexpr std::int64_t kLookBytesMin = 1 << 20;
constexpr std::int64_t kLookBytesMax = 16 << 20;
// Below this size, copying whole batches in blocks costs less than a system call for each header.
constexpr std::uint64_t kSmallBatchBytes = 4 << 10;
constexpr std::size_t kHeaderBlockBytes = 32 << 10;
constexpr std::uint64_t kWarmedBytesMax = 4 << 20;

// Reads the headers of the batches in a slice, which must be asked for in ascending order.
class HeaderReader {
 public:
  HeaderReader(const io::FileSlice& slice, bool may_block) : slice_(slice), may_block_(may_block) {}

  // `at` counts from the start of the slice. EAGAIN means that the header is not in the page cache.
  io::IoResult<const std::byte*> read(std::uint64_t at) {
    const std::uint64_t step = at - std::exchange(previous_, at);
    if (at + record::kHeaderSize <= block_end_) return block_.data() + (at - block_start_);
    const bool is_dense = step > 0 && step < kSmallBatchBytes;
    // Blocks grow, because many requests want only a few batches.
    wanted_ = is_dense ? std::min<std::uint64_t>(std::max(2 * wanted_, 4 * step), block_.size())
                       : record::kHeaderSize;
    const base::MutableBytes out(block_.data(), std::min(wanted_, slice_.length - at));
    const auto got = may_block_ ? slice_.file->read_at(out, slice_.position + at)
                                : slice_.file->read_cached_at(out, slice_.position + at);
    if (!got) return std::unexpected(got.error());
    if (*got < record::kHeaderSize) {
      return io::io_failure(may_block_ ? EIO : EAGAIN, "the segment ends inside a batch");
    }
    block_start_ = at;
    block_end_ = at + *got;
    return block_.data();
  }

 private:
  const io::FileSlice& slice_;
  const bool may_block_;
  std::array<std::byte, kHeaderBlockBytes> block_;
  std::uint64_t block_start_ = 0;
  std::uint64_t block_end_ = 0;
  std::uint64_t previous_ = 0;
  std::uint64_t wanted_ = 0;
};

std::pair<base::ProducerId, base::Offset> abort_marker_of(const AbortedTxn& transaction) {
  return {transaction.producer_id, transaction.last_offset};
}

// `aborted` is sorted by abort_marker_of(). The result is empty for a damaged header.
std::optional<LogBatch> parse_log_batch(const std::byte* header,
                                        const std::vector<AbortedTxn>& aborted) {
  const base::Offset start(base::load_be<std::int64_t>(header + Layout::kBaseOffset));
  const std::int64_t size =
      std::int64_t{record::kLogOverhead} + base::load_be<std::int32_t>(header + Layout::kLength);
  const std::int64_t delta = base::load_be<std::int32_t>(header + Layout::kLastOffsetDelta);
  if (header[Layout::kMagic] != std::byte{record::kMagicV2} || start.value() < 0 || delta < 0 ||
      size < std::int64_t{record::kHeaderSize} || start.value() >= INT64_MAX - delta) {
    return std::nullopt;
  }
  const auto attributes = base::load_be<std::int16_t>(header + Layout::kAttributes);
  LogBatch batch{.span = {start, start + (delta + 1)},
                 .size = static_cast<std::uint64_t>(size),
                 .is_deliverable = (attributes & record::Attributes::kControl) == 0 &&
                                   base::load_be<std::int32_t>(header + Layout::kCount) > 0};
  if ((attributes & record::Attributes::kTransactional) == 0) return batch;
  const base::ProducerId producer(base::load_be<std::int64_t>(header + Layout::kProducerId));
  const auto next =
      std::ranges::lower_bound(aborted, std::pair(producer, start), {}, abort_marker_of);
  if (next != aborted.end() && next->producer_id == producer && next->first_offset <= start) {
    batch.is_deliverable = false;
  }
  return batch;
}

}  // namespace

LogSource::LogSource(std::shared_ptr<Partition> partition, tier::RemoteReader* remote,
                     io::Executor& home, std::function<void()> wake)
    : partition_(std::move(partition)),
      home_(home),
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

bool LogSource::may_have(base::Offset offset) const {
  return !is_warming_ && offset != downloading_ && offset < visible_end() &&
         empty_ != Span{offset, visible_end()};
}

std::expected<LogSource::Found, wire::Error> LogSource::find(Window& window,
                                                             const Allowance& allowance) {
  const base::Offset from = *window.next_offset();
  ReadRequest request{.from = from,
                      .bytes_max = static_cast<std::uint32_t>(
                          std::clamp(allowance.bytes, kLookBytesMin, kLookBytesMax)),
                      .at_least_one_batch = true,
                      .read_committed = read_committed_,
                      .leader_epoch = leader_epoch_};
  ReadAnswer answer;
  switch (reader_.read(*partition_, request, answer)) {
    case tier::TieredReader::Outcome::kAnswered:
      break;
    case tier::TieredReader::Outcome::kWaiting:
      await_download(from);
      return Found{};
    case tier::TieredReader::Outcome::kFailed:
      return std::unexpected(wire::Error{answer.error, reader_.failure()});
  }
  if (answer.error == ErrorCode::kOffsetOutOfRange && from < answer.log_start) {
    window.skip({{Span{from, answer.log_start}}});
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
  Selection selection(window, from, allowance);
  wire::Error error = scan(answer, selection);
  Found found{.records = selection.records(),
              .record_count = selection.record_count(),
              .batches = {.file = answer.slice->bytes.file,
                          .position = answer.slice->bytes.position + selection.position(),
                          .length = selection.size()},
              .is_isolated = selection.is_isolated(),
              .is_cut = selection.is_complete() || !answer.slice->ends_at_bound ||
                        answer.slice->end_bound < visible_end(),
              .has_moved = !selection.skipped().empty()};
  reader_.note_used(answer, found.batches.length);
  if (found.has_moved) window.skip(selection.skipped());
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

wire::Error LogSource::scan(ReadAnswer& answer, Selection& selection) {
  const io::FileSlice& slice = answer.slice->bytes;
  std::ranges::sort(answer.aborted, {}, abort_marker_of);
  HeaderReader headers(slice, reader_.may_block());
  base::Offset next = answer.slice->base_offset;
  for (std::uint64_t at = 0; at + record::kHeaderSize <= slice.length;) {
    const auto header = headers.read(at);
    if (!header && header.error().code != EAGAIN) return unreadable(next, header.error().what);
    if (!header) {
      warm({.file = slice.file, .position = slice.position + at, .length = slice.length - at});
      if (at > 0) reader_.note_warm();
      return {};
    }
    const auto batch = parse_log_batch(*header, answer.aborted);
    // Offsets are outside the checksum, and a wrong one would archive records unseen.
    if (!batch || batch->span.start < next || batch->span.end > answer.slice->end_bound) {
      return unreadable(next, "the header of a batch is damaged");
    }
    at += batch->size;
    next = batch->span.end;
    if (at > slice.length || !selection.add(*batch)) break;
  }
  reader_.note_warm();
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
