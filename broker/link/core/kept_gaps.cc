#include "broker/link/core/kept_gaps.h"

#include <algorithm>
#include <string_view>

namespace broker {

std::vector<meta::Loss> losses_for_kept_gaps(const std::vector<meta::Loss>& losses,
                                             base::Offset start, base::Offset end,
                                             const std::string& link,
                                             base::LeaderEpoch promoted_epoch) {
  using enum meta::LossKind;
  constexpr std::string_view kOpening = "These records were given up here, and the reverse link ";
  std::vector<meta::Loss> again;
  for (const meta::Loss& loss : losses) {
    const bool is_gap = (loss.kind == kGap && loss.is_acknowledged) || loss.kind == kDropped ||
                        loss.kind == kSkipped;
    if (!is_gap || loss.end <= start || loss.start >= end || loss.message.starts_with(kOpening))
      continue;
    // A new loss of the kind kGap would make consumers wait.
    again.push_back({.kind = loss.kind == kGap ? kSkipped : loss.kind,
                     .topic = loss.topic,
                     .topic_id = loss.topic_id,
                     .partition = loss.partition,
                     .start = loss.start,
                     .end = std::min(loss.end, end),
                     .message = std::string(kOpening) + link + " (after leader epoch " +
                                std::to_string(promoted_epoch.value()) +
                                ") does not copy them back. Its source may still have them. Read "
                                "them there before you acknowledge this or delete its topic. Read "
                                "the transactions that ended among them from their start, because "
                                "they may count as aborted here."});
  }
  return again;
}

}  // namespace broker
