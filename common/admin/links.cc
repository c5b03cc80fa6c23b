#include "common/admin/links.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>

#include "common/admin/limits.h"

namespace admin {
namespace {

// All brokers usually fail in the same way, so equal errors are reported once.
std::vector<std::string> link_errors(const LinkDescription& link) {
  std::map<std::string, std::vector<std::int32_t>> brokers_by_error;
  for (const auto& each : link.errors()) brokers_by_error[each.error()].push_back(each.broker_id());
  std::vector<std::string> errors;
  const std::string& of_coordinator = link.sync().error();
  if (!of_coordinator.empty() && !brokers_by_error.contains(of_coordinator))
    errors.push_back(of_coordinator);
  for (const auto& [error, brokers] : brokers_by_error) {
    errors.push_back(fmt::format("{} {}: {}", brokers.size() == 1 ? "Broker" : "Brokers",
                                 fmt::join(brokers, ", "), error));
  }
  return errors;
}

LinkState link_state(const LinkDescription& link, const LinkSummary& summary) {
  const bool is_listed = topics_age_ms(link).has_value();
  const bool has_errors = !summary.errors.empty();
  // A link that is paused or has lost its source may never list the topics again.
  if (summary.promoted_count > 0 && summary.promoted_count == link.topics_size() &&
      (is_listed || has_errors || link.link().paused())) {
    return LinkState::kPromoted;
  }
  if (link.link().paused()) return LinkState::kPaused;
  if (has_errors || summary.partitions_with_problems > 0) return LinkState::kProblem;
  if (!is_listed) return LinkState::kStarting;
  if (link.sync().are_offsets_held_for_good() && link.sync().offsets_delay_ms() > 0)
    return LinkState::kCatchingUp;
  const bool has_groups = link.link().groups().empty() || groups_age_ms(link).has_value();
  return has_groups && std::ranges::all_of(link.topics(), is_caught_up) ? LinkState::kCaughtUp
                                                                        : LinkState::kCatchingUp;
}

// A later release may send a number that this one does not know.
template <std::size_t kCount>
std::string_view word_at(const std::array<const char*, kCount>& words, int number) {
  const auto index = static_cast<std::size_t>(number);
  return index < kCount ? words.at(index) : "unknown";
}

}  // namespace

LinkSummary summarize(const LinkDescription& link) {
  LinkSummary summary{.errors = link_errors(link)};
  for (const MirrorTopic& topic : link.topics()) {
    if (is_promoted(topic)) {
      ++summary.promoted_count;
      continue;
    }
    summary.partitions_with_problems += topic.partitions_with_problems();
    if (!has_known_lag(topic)) continue;
    summary.lag_records = summary.lag_records.value_or(0) + topic.lag_records();
    summary.lag_ms = std::max(summary.lag_ms.value_or(0), topic.lag_ms());
  }
  summary.state = link_state(link, summary);
  return summary;
}

std::optional<std::int64_t> topics_age_ms(const LinkDescription& link) {
  if (!link.has_sync() || link.sync().topics_age_ms() < 0) return std::nullopt;
  return link.sync().topics_age_ms();
}

std::optional<std::int64_t> groups_age_ms(const LinkDescription& link) {
  if (!link.has_sync() || link.sync().groups_age_ms() < 0) return std::nullopt;
  return link.sync().groups_age_ms();
}

meta::MirrorState state_of(const MirrorTopic& topic) {
  return static_cast<meta::MirrorState>(topic.mirror().state());
}

bool is_promoted(const MirrorTopic& topic) {
  return meta::Mirror{.state = state_of(topic)}.is_promoted();
}

bool has_known_lag(const MirrorTopic& topic) {
  return topic.partitions_unknown() < topic.partition_count();
}

bool is_caught_up(const MirrorTopic& topic) {
  if (is_promoted(topic)) return true;
  return state_of(topic) != meta::MirrorState::kResyncing && topic.partitions_unknown() == 0 &&
         topic.partitions_with_problems() == 0 && topic.lag_ms() <= kCaughtUpLagMaxMs;
}

bool is_reported(const MirrorPartition& partition) { return partition.report_age_ms() >= 0; }

std::optional<std::int64_t> lag_records(const MirrorPartition& partition) {
  if (!is_reported(partition) || partition.source_end_offset() < 0) return std::nullopt;
  return std::max<std::int64_t>(partition.source_end_offset() - partition.end_offset(), 0);
}

std::optional<std::int64_t> contact_age_ms(const MirrorPartition& partition) {
  if (!is_reported(partition) || partition.contact_age_ms() < 0) return std::nullopt;
  return partition.contact_age_ms() + partition.report_age_ms();
}

bool has_lasting_problem(const MirrorPartition& partition) {
  return partition.problem() != MirrorPartition::NONE &&
         partition.problem() != MirrorPartition::UNAVAILABLE;
}

bool needs_resync(const MirrorPartition& partition) {
  return partition.problem() == MirrorPartition::TRUNCATED ||
         partition.problem() == MirrorPartition::GAP ||
         partition.problem() == MirrorPartition::MISSED_TOMBSTONES;
}

std::string command_for(const std::string& link, const std::string& topic,
                        const MirrorPartition& partition) {
  const MirrorPartition::Problem problem = partition.problem();
  // A resync would also continue after missed tombstones, but only a new copy is exact.
  if (needs_resync(partition)) return fmt::format("moldau link resync {} --topics {}", link, topic);
  // The mirror may have the only copy of the records, so the command keeps them.
  if (problem == MirrorPartition::DELETED || problem == MirrorPartition::RECREATED)
    return fmt::format("moldau link failover {} --topics {}", link, topic);
  if (problem == MirrorPartition::DENIED)
    return fmt::format("moldau link update {} --dry-run", link);
  return problem == MirrorPartition::STORAGE ? "moldau cluster health" : "";
}

std::string_view name_of(LinkState state) {
  return word_at(
      std::array{"starting", "catching-up", "caught-up", "paused", "problem", "promoted"},
      static_cast<int>(state));
}

std::string_view name_of(meta::MirrorState state) {
  return word_at(std::array{"mirroring", "resyncing", "promoting", "promoted", "failed-over"},
                 static_cast<int>(state));
}

std::string_view name_of(MirrorPartition::Problem problem) {
  return word_at(std::array{"none", "unavailable", "denied", "deleted", "recreated", "truncated",
                            "gap", "missed-tombstones", "invalid-batch", "storage"},
                 problem);
}

std::string_view name_of(proto::LinkSyncStatus::Group::State state) {
  return word_at(std::array{"in-sync", "behind", "moved"}, state);
}

}  // namespace admin
