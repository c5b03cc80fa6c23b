// Interprets the controller's description of a cluster link: whether the link has caught up, what
// is wrong with it, and which command helps. These functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/meta/link.h"
#include "proto/link.pb.h"

namespace admin {

using LinkDescription = proto::DescribeLinksReply::Link;
using MirrorTopic = proto::DescribeLinksReply::Topic;
using MirrorPartition = proto::MirrorPartitionStatus;

enum class LinkState : std::uint8_t {
  kStarting,  // The source's topics have not been listed yet.
  kCatchingUp,
  kCaughtUp,
  kPaused,
  kProblem,
  kPromoted,  // All topics are writable. The source may be gone, which is no problem any more.
};

// The figures leave out promoted topics.
struct LinkSummary {
  LinkState state = LinkState::kStarting;
  std::int32_t promoted_count = 0;
  std::int32_t partitions_with_problems = 0;
  // The lag has no value if it is not known for any partition.
  std::optional<std::int64_t> lag_records;
  std::optional<std::int64_t> lag_ms;
  std::vector<std::string> errors;  // The coordinator or the brokers have reported them.

  bool is_caught_up() const {
    return state == LinkState::kCaughtUp || state == LinkState::kPromoted;
  }
  bool has_problem() const { return state == LinkState::kProblem; }
};
LinkSummary summarize(const LinkDescription& link);

// These return how long ago the last complete pass over the source began, if there was one.
std::optional<std::int64_t> topics_age_ms(const LinkDescription& link);
std::optional<std::int64_t> groups_age_ms(const LinkDescription& link);

meta::MirrorState state_of(const MirrorTopic& topic);
bool is_promoted(const MirrorTopic& topic);
// Returns whether any of the topic's partitions has a known lag.
bool has_known_lag(const MirrorTopic& topic);
bool is_caught_up(const MirrorTopic& topic);

bool is_reported(const MirrorPartition& partition);
std::optional<std::int64_t> lag_records(const MirrorPartition& partition);
// Returns how long ago the source last answered the partition's leader.
std::optional<std::int64_t> contact_age_ms(const MirrorPartition& partition);
// Returns whether the partition has a problem that remains until somebody acts.
bool has_lasting_problem(const MirrorPartition& partition);
bool needs_resync(const MirrorPartition& partition);

// Returns the `moldau` command that resolves the partition's problem, or an empty text.
std::string command_for(const std::string& link, const std::string& topic,
                        const MirrorPartition& partition);

// These words are fixed for programs.
std::string_view name_of(LinkState state);
std::string_view name_of(meta::MirrorState state);
std::string_view name_of(MirrorPartition::Problem problem);
std::string_view name_of(proto::LinkSyncStatus::Group::State state);

}  // namespace admin
