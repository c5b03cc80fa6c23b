// Decides which topics and topic configs of a link's source this cluster follows. It is pure. The
// link's coordinator acts on these decisions, and previews and verification explain them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/uuid.h"
#include "common/config/broker_config.h"
#include "common/meta/image.h"
#include "common/wire/error_code.h"

namespace broker {

// A topic as a Metadata response describes it.
struct ListedTopic {
  struct Partition {
    std::int32_t leader = -1;
    std::int32_t leader_epoch = -1;
  };
  std::string name;
  base::Uuid id;  // It is zero if the cluster has no topic IDs.
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::int32_t replication_factor = 0;
  std::vector<Partition> partitions;  // The index is the partition's number.
};

// A topic of a Moldau source that is or was a mirror there.
struct SourceMirror {
  meta::Mirror mirror;
  std::string source_cluster_id;  // It is empty if the source has deleted that link.
};
using SourceMirrors = std::map<std::string, SourceMirror, std::less<>>;

// Something that matches the link's patterns and is not copied.
struct SkippedItem {
  std::string kind;  // It is "topic", "promoted-topic", "config", "group", "group-config" or "acl".
  std::string name;
  std::string reason;  // It is a sentence.
  friend bool operator==(const SkippedItem&, const SkippedItem&) = default;
};

struct TopicPlan {
  enum class Action : std::uint8_t {
    kIgnore,    // The link does not want the topic, or has promoted it.
    kSkip,      // The link wants the topic and cannot have it.
    kCreate,    // The topic becomes a new mirror.
    kFollow,    // The topic is a mirror of this link already.
    kTakeOver,  // The topic exists here, and a reverse link makes it a mirror.
  };
  Action action = Action::kIgnore;
  // This is a sentence if the action is kSkip. With kIgnore, it is one if the source may have a new
  // topic under the name of a promoted one, and the link cannot tell.
  std::string reason;
};

// The link need not be in the image. A mirror is followed even if the patterns no longer match it.
TopicPlan plan_topic(const meta::Link& link, const meta::Image& image, const ListedTopic& source,
                     const SourceMirrors& source_mirrors);

// Returns whether the topic is a mirror of this link, or was one until its promotion.
bool is_topic_of(const meta::Link& link, const meta::Topic* topic);
// Returns whether the link has promoted topics, and has no mirror left.
bool is_promoted_link(const meta::Link& link, const meta::Image& image);
// Returns whether the link has promoted a topic of this name, which was then deleted here.
bool is_retired(const meta::Link& link, const meta::Image& image, std::string_view topic);
// Returns false if the source's topic was deleted and created again. Without IDs, nobody can tell.
bool is_same_topic(const meta::Mirror& mirror, base::Uuid source_topic_id);

// Returns why the link must not use the cluster with this ID, or nothing.
std::optional<std::string> why_wrong_source(const meta::Link& link, std::string_view source_id,
                                            std::string_view own_id);

// The value of a topic config that is in force at the source.
struct SourceConfig {
  std::string value;
  bool is_override = false;  // It was set on the topic itself.
};
using SourceConfigs = std::map<std::string, SourceConfig, std::less<>>;

bool is_compacted_at_source(const SourceConfigs& source);
bool is_tiered_at_source(const SourceConfigs& source);
// Returns whether the link turns tiering on for this mirror. `here` is null for a new one.
bool starts_tiering(const meta::Link& link, const meta::Topic* here, const SourceConfigs& source);

// Returns the values that a topic without overrides has in this cluster.
meta::Configs topic_defaults(const config::BrokerConfig& config, const meta::Image& image);
// The dynamic values of single brokers are left out, so that every coordinator decides alike.
config::BrokerLayers cluster_layers(const config::BrokerConfig& config, const meta::Image& image);

struct FollowedConfigs {
  meta::Configs configs;  // The mirror should have these overrides, besides this cluster's own.
  std::vector<SkippedItem> skipped;
};
// Takes the source's overrides, and those of its defaults that decide what happens to records and
// differ from `defaults`. It leaves out what this cluster would refuse.
FollowedConfigs followed_configs(std::string_view topic, const SourceConfigs& source,
                                 const meta::Configs& defaults);
// Returns the overrides without the keys that describe this cluster's replication and disks, which
// a link never changes. The result is comparable with FollowedConfigs::configs.
meta::Configs without_own_configs(meta::Configs overrides);

}  // namespace broker
