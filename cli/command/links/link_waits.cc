#include "cli/command/links/link_waits.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "cli/command/links/link_layout.h"
#include "common/meta/link.h"
#include "common/meta/link_pattern.h"

namespace cli {
namespace {

using Verdict = WaitStep::Verdict;

// An answer of the source may have been on its way for this long before a leader saw it.
constexpr std::int64_t kAnswerDelayMaxMs = 250;

std::string as_clause(std::string_view sentence) {
  if (sentence.ends_with('.')) sentence.remove_suffix(1);
  return std::string(sentence);
}

std::optional<std::string> first_lasting_problem(const admin::LinkDescription& link) {
  for (const admin::MirrorTopic& topic : link.topics()) {
    const auto found = std::ranges::find_if(topic.partitions(), admin::has_lasting_problem);
    if (admin::is_promoted(topic) || found == topic.partitions().end()) continue;
    return fmt::format("partition {}-{} has the problem \"{}\"", topic.name(), found->partition(),
                       admin::name_of(found->problem()));
  }
  return std::nullopt;
}

std::optional<std::string> first_error(const admin::LinkDescription& link,
                                       const admin::LinkSummary& summary) {
  if (!summary.errors.empty()) return as_clause(summary.errors.front());
  for (const admin::MirrorTopic& topic : link.topics()) {
    if (admin::is_promoted(topic)) continue;
    for (const admin::MirrorPartition& each : topic.partitions()) {
      if (each.problem() != admin::MirrorPartition::UNAVAILABLE) continue;
      return fmt::format("partition {}-{} is unavailable at the source", topic.name(),
                         each.partition());
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> refuse_omitted_resyncs(
    const std::vector<const admin::MirrorTopic*>& topics, const admin::LinkDescription& afterwards,
    proto::AlterMirrorsReply& reply) {
  std::set<std::pair<std::string_view, std::int32_t>> attempts;
  for (const admin::MirrorTopic& topic : afterwards.topics())
    attempts.emplace(topic.name(), topic.mirror().attempt());
  std::set<std::string_view> omitted;
  for (const admin::MirrorTopic* topic : topics) {
    if (meta::mirror_of(topic->mirror()).state != meta::MirrorState::kResyncing &&
        attempts.contains({topic->name(), topic->mirror().attempt()}))
      omitted.insert(topic->name());
  }
  if (omitted.empty()) return std::nullopt;
  for (auto& topic : *reply.mutable_topics()) {
    if (!omitted.contains(topic.name())) continue;
    topic.set_outcome(proto::AlterMirrorsReply::REFUSED);
    topic.set_reason("Its leaders no longer report the problem.");
  }
  return fmt::format(
      "no resync of topic {} has begun, because its leaders no longer report the problem{}",
      *omitted.begin(),
      afterwards.link().paused() ? "; they look again once the link is resumed" : "");
}

bool is_listed_since(const admin::LinkDescription& link, std::int64_t waited_ms) {
  const auto age_ms = admin::topics_age_ms(link);
  return age_ms && *age_ms <= waited_ms;
}

bool lacks_promoted_offsets(const admin::LinkDescription& link) {
  return link.link().first_offsets_since() != 0 && !link.link().groups().empty() &&
         std::ranges::any_of(link.topics(), [](const admin::MirrorTopic& topic) {
           return meta::MirrorState(topic.mirror().state()) == meta::MirrorState::kPromoted;
         });
}

std::vector<std::string> skipped_topics(const admin::LinkDescription& link,
                                        const std::vector<std::string>& patterns) {
  std::vector<std::string> names;
  for (const auto& each : link.sync().skipped()) {
    if (each.kind() != "topic") continue;
    if (patterns.empty() || each.name() == "..." || meta::matches_any(patterns, each.name()))
      names.push_back(each.name());
  }
  return names;
}

std::vector<std::string> skipped_names(const admin::LinkDescription& link, const char* kind) {
  std::vector<std::string> names;
  for (const auto& each : link.sync().skipped()) {
    if (each.kind() == kind && std::ranges::count(names, each.name()) == 0)
      names.push_back(each.name());
  }
  return names;
}

std::string exclusion_option(const proto::LinkRecord& link) {
  std::string kept;
  for (const std::string& pattern : link.excluded_topics()) kept += pattern + ",";
  return "--exclude-topics " + (kept.empty() ? "PATTERNS" : "'" + kept + "PATTERNS'");
}

WaitStep CatchUpWait::next(const admin::LinkDescription& link, std::int64_t waited_ms) {
  const admin::LinkSummary summary = admin::summarize(link);
  const bool is_cut_off = !summary.errors.empty() || link.link().paused();
  if (summary.state == admin::LinkState::kPromoted && is_cut_off && !lacks_promoted_offsets(link))
    return {Verdict::kDone};
  if (link.link().paused()) return {Verdict::kGiveUp, "the link is paused"};
  if (const auto problem = first_lasting_problem(link)) {
    if (!problem_since_ms_) problem_since_ms_ = waited_ms;
    const bool has_lasted = waited_ms - *problem_since_ms_ >= kRefusalGracePeriodMs;
    return {has_lasted ? Verdict::kGiveUp : Verdict::kWait, *problem};
  }
  problem_since_ms_.reset();
  if (const auto error = first_error(link, summary)) {
    if (!error_since_ms_) error_since_ms_ = waited_ms;
    const bool has_lasted = waited_ms - *error_since_ms_ >= kLinkErrorTimeoutMs;
    return {has_lasted ? Verdict::kGiveUp : Verdict::kWait, *error};
  }
  error_since_ms_.reset();
  int behind = 0;
  for (const admin::MirrorTopic& topic : link.topics())
    behind += has_records(topic, waited_ms) ? 0 : 1;
  if (behind > 0) {
    records_since_ms_.reset();
    return {Verdict::kWait,
            fmt::format("{} of {} topics have caught up, and the known lag is {} records",
                        link.topics_size() - behind, link.topics_size(),
                        summary.lag_records.value_or(0))};
  }
  if (link.topics().empty()) records_since_ms_.reset();
  if (!records_since_ms_) records_since_ms_ = link.topics().empty() ? 0 : waited_ms;
  if (!is_listed_since(link, waited_ms))
    return {Verdict::kWait, "the source's topics are being listed"};
  WaitStep step = wait_for_groups(link, waited_ms);
  const std::vector<std::string> skipped = skipped_topics(link);
  if (step.verdict != Verdict::kDone || skipped.empty()) return step;
  return {Verdict::kGiveUp,
          fmt::format("it skips the topics {}, and all else has caught up. Remove the cause, or "
                      "leave them out with `moldau link update {} {}`",
                      first_names(skipped), link.link().name(), exclusion_option(link.link()))};
}

bool CatchUpWait::has_records(const admin::MirrorTopic& topic, std::int64_t waited_ms) {
  if (admin::is_promoted(topic)) return true;
  bool has_all = admin::is_caught_up(topic);
  for (const admin::MirrorPartition& partition : topic.partitions()) {
    const auto age_ms = admin::contact_age_ms(partition);
    const std::int64_t source_end = partition.source_end_offset();
    if (!age_ms || *age_ms + kAnswerDelayMaxMs > waited_ms || source_end < 0) {
      has_all = false;
      continue;
    }
    const auto target = targets_.try_emplace({topic.name(), partition.partition()}, source_end);
    if (partition.end_offset() < std::min(target.first->second, source_end)) has_all = false;
  }
  return has_all;
}

// Offsets are clamped to the mirror's end, so only a pass after the records have arrived counts.
// A group that is consuming at the source is always behind.
WaitStep CatchUpWait::wait_for_groups(const admin::LinkDescription& link, std::int64_t waited_ms) {
  if (link.link().groups().empty()) return {Verdict::kDone};
  const std::int64_t since_records_ms = waited_ms - records_since_ms_.value_or(0);
  const auto age_ms = admin::groups_age_ms(link);
  if (!age_ms || *age_ms > since_records_ms)
    return {Verdict::kWait, "the groups' offsets are being copied"};
  if (const auto& sync = link.sync(); sync.offsets_delay_ms() > 0) {
    if (sync.are_offsets_held_for_good())
      return {Verdict::kGiveUp, as_clause(sync.offsets_held_by())};
    if (sync.may_be_delayed_longer() || *age_ms + sync.offsets_delay_ms() > waited_ms)
      return {Verdict::kWait, as_clause(sync.offsets_held_by())};
  }
  if (lacks_promoted_offsets(link)) return {Verdict::kWait, "some groups have no offsets here yet"};
  for (const auto& group : link.sync().groups()) {
    if (group.state() == proto::LinkSyncStatus::Group::BEHIND && group.source_members() == 0 &&
        since_records_ms < kIdleGroupTimeoutMs) {
      return {Verdict::kWait, fmt::format("group {} is behind", group.name())};
    }
  }
  return {Verdict::kDone};
}

WaitStep MirrorStepWait::next(const proto::AlterMirrorsReply& reply, std::int64_t waited_ms) {
  using Reply = proto::AlterMirrorsReply;
  const Reply::Topic* obstacle = nullptr;
  int left = 0;
  for (const Reply::Topic& topic : reply.topics()) {
    if (topic.outcome() == Reply::REFUSED) {
      done_.erase(topic.name());
      const auto since = refused_since_ms_.try_emplace(topic.name(), waited_ms).first;
      if (waited_ms - since->second >= kRefusalGracePeriodMs) {
        return {Verdict::kGiveUp,
                fmt::format("topic {}: {}", topic.name(), as_clause(topic.reason()))};
      }
    } else {
      refused_since_ms_.erase(topic.name());
    }
    if (topic.outcome() == Reply::DONE) done_.insert(topic.name());
    if (done_.contains(topic.name())) continue;
    ++left;
    if (obstacle == nullptr ||
        (obstacle->outcome() != Reply::REFUSED && topic.outcome() == Reply::REFUSED)) {
      obstacle = &topic;
    }
  }
  if (obstacle == nullptr) return {Verdict::kDone};
  return {Verdict::kWait,
          fmt::format("topic {}{}: {}", obstacle->name(),
                      left > 1 ? fmt::format(" and {} more", left - 1) : std::string(),
                      as_clause(obstacle->reason()))};
}

}  // namespace cli
