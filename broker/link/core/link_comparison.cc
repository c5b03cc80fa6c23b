#include "broker/link/core/link_comparison.h"

#include <algorithm>

#include "broker/link/core/limits.h"
#include "broker/link/core/log_comparison.h"

namespace broker {
namespace {

using Basis = Suspicion::Basis;

std::uint64_t hash_of_suspicion(const Suspicion& suspicion) {
  const auto& [kind, name, message] = suspicion.difference;
  const std::string text =
      kind + '\0' + name + '\0' + (suspicion.basis == Basis::kMayPass ? message : "");
  return verification_hash(base::as_bytes(text));
}

// A look keeps one suspicion more than it names, so that Recheck can tell that there are more.
void suspect(Suspicions& found, LinkDifference difference, Basis basis = Basis::kMayPass) {
  if (found.size() <= kVerifySuspicionsMax) found.push_back({std::move(difference), basis});
}

void compare_promoted_bounds(const std::string& partition, const PartitionBounds& bounds,
                             Suspicions& found) {
  const bool is_deleted = bounds.mirror_start >= *bounds.promoted_at;
  const std::int64_t promoted_at =
      is_deleted && bounds.stored_promotion ? *bounds.stored_promotion : *bounds.promoted_at;
  const std::string offsets = "it ends at offset " + std::to_string(bounds.source_end) +
                              ", and the partition was promoted at offset " +
                              std::to_string(promoted_at) + ".";
  if (bounds.source_end > promoted_at) {
    suspect(found,
            {"offsets", partition, "The source has records that were not copied: " + offsets},
            Basis::kCertain);
  }
  if (is_deleted && !bounds.stored_promotion && bounds.source_end <= promoted_at &&
      bounds.source_start < bounds.source_end) {
    suspect(found, {"offsets", partition,
                    "The source has records that could not be compared, because this cluster has "
                    "deleted all up to the promotion. They may be newer than that."});
  }
  if (bounds.source_end < promoted_at && bounds.mirror_start < promoted_at)
    suspect(found, {"offsets", partition, "The source lacks records that were copied: " + offsets});
}

}  // namespace

Suspicion unreadable_item(std::string kind, std::string name, std::string_view why,
                          bool is_denied) {
  return {{std::move(kind), std::move(name), "It could not be compared: " + std::string(why) + "."},
          is_denied ? Basis::kCertain : Basis::kUnreadable};
}

std::optional<std::vector<LinkDifference>> Recheck::after_look(
    Suspicions found, std::chrono::milliseconds grace_period) {
  const bool has_more = found.size() > kVerifySuspicionsMax;
  if (has_more) found.resize(kVerifySuspicionsMax);
  const auto before = std::exchange(since_ms, {});
  bool has_unreadable = false;
  bool is_decided = true;
  std::vector<LinkDifference> differences;
  for (Suspicion& suspicion : found) {
    if (suspicion.basis != Basis::kCertain) {
      const std::uint64_t hash = hash_of_suspicion(suspicion);
      const auto known = before.find(hash);
      // An item that has become unreadable may hide a difference, so it is never let go.
      const bool is_unreadable = suspicion.basis == Basis::kUnreadable;
      if (known == before.end() && !is_open && !is_unreadable) continue;
      const std::int64_t since =
          known == before.end() ? std::min(waited_ms, grace_period.count()) : known->second;
      since_ms[hash] = since;
      has_unreadable = has_unreadable || is_unreadable;
      is_decided = is_decided && waited_ms - since >= grace_period.count();
    }
    differences.push_back(std::move(suspicion.difference));
  }
  // An incomplete look does not show that anything has passed.
  if (has_unreadable && since_ms.size() + before.size() <= kVerifySuspicionsMax)
    since_ms.insert(before.begin(), before.end());
  is_open = has_unreadable && waited_ms < grace_period.count();
  if (!is_decided) return std::nullopt;
  if (has_more && !differences.empty())
    differences.push_back(
        {differences.back().kind, "", "There are more differences than can be listed."});
  return differences;
}

bool is_compared_topic(const meta::Link& link, const meta::Image& image, std::string_view name,
                       const ListedTopic* source, const SourceMirrors& source_mirrors) {
  if (is_topic_of(link, image.topic(name))) return true;
  if (source == nullptr) return false;
  // With links in both directions, the source has mirrors of this cluster's topics. They are a
  // difference only if the link has nothing else, as after a reversal that came too early.
  const auto there = source_mirrors.find(name);
  if (there != source_mirrors.end() && !there->second.mirror.is_promoted() &&
      there->second.source_cluster_id == image.cluster_id().to_string()) {
    for (const auto& [other, topic] : image.topics()) {
      if (is_topic_of(link, topic.get())) return false;
    }
  }
  return plan_topic(link, image, *source, source_mirrors).action != TopicPlan::Action::kIgnore;
}

bool compare_topic(const meta::Link& link, const meta::Image& image, const std::string& name,
                   const ListedTopic* source, const SourceMirrors& source_mirrors,
                   Suspicions& found) {
  const auto differs = [&](std::string message, Basis basis = Basis::kMayPass) {
    suspect(found, {"topic", name, std::move(message)}, basis);
    return false;
  };
  if (source == nullptr) {
    const bool may_appear = image.topic(name) != nullptr;
    return differs("The source does not have the topic, or the link's user may not describe it.",
                   may_appear ? Basis::kMayPass : Basis::kCertain);
  }
  if (source->error != wire::ErrorCode::kNone) {
    found.push_back(unreadable_item(
        "topic", name, "the source answers " + std::string(wire::name(source->error)), false));
    return false;
  }
  const meta::Topic* topic = image.topic(name);
  if (!is_topic_of(link, topic)) {
    const TopicPlan plan = plan_topic(link, image, *source, source_mirrors);
    if (plan.action == TopicPlan::Action::kSkip)
      return differs("The topic is not mirrored. " + plan.reason);
    if (plan.action == TopicPlan::Action::kIgnore)
      return differs("The link does not select this topic.", Basis::kCertain);
    return differs("The link wants this topic of the source, but has not begun to mirror it.");
  }
  if (!is_same_topic(*topic->mirror, source->id)) {
    return differs("The source's topic was deleted and created again: its ID is " +
                       source->id.to_string() + ", and the one that was mirrored had the ID " +
                       topic->mirror->source_topic_id.to_string() + ".",
                   Basis::kCertain);
  }
  const std::size_t at_source = source->partitions.size();
  const std::size_t here = topic->partitions.size();
  if (at_source > here || (at_source < here && topic->is_mirror())) {
    differs("The number of partitions is " + std::to_string(at_source) + " at the source and " +
            std::to_string(here) + " here.");
  }
  return true;
}

void compare_bounds(const std::string& partition, const PartitionBounds& bounds, bool is_paused,
                    Suspicions& found) {
  if (bounds.promoted_at) return compare_promoted_bounds(partition, bounds, found);
  const auto differs = [&](std::string message) {
    suspect(found, {"offsets", partition, std::move(message)});
  };
  // A message names only offsets that stand still for as long as its difference lasts.
  const std::string start = std::to_string(bounds.mirror_start);
  const std::string end = std::to_string(bounds.mirror_end);
  if (bounds.mirror_end > bounds.source_end) {
    differs("The source lacks records that the mirror has: it ends at offset " +
            std::to_string(bounds.source_end) + ", and the mirror at " + end + ".");
  }
  if (bounds.mirror_end < bounds.source_start) {
    differs("The source has deleted records that were never copied: it starts behind offset " +
            end + ", where the mirror ends.");
  } else if (bounds.mirror_start > bounds.source_start) {
    differs("The mirror lacks the source's oldest records: it starts at offset " + start +
            ", and the source at " + std::to_string(bounds.source_start) + ".");
  } else if (bounds.mirror_start < bounds.source_start && bounds.mirror_end > bounds.source_start &&
             !is_paused) {
    differs("The mirror has records that the source has deleted or lost: it starts at offset " +
            start + ", and the source at " + std::to_string(bounds.source_start) +
            ". If the source reports a loss, this may be their last copy.");
  }
}

void compare_configs(const std::string& topic, const meta::Configs& source,
                     const meta::Configs& here, Suspicions& found) {
  const auto shown = [](const meta::Configs& configs, const std::string& key) {
    const auto at = configs.find(key);
    return at == configs.end() ? std::string("not set") : "'" + at->second + "'";
  };
  meta::Configs both = source;
  both.insert(here.begin(), here.end());
  for (const auto& [key, value] : both) {
    if (shown(source, key) == shown(here, key)) continue;
    suspect(found, {"config", topic,
                    "The config " + key + " is " + shown(source, key) + " at the source and " +
                        shown(here, key) + " here."});
  }
}

bool is_group_behind(const GroupPosition& position) {
  return position.at_source >= 0 &&
         (!position.here || *position.here < std::min(position.at_source, position.copied_end));
}

// The message has both offsets, so a group that commits at the source is let go at the next look.
void compare_group(const std::string& group, const std::string& partition,
                   const GroupPosition& position, Suspicions& found) {
  if (!position.may_be_ahead && position.here && *position.here > position.at_source) {
    suspect(found, {"group", group,
                    "Its offset in " + partition + " is " + std::to_string(*position.here) +
                        " here and " + (position.at_source < 0 ? "missing" : "lower") +
                        " at the source, so it may skip records. " +
                        (position.at_source < 0 ? "Delete the group" : "Reset it") +
                        " here, or exclude it if it has moved."});
  }
  if (!is_group_behind(position)) return;
  suspect(found, {"group", group,
                  "Its offset in " + partition + " is " + std::to_string(position.at_source) +
                      " at the source and " +
                      (position.here ? std::to_string(*position.here) : "missing") + " here."});
}

void compare_acl(const AclChange& change, Suspicions& found) {
  suspect(found,
          {"acl", change.acl.to_string(),
           change.is_removal ? "The link has copied this ACL, and the source no longer has it."
                             : "This ACL follows from the source's, and is missing here."});
}

}  // namespace broker
