#include "operator/plan/connect/internal_topics.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operator/plan/connect/connect_grant.h"
#include "operator/plan/status.h"
#include "operator/plan/topics/topic.h"
#include "operator/types/topic_grant.h"

namespace kube {
namespace {

// Returns what both Connects use, such as "the topic connect-offsets", or an empty string.
std::string shared_by_connects(const Json& one, const Json& other) {
  if (connect_group(one) == connect_group(other)) return "the group " + connect_group(one);
  const auto taken = connect_topics(other);
  for (const std::string& each : connect_topics(one)) {
    if (std::ranges::count(taken, each) > 0) return "the topic " + each;
  }
  return "";
}

// The operator changes no topic that exists, because it may hold something else. A worker would
// refuse to start with these two faults.
std::optional<Readiness> check_internal_topic(const ConnectHave& have, const InternalTopic& wanted,
                                              const TopicSeen& seen) {
  std::string policy = "delete";
  if (have.cluster_spec && have.cluster_spec->config.contains("log.cleanup.policy"))
    policy = have.cluster_spec->config.at("log.cleanup.policy");
  if (seen.configs.contains("cleanup.policy")) policy = seen.configs.at("cleanup.policy");
  if (policy != "compact")
    return Readiness::failed(reason::kTopicUnsuitable,
                             "The topic " + wanted.name + " has cleanup.policy=" + policy +
                                 ", but the workers need cleanup.policy=compact.");
  if (wanted.field == "configs" && seen.partitions.size() != 1)
    return Readiness::failed(
        reason::kTopicUnsuitable,
        "The topic " + wanted.name + " has " + std::to_string(seen.partitions.size()) +
            " partitions, but the workers need exactly one for their configs.");
  return std::nullopt;
}

// No controller has described the topics.
std::optional<Readiness> problem_of_unseen_topics(const ConnectHave& have, const Json* deployment) {
  if (deployment == nullptr)
    return Readiness::pending(reason::kClusterUnreachable,
                              "The internal topics cannot be created yet: " + have.control_error);
  const std::string message = "The internal topics cannot be checked: " + have.control_error;
  const std::string last = text_at(condition_of(have.resource, condition::kReady), {"reason"});
  if (last == reason::kMirrored) return Readiness::pending(reason::kMirrored, message);
  for (const std::string_view each : {reason::kTopicVanished, reason::kTopicUnsuitable}) {
    if (last == each) return Readiness::failed(each, message);
  }
  if (number_at(*deployment, {"spec", "replicas"}) > 0 || have.spec->replicas == 0)
    return std::nullopt;
  return Readiness::pending(reason::kClusterUnreachable, message);
}

}  // namespace

std::string rival_connect_name(const Json& resource, const Json& other) {
  const std::string ns = text_at(other, {"metadata", "namespace"});
  const bool is_near = ns.empty() || ns == text_at(resource, {"metadata", "namespace"});
  return (is_near ? "" : ns + "/") + text_at(other, {"metadata", "name"});
}

std::optional<Readiness> conflict_of_connect(const ConnectHave& have, bool is_deployed) {
  for (const Json& other : have.other_connects) {
    const std::string shared = shared_by_connects(have.resource, other);
    // Otherwise any namespace could block any name.
    if (shared.empty() || check_connect_allowed(other, have)) continue;
    const std::vector<Rival> rival{
        {.name = rival_connect_name(have.resource, other),
         .uid = text_at(other, {"metadata", "uid"}),
         .creation_timestamp = text_at(other, {"metadata", "creationTimestamp"})}};
    const bool is_rival_deployed = have.deployed_connects.contains(rival.front().name);
    if (is_deployed && !is_rival_deployed) continue;
    if (is_rival_deployed && !is_deployed)
      return Readiness::failed(reason::kConflict,
                               "Connect " + rival.front().name + " already uses " + shared + ".");
    if (older_among(rival, have.resource) != nullptr)
      return Readiness::failed(reason::kConflict, "Connect " + rival.front().name +
                                                      " is older and already uses " + shared + ".");
  }
  return std::nullopt;
}

std::optional<Readiness> conflict_with_tenants(const ConnectHave& have) {
  const ClusterSpec& cluster = *have.cluster_spec;
  const std::string home = home_of_connect(have.resource).first;
  // The name * finds a prefix that is the same for all namespaces.
  std::set<std::string> tenants = have.tenants;
  for (const auto& each : cluster.security.user_namespaces) tenants.insert(each.first);
  for (const Json& each : cluster.topic_namespaces) tenants.insert(text_at(each, {"name"}));
  tenants.erase(home);
  const Tenants grants = tenants_of_connect(have);
  const std::string own = text_at(have.resource, {"metadata", "namespace"});
  // Namespaces with the same prefix, or with allowNested, are meant to share a tenant's topics.
  const auto is_shared = [&](const Json& entry, const std::string& prefix) {
    return own != home && (flag_at(entry, {"allowNested"}) ||
                           prefix == text_at(grants.user_grant(own), {"prefix"}) ||
                           prefix == text_at(grants.topic_grant(own), {"prefix"}));
  };
  for (const std::string& tenant : tenants) {
    for (const Json& entry : {grants.user_grant(tenant), grants.topic_grant(tenant)}) {
      // A namespace that was refused has no prefix. Only a tenant's Connect reads the records.
      if (own != home && tenant != "*" && grants.lacks_record(tenant, entry)) continue;
      const TopicGrant grant = TopicGrant::read(entry);
      const std::string& prefix = grant.prefix;
      const auto covered = std::ranges::find_if(
          have.spec->topics, [&](const InternalTopic& each) { return grant.owns(each.name); });
      if (prefix.empty() || covered == have.spec->topics.end() || is_shared(entry, prefix))
        continue;
      return Readiness::failed(
          reason::kConflict,
          "The Cluster grants the namespace " + tenant + " the prefix " + prefix +
              ", which covers the internal topic " + covered->name +
              ". Change that grant, or create the Connect with other spec.topics.");
    }
  }
  return std::nullopt;
}

std::optional<Readiness> keep_internal_topics(const ConnectHave& have, const Json* deployment,
                                              base::WallMs now, Plan& plan) {
  if (have.topics.empty()) return problem_of_unseen_topics(have, deployment);
  std::vector<Action> creations;
  for (std::size_t index = 0; index < have.topics.size(); ++index) {
    const InternalTopic& wanted = have.spec->topics.at(index);
    const TopicHave& seen = have.topics[index];
    // Workers at the link's source still run the same connectors.
    if (!seen.mirrored_by.empty())
      return Readiness::pending(reason::kMirrored,
                                "The topic " + wanted.name + " is a mirror of the link " +
                                    seen.mirrored_by + ". Workers can use it once it is promoted.");
    if (seen.topic) {
      if (auto problem = check_internal_topic(have, wanted, *seen.topic)) return problem;
      continue;
    }
    // The status keeps this field when a Connect loses its Deployment along with its grant.
    if (deployment != nullptr || find(have.resource, {"status", "exactlyOnce"}) != nullptr)
      return Readiness::failed(reason::kTopicVanished,
                               "The topic " + wanted.name +
                                   " was deleted. Restore it, or delete this Connect and apply it "
                                   "again to start with an empty topic.");
    if (auto waiting = wait_for_links(have.resource, wanted.name, seen.candidate_links, now))
      return waiting;
    creations.emplace_back(CreateTopic{.topic = wanted.name,
                                       .partitions = wanted.partitions,
                                       .replication_factor = wanted.replication_factor,
                                       .configs = wanted.configs});
  }
  if (creations.empty()) return std::nullopt;
  if (auto refusal = check_internal_topic_limits(have)) return refusal;
  for (Action& each : creations) plan.actions.push_back(std::move(each));
  return Readiness::pending(reason::kCreating, "The internal topics are being created.");
}

}  // namespace kube
