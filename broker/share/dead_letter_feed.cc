#include "broker/share/dead_letter_feed.h"

#include <algorithm>
#include <utility>

#include "broker/partition/partition.h"

namespace broker::share {

void DeadLetterFeed::run(Window& window, const std::string& group,
                         const std::shared_ptr<Partition>& source) {
  if (result_) finish(window, group, *source);
  if (!ordered_.empty() || (retry_at_ != base::Instant::max() && home_.now() < retry_at_)) return;
  retry_at_ = base::Instant::max();
  if (window.ranges().totals().archiving == 0) return error_.clear();
  DeadLetterOrder order{.group = group, .source = source};
  for (const Range& range : window.due_dead_letters()) {
    ordered_.push_back(range.span);
    order.ranges.push_back(
        {.first = range.span.start,
         .last = range.span.end - 1,
         .delivery_count = range.delivery_count,
         .cause = range.is_rejected ? DeadLetterCause::kRejected : DeadLetterCause::kDeliveryLimit,
         .reason = range.reason ? *range.reason : std::string()});
  }
  if (ordered_.empty()) return;
  node_.dead_letters->write(home_, std::move(order), scope_.guard([this](DeadLetterResult result) {
    result_ = std::move(result);
    wake_();
  }));
}

void DeadLetterFeed::finish(Window& window, const std::string& group, const Partition& source) {
  const DeadLetterResult result = *std::exchange(result_, std::nullopt);
  for (const Span& span : std::exchange(ordered_, {})) {
    if (span.start >= result.end) break;
    window.archive_dead_letters({span.start, std::min(span.end, result.end)});
  }
  if (result.error.code == wire::ErrorCode::kNone) {
    backoff_.reset();
    return error_.clear();
  }
  stats_.dead_letter_failures.add();
  retry_at_ = home_.now() + backoff_.next();
  if (std::exchange(error_, std::string(result.error.text())) == result.error.text()) return;
  node_.diag.warn("share", "records wait because their dead-letter topic cannot be written",
                  {{"group", group},
                   {"topic", source.topic()},
                   {"partition", std::to_string(source.index())},
                   {"why", error_}});
}

}  // namespace broker::share
