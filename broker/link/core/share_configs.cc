#include "broker/link/core/share_configs.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "broker/link/core/followed_topics.h"
#include "common/base/crc32c.h"
#include "common/base/level.h"
#include "common/base/text.h"
#include "common/config/share_group_config.h"
#include "common/meta/link_pattern.h"
#include "common/meta/topic_origins.h"

namespace broker {
namespace {

// The checksum of the source's cluster ID keeps two links from undoing each other's changes.
constexpr const char* kSourceChecksumName = "source";
// This entry says where the dead letters were configured. It has the checksum of their topic and
// user, a slash, and the origin. It stays until a link changes them, also under another source.
constexpr const char* kOriginEntryName = "link";
// No topic has this origin. The source had itself copied the dead letters from a third cluster, and
// does not tell which of its topics came from there.
constexpr std::string_view kIndirectOrigin = "indirect";
// This entry is stored among the checksums once the group has moved to this cluster.
constexpr const char* kMovedFlagName = "moved";

bool is_principal_key(std::string_view key) {
  return key == config::kDeadLetterPrincipalKey || key == config::kCopyPrincipalKey;
}

bool is_dead_letter_key(std::string_view key) {
  return is_principal_key(key) || key == config::kDeadLetterTopicKey ||
         key == config::kDeadLetterCopyKey;
}

// A super user's name means the same as none, and brokers with an authorizer add it by themselves.
std::string effective_config(const meta::Configs& configs, std::string_view key) {
  const auto found = configs.find(key);
  if (found == configs.end()) return "";
  const std::string_view value = base::trim(found->second);
  return is_principal_key(key) && value == config::kUnrestrictedPrincipal ? "" : std::string(value);
}

bool enables_copies(const meta::Configs& configs) {
  return base::to_lower(effective_config(configs, config::kDeadLetterCopyKey)) == "true";
}

// Returns an empty text if none of the configs is set.
std::string joined_configs(const meta::Configs& configs, const std::vector<std::string>& keys) {
  std::string all;
  for (const std::string& key : keys) all += effective_config(configs, key) + "\n";
  return all.size() == keys.size() ? "" : all;
}

std::string config_checksum(std::string_view text) {
  return text.empty() ? "" : std::to_string(base::crc32c(base::as_bytes(text)));
}

meta::Configs stored_config_checksums(const meta::Configs& here) {
  const std::string text = effective_config(here, config::kCopiedConfigsKey);
  meta::Configs checksums;
  for (const std::string_view entry : base::split(text, ' ')) {
    if (const std::size_t at = entry.rfind(':'); at != std::string_view::npos)
      checksums.emplace(entry.substr(0, at), entry.substr(at + 1));
  }
  return checksums;
}

std::set<std::string> config_keys_of(const meta::Configs& a, const meta::Configs& b) {
  std::set<std::string> keys;
  for (const auto& [key, value] : a) keys.insert(key);
  for (const auto& [key, value] : b) keys.insert(key);
  keys.erase(config::kCopiedConfigsKey);
  keys.erase(kSourceChecksumName);
  keys.erase(kOriginEntryName);
  keys.erase(kMovedFlagName);
  return keys;
}

bool are_copied_from(const std::string& cluster_id, const meta::Configs& configs) {
  return !cluster_id.empty() &&
         effective_config(stored_config_checksums(configs), kSourceChecksumName) ==
             config_checksum(cluster_id);
}

std::string origin_entry_prefix(const meta::Configs& configs) {
  return config_checksum(joined_configs(
             configs, {config::kDeadLetterTopicKey, config::kDeadLetterPrincipalKey})) +
         "/";
}

// Returns an empty text unless the dead-letter topic and its user are still as a link has set them.
std::string dead_letter_origin(const meta::Configs& configs) {
  const std::string entry = effective_config(stored_config_checksums(configs), kOriginEntryName);
  // Earlier builds of feature version 11 stored no origin.
  if (!entry.empty() && !entry.contains('/')) return std::string(kIndirectOrigin);
  const std::string prefix = origin_entry_prefix(configs);
  return entry.starts_with(prefix) ? entry.substr(prefix.size()) : "";
}

std::string origin_of_copies(const meta::Link& link, const meta::Image& image,
                             const meta::Configs& source) {
  const std::string theirs = dead_letter_origin(source);
  const std::string self = std::to_string(meta::origin_of_cluster(image.cluster_id().to_string()));
  if (!theirs.empty() && theirs != self) return std::string(kIndirectOrigin);
  return std::to_string(meta::origin_of_cluster(link.source_cluster_id));
}

}  // namespace

bool has_copied_configs(const meta::Link& link, const meta::Configs& here) {
  return are_copied_from(link.source_cluster_id, here);
}

bool would_expose_to_source(const meta::Image& image, const meta::Configs& here,
                            std::string_view topic) {
  const std::string origin = dead_letter_origin(here);
  if (origin.empty()) return false;
  const meta::Topic* found = image.topic(topic);
  return found == nullptr ||
         std::ranges::none_of(meta::origins_of(*found, image),
                              [&](std::uint32_t each) { return std::to_string(each) == origin; });
}

meta::Configs share_defaults(const config::BrokerConfig& config, const meta::Image& image) {
  const auto defaults = config::ShareGroupConfig::resolve({}, cluster_layers(config, image));
  return {{"share.isolation.level", "read_uncommitted"},
          {"share.delivery.count.limit", std::to_string(defaults.delivery_count_limit)},
          {"share.record.lock.duration.ms", std::to_string(defaults.record_lock_duration_ms)}};
}

ShareConfigCopy::ShareConfigCopy(const meta::Link& link, const meta::Image& image,
                                 SourceShareConfigs source, meta::Configs here)
    : source_checksum_(config_checksum(link.source_cluster_id)),
      origin_(origin_of_copies(link, image, source.values)),
      source_(std::move(source.values)),
      default_keys_(std::move(source.default_keys)),
      wanted_(source_),
      here_(std::move(here)),
      may_change_(image.level() >= base::kLossLevel),
      is_reversing_(link.reverse) {
  if (has_copied_configs(link, here_)) {
    checksums_ = stored_config_checksums(here_);
  } else if (std::ranges::any_of(*image.links(), [&](const auto& other) {
               return has_copied_configs(other.second, here_);
             })) {
    may_change_ = false;
  }
  if (link.reverse && are_copied_from(image.cluster_id().to_string(), source_))
    returned_ = stored_config_checksums(source_);
  const auto names_other_topic = [&](const meta::Configs& configs) {
    const std::string name = effective_config(configs, config::kDeadLetterTopicKey);
    const meta::Topic* topic = image.topic(name);
    return !name.empty() && !(topic ? is_topic_of(link, topic) : meta::follows_topic(link, name));
  };
  has_own_dead_letters_ = !names_other_topic(here_);
  // The source's users must not write to this cluster's own topics.
  if (effective_config(source_, config::kDeadLetterTopicKey).empty() || names_other_topic(source_))
    std::erase_if(wanted_, [](const auto& each) { return is_dead_letter_key(each.first); });
  if (checksums_.contains(kMovedFlagName) && !link.reverse) on_moved();
}

// Turning copies off follows, because that restricts the dead letters.
void ShareConfigCopy::keep_deleted() {
  const auto is_deleted = [&](const std::string& key) {
    return !effective_config(here_, key).empty() &&
           (effective_config(source_, key).empty() || default_keys_.contains(key));
  };
  for (const auto& [key, value] : here_) {
    if (is_deleted(is_dead_letter_key(key) ? config::kDeadLetterTopicKey : key)) kept_.insert(key);
  }
  const auto is_replaced = [&](const std::string& key) {
    return !is_deleted(key) && effective_config(source_, key) != effective_config(here_, key);
  };
  if (is_replaced(config::kDeadLetterCopyKey)) kept_.erase(config::kDeadLetterCopyKey);
  // A new topic or principal ends the earlier checks, but deleting a principal does not.
  if (is_replaced(config::kDeadLetterTopicKey) || is_replaced(config::kDeadLetterPrincipalKey))
    return;
  if (is_deleted(config::kDeadLetterPrincipalKey)) kept_.insert(config::kDeadLetterTopicKey);
  if (is_deleted(config::kCopyPrincipalKey) && enables_copies(source_))
    kept_.insert(config::kDeadLetterCopyKey);
}

void ShareConfigCopy::on_moved() {
  keep_deleted();
  has_moved_ = true;
  if (checksums_.empty()) may_change_ = false;
}

bool ShareConfigCopy::directs_copies() const {
  const meta::Configs change = next_change();
  return enables_copies(change) &&
         (!enables_copies(here_) || effective_config(change, config::kDeadLetterTopicKey) !=
                                        effective_config(here_, config::kDeadLetterTopicKey));
}

void ShareConfigCopy::keep_dead_letters() { kept_.insert(config::kDeadLetterTopicKey); }

bool ShareConfigCopy::names_local_topic() const {
  return !has_own_dead_letters_ && !has_moved_ && !dead_letter_origin(here_).empty();
}

bool ShareConfigCopy::needs_review(const meta::Image& image, std::set<std::string> topics) const {
  // A group without workers has no topics yet, so its dead-letter topic stands for them.
  if (topics.empty()) topics.insert(effective_config(here_, config::kDeadLetterTopicKey));
  return enables_copies(here_) && std::ranges::any_of(topics, [&](const std::string& name) {
           const meta::Topic* topic = image.topic(name);
           return topic != nullptr && topic->mirror && would_expose_to_source(image, here_, name);
         });
}

bool ShareConfigCopy::is_adopted_by_source() const {
  return dead_letter_origin(here_) == kIndirectOrigin && origin_ != kIndirectOrigin;
}

// A user gives a config back to the link by setting the source's value.
bool ShareConfigCopy::is_followed(const Keys& keys) const {
  const std::string ours = joined_configs(here_, keys);
  if (kept_.contains(keys.front())) return false;
  return effective_config(checksums_, keys.front()) == config_checksum(ours) ||
         (ours.empty() ? is_reversing_
                       : effective_config(returned_, keys.front()) == config_checksum(ours)) ||
         (checksums_.contains(keys.front()) && ours == joined_configs(wanted_, keys));
}

bool ShareConfigCopy::needs_change(const Keys& keys) const {
  const std::string wanted = joined_configs(wanted_, keys);
  return is_followed(keys) &&
         (wanted != joined_configs(here_, keys) ||
          config_checksum(wanted) != effective_config(checksums_, keys.front()));
}

meta::Configs ShareConfigCopy::change_of(const std::vector<Keys>& all) const {
  meta::Configs change;
  meta::Configs checksums = checksums_;
  checksums[kSourceChecksumName] = source_checksum_;
  checksums[kMovedFlagName] = has_moved_ ? "1" : "";
  bool differs = false;
  for (const Keys& keys : all) {
    for (const std::string& key : keys) change[key] = effective_config(wanted_, key);
    checksums[keys.front()] = config_checksum(joined_configs(wanted_, keys));
    differs = differs || joined_configs(wanted_, keys) != joined_configs(here_, keys);
  }
  std::string& origin = checksums[kOriginEntryName];
  origin = effective_config(stored_config_checksums(here_), kOriginEntryName);
  // Dead letters that a reversal finds unchanged keep their origin, or stay this cluster's own.
  if (const auto topic = change.find(config::kDeadLetterTopicKey);
      topic != change.end() && (differs || is_adopted_by_source()))
    origin = topic->second.empty() ? "" : origin_entry_prefix(wanted_) + origin_;
  std::vector<std::string> entries;
  for (const auto& [name, checksum] : checksums) {
    if (!checksum.empty()) entries.push_back(name + ":" + checksum);
  }
  change[config::kCopiedConfigsKey] = entries.size() > 1 ? base::join(entries, " ") : "";
  return change;
}

// A request that names a topic has all four configs. The source's users thus lend their permissions
// to no topic that somebody has chosen here meanwhile, and naming the topic removes no user.
meta::Configs ShareConfigCopy::dead_letter_change() const {
  const Keys topic{config::kDeadLetterTopicKey, config::kDeadLetterPrincipalKey};
  const Keys copies{config::kDeadLetterCopyKey, config::kCopyPrincipalKey};
  if (!has_own_dead_letters_ ||
      (!needs_change(topic) && !needs_change(copies) && !is_adopted_by_source()))
    return {};
  if (!is_followed(topic))
    return enables_copies(here_) && !enables_copies(source_) ? change_of({copies})
                                                             : meta::Configs();
  if (is_followed(copies)) return change_of({topic, copies});
  // Nobody has allowed copies into a topic that the link would be the first to name.
  if (effective_config(here_, topic.front()).empty() && enables_copies(here_)) return {};
  meta::Configs change = change_of({topic});
  for (const std::string& key : copies) change[key] = here_.contains(key) ? here_.at(key) : "";
  // Whoever has enabled the copies here may have done so as the principal that is replaced.
  if (enables_copies(here_) && change[copies.back()].empty())
    change[copies.back()] = effective_config(here_, topic.back());
  return change;
}

meta::Configs ShareConfigCopy::next_change() const {
  if (!may_change_) return {};
  if (meta::Configs change = dead_letter_change(); !change.empty()) return change;
  std::set<std::string> keys = config_keys_of(wanted_, checksums_);
  keys.merge(config_keys_of(here_, {}));
  for (const std::string& key : keys) {
    if (!is_dead_letter_key(key) && needs_change({key})) return change_of({{key}});
  }
  return has_moved_ == checksums_.contains(kMovedFlagName) ? meta::Configs() : change_of({});
}

void ShareConfigCopy::on_applied(const meta::Configs& change) {
  for (const auto& [key, value] : change) here_[key] = value;
  checksums_ = stored_config_checksums(here_);
}

bool ShareConfigCopy::on_refused(const meta::Configs& change) {
  return std::erase_if(wanted_, [&](const auto& each) { return change.contains(each.first); }) > 0;
}

std::vector<std::string> ShareConfigCopy::differing_keys() const {
  std::vector<std::string> keys;
  for (const std::string& key : config_keys_of(source_, here_)) {
    if (effective_config(source_, key) != effective_config(here_, key)) keys.push_back(key);
  }
  return keys;
}

}  // namespace broker
