#include "broker/share/backlog_age.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "broker/share/slice_reader.h"

namespace broker::share {
namespace {

// One update passes so many bytes of markers and aborted batches.
constexpr std::uint32_t kAgeSearchBytes = 1 << 20;

}  // namespace

void BacklogAge::update(const Window& window, const LogSource& log) {
  if (const base::Offset oldest = window.oldest_offset();
      std::exchange(oldest_, oldest) != oldest) {
    next_ = oldest;
    is_found_ = false;
  }
  if (is_found_) return;
  next_ = std::max(next_, log.bounds().start);
  if (next_ < log.visible_end()) {
    ReadRequest request{.from = next_,
                        .bytes_max = kAgeSearchBytes,
                        .at_least_one_batch = true,
                        .read_committed = window.config().read_committed,
                        .leader_epoch = log.leader_epoch()};
    ReadAnswer answer;
    if (reader_.read(*log.partition(), request, answer) == tier::TieredReader::Outcome::kAnswered &&
        answer.error == wire::ErrorCode::kNone) {
      if (answer.cold) {
        reader_.warm_up({*answer.cold}, [] {});
      } else if (answer.slice) {
        search(answer);
      } else {
        next_ = log.visible_end();  // Compaction has removed the rest.
      }
    }
  }
  has_backlog_ = is_found_ || next_ < log.visible_end();
  if (!has_backlog_) written_ms_.reset();
}

void BacklogAge::search(const ReadAnswer& answer) {
  SliceReader batches(answer, reader_.may_block());
  while (!is_found_) {
    const auto next = batches.next();
    if (!next && next.error().code == EAGAIN) return reader_.warm_up({batches.rest()}, [] {});
    if (!next || !*next) break;
    const BatchHeader& header = **next;
    is_found_ = header.batch.is_deliverable;
    if (is_found_) written_ms_ = header.max_timestamp;
    next_ = header.batch.span.end;
  }
  reader_.note_warm();
}

std::optional<std::int64_t> BacklogAge::age_ms(base::WallMs now_ms) const {
  if (!written_ms_ || *written_ms_ < 0) return std::nullopt;
  return std::max<std::int64_t>(now_ms - *written_ms_, 0);
}

}  // namespace broker::share
