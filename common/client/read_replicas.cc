#include "common/client/read_replicas.h"

#include <algorithm>

#include "common/client/limits.h"

namespace client {
namespace {

bool has_any_records(const wire::FetchResponse& response) {
  return std::ranges::any_of(response.responses, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions,
                               [](const auto& each) { return !each.records.bytes.empty(); });
  });
}

bool is_usable(const ReadReplicas::Ask& ask, const wire::FetchResponse::PartitionData& answer,
               const wire::FetchResponse& response) {
  if (answer.error_code != wire::ErrorCode::kNone || answer.diverging_epoch.end_offset >= 0 ||
      answer.preferred_read_replica >= 0 || ask.offset < answer.log_start_offset)
    return false;
  // The records of another partition may have filled the response, or ended its long poll early.
  return !ask.expects_records || !answer.records.bytes.empty() || has_any_records(response);
}

}  // namespace

std::int32_t ReadReplicas::source_of(const std::string& topic, std::int32_t partition,
                                     std::int32_t leader, base::Instant now) const {
  if (choices_.empty()) return leader;
  const auto found = choices_.find({topic, partition});
  if (found == choices_.end()) return leader;
  const Choice& choice = found->second;
  const bool holds = choice.leader == leader && now < choice.chosen_at + kFollowerAgeMax &&
                     now < choice.read_at + kFollowerIdleMax;
  return holds ? choice.follower : leader;
}

bool ReadReplicas::sends_rack_to(std::int32_t broker, base::Instant now) const {
  const auto found = withheld_until_.find(broker);
  return found == withheld_until_.end() || now >= found->second;
}

bool ReadReplicas::accept(const Ask& ask, const wire::FetchResponse::PartitionData& answer,
                          const wire::FetchResponse& response, base::Instant now) {
  if (ask.broker == ask.leader) {
    const std::int32_t follower = answer.preferred_read_replica;
    if (!ask.has_rack || answer.error_code != wire::ErrorCode::kNone || follower < 0 ||
        follower == ask.leader)
      return true;
    if (choices_.size() >= kFollowedPartitionsMax) choices_.clear();
    // Another request may have found the follower unusable since this one was sent.
    if (sends_rack_to(ask.leader, now))
      choices_[{ask.topic, ask.partition}] = {ask.leader, follower, now, now};
    return false;
  }
  if (!is_usable(ask, answer, response)) {
    choices_.erase({ask.topic, ask.partition});
    stay_with(ask.leader, now + kLaggingFollowerPause);
    return false;
  }
  const auto found = choices_.find({ask.topic, ask.partition});
  if (found != choices_.end() && !answer.records.bytes.empty()) found->second.read_at = now;
  return true;
}

bool ReadReplicas::leave(std::int32_t follower, base::Instant now) {
  for (const auto& [where, choice] : choices_) {
    if (choice.follower == follower) stay_with(choice.leader, now + kFailedFollowerPause);
  }
  return std::erase_if(choices_,
                       [&](const auto& each) { return each.second.follower == follower; }) > 0;
}

void ReadReplicas::stay_with(std::int32_t leader, base::Instant until) {
  base::Instant& known = withheld_until_.try_emplace(leader, until).first->second;
  known = std::max(known, until);
}

}  // namespace client
