// Says what a link would copy from a source, and which permissions it lacks there. It is pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/core/followed_acls.h"
#include "broker/link/core/followed_topics.h"

namespace broker {

// What a preview has read from the source.
struct PreviewFacts {
  struct Topic {
    ListedTopic listed;
    TopicPlan plan;
    std::optional<auth::Operations> allowed;  // A source need not tell what the user may do.
    std::optional<SourceConfigs> configs;
    bool are_configs_denied = false;
    std::int64_t records = 0;
    std::int64_t discarded_records = 0;
    std::optional<std::int64_t> bytes;
    bool has_remote_bytes = false;  // `bytes` includes what only the source's bucket has.

    bool is_tiered_there() const { return configs && is_tiered_at_source(*configs); }
    bool is_tiered_here(const meta::Link& link, const meta::Image& image) const;
  };
  bool is_before_kafka_2_8 = false;
  std::vector<Topic> topics;        // These are the ones whose plan is not kIgnore.
  std::vector<std::string> groups;  // These are all that the source lists.
  // The user may not describe these. They are listed names, or the probe_name() of a pattern.
  std::set<std::string> denied_topics;
  std::set<std::string> denied_groups;
  std::optional<SourceAcls> acls;  // They are absent if they could not be read.
  bool are_acls_denied = false;
  bool are_acls_unreadable = false;  // The source has answered with another error, or not at all.
  bool are_mirrors_denied = false;
  std::vector<std::string> warnings;  // They are sentences.
};

// A source hides what the user may not describe, but refuses a question about such a name whether
// it exists or not. This returns a name that the pattern matches, in order to ask that question.
std::string probe_name(const std::string& pattern);

// These are the fields of PreviewLinkReply in proto/link_check.proto.
struct LinkPreview {
  struct Permission {
    auth::Operation operation = auth::Operation::kUnknown;
    auth::Resource resource = auth::Resource::kUnknown;
    std::string name;
    std::string needed_for;
  };
  std::vector<std::string> groups;
  std::size_t acl_count = 0;
  std::vector<std::string> acls;  // The list is bounded.
  std::string held_because;  // If it is not empty, the link would create and take over no topic.
  std::vector<Permission> missing_permissions;
  std::vector<std::string> warnings;
};
// `defaults` are this cluster's topic_defaults().
LinkPreview preview_of(const meta::Link& link, const meta::Image& image,
                       const config::SecurityConfig& security, const meta::Configs& defaults,
                       const PreviewFacts& facts);

// Returns whether matching these patterns takes a bounded time. No controller has checked them.
bool are_check_patterns(const std::vector<std::string>& patterns);

}  // namespace broker
