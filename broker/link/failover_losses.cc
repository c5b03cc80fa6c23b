#include "broker/link/failover_losses.h"

#include <string>

#include "broker/link/core/followed_topics.h"

namespace broker {

// The offset keeps the loss of an earlier failover from covering this one.
std::optional<meta::Loss> loss_by_early_failover(const meta::Link& link) {
  if (link.early_failover_at == 0) return std::nullopt;
  return meta::Loss{
      .kind = meta::LossKind::kApplication,
      .message = "The link " + link.name + " was failed over, at metadata offset " +
                 std::to_string(link.early_failover_at) +
                 ", while its groups may have been ahead of their results: a new or resynced "
                 "mirror had not caught up, the source had deleted records whose results were not "
                 "copied yet, or a group had no offset here. Before the groups start, check where "
                 "their outputs end, and move them back with `moldau group seek`."};
}

// The offsets from which the groups would miss nothing are those of the source's own failover,
// which neither cluster has kept.
std::optional<meta::Loss> loss_by_unfinished_reversal(const meta::Link& link,
                                                      const meta::Image& image) {
  if (!link.reverse) return std::nullopt;
  for (const auto& [name, topic] : image.topics()) {
    if (!is_topic_of(link, topic.get()) || topic->mirror->state != meta::MirrorState::kFailedOver)
      continue;
    // The epoch keeps the loss of an earlier failover from covering this one.
    return meta::Loss{
        .kind = meta::LossKind::kApplication,
        .message = "The link " + link.name + " was failed over, at leader epoch " +
                   std::to_string(topic->mirror->promoted_epoch.value()) +
                   ", before its reversal had caught up. Groups may skip records whose results "
                   "were discarded. Before they start, move them back with `moldau group seek` to "
                   "a time before the previous failover."};
  }
  return std::nullopt;
}

}  // namespace broker
