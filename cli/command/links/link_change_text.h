// Tells people what creating, reversing, failing over or resyncing a link will do. Names and
// messages from the source are escaped. These functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/links/link_text.h"
#include "proto/link_check.pb.h"

namespace cli {

using MirrorTopics = std::vector<const admin::MirrorTopic*>;

// Says what a link mirrors, skips, discards and lacks. With `wide`, it lists each topic.
std::string link_preview_text(const proto::PreviewLinkReply& preview, const proto::LinkRecord& link,
                              const LinkTextStyle& style);
// Lists the topics that a reverse link takes over, or returns an empty text.
std::string reversed_topics_text(const proto::PreviewLinkReply& preview, bool color);
// Says what may be missing if `topics`, which have all their partitions, fail over now.
std::string failover_text(const admin::LinkDescription& link, const MirrorTopics& topics,
                          bool color);
// Says what a resync of `topics` gives up.
std::string resync_text(const MirrorTopics& topics);
// Lists the topics that are not done, with one paragraph for each reason.
std::string unfinished_text(const proto::AlterMirrorsReply& reply);

std::int64_t open_transactions_of(const MirrorTopics& topics);
// It begins with a space, or is empty if no transaction is open.
std::string aborts_sentence(const MirrorTopics& topics);
// Returns the groups whose members read one of the topics at the source.
std::vector<std::string> groups_active_at_source(const admin::LinkDescription& link,
                                                 const MirrorTopics& topics);

// Returns the groups that have members or offsets of their own here.
std::vector<std::string> moved_groups(const admin::LinkDescription& link);

// Says why groups may skip records after a failover, if they may.
std::optional<std::string> failover_warning(const proto::LinkRecord& link);
inline constexpr const char* kGroupsAheadWarning =
    "Groups may be ahead of the results that are copied, so a failover now can skip their inputs. "
    "That lasts until every group has its offsets here, and each topic of the link has all that "
    "the source has, or is excluded.";

}  // namespace cli
