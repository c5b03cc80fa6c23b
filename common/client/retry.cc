#include "common/client/retry.h"

#include <algorithm>
#include <string>

#include "common/client/client.h"

namespace client {

io::Task<Try<void>> Retry::after(Error latest) {
  using std::chrono::milliseconds;
  if (!client_.retries() || latest.kind == Error::Kind::kCancelled)
    co_return std::unexpected(cancelled());
  const base::Instant now = client_.now();
  // The last attempt may have had too little time for an answer, and then says less than the one
  // before it.
  const bool was_cut_short = refusal_ && now >= deadline_ && latest.code == wire::ErrorCode::kNone;
  Error error = was_cut_short ? *refusal_ : latest;
  const bool is_refusal = error.code != wire::ErrorCode::kNone;
  refusal_ = is_refusal ? std::optional(error) : std::nullopt;
  closed_at_first_request_ =
      error.kind == Error::Kind::kMayNeedAuthentication ? closed_at_first_request_ + 1 : 0;
  if (!error.retriable || closed_at_first_request_ == kClosedAtFirstRequestMax)
    co_return std::unexpected(std::move(error));

  base::Duration left = deadline_ - now;
  // The pauses so far add up to less than twice the next one.
  if (!client_.has_ever_connected())
    left = std::min<base::Duration>(left, kBootstrapTimeout - 2 * pause_);
  if (left <= pause_) {
    if (client_.has_ever_connected() && is_refusal) {
      error.what +=
          "; gave up after " + std::to_string(client_.options().timeout.count() / 1000) + " s";
    }
    co_return std::unexpected(std::move(error));
  }
  if (notice_at_ && now >= *notice_at_) {
    notice_at_.reset();
    client_.notify(Notice::Kind::kRetrying, error.what);
  }
  // Half of the pause is random, so that many clients do not come back together.
  const std::int64_t half = pause_.count() / 2;
  pause_ = std::min(2 * pause_, kRetryPauseMax);
  co_return co_await client_.pause(milliseconds(client_.random().between(half, 2 * half + 1)));
}

}  // namespace client
