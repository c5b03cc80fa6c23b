#include "operator/plan/connect/connect_grant.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "operator/plan/topics/topic_limits.h"
#include "operator/types/topic_grant.h"

namespace kube {
namespace {

// The other fields of a template can mount Secrets, assume a ServiceAccount, or give a Pod the
// labels and annotations that Services, NetworkPolicies and admission webhooks act on.
constexpr auto kHarmlessTemplateFields = std::to_array<std::string_view>(
    {"affinity", "imagePullSecrets", "nodeSelector", "priorityClassName",
     "terminationGracePeriodSeconds", "tolerations", "topologySpreadConstraints"});

Readiness connect_not_allowed(std::string message) {
  return Readiness::failed(reason::kNotAllowed, std::move(message));
}

const Json* connect_policy_of(const Json& cluster) {
  return find(cluster, {"spec", "connectPolicy"});
}

std::string connect_policy_name(const Json& cluster) {
  return "spec.connectPolicy of Cluster " + text_at(cluster, {"metadata", "name"});
}

std::vector<std::string> secrets_named_by_connect(const Json& resource) {
  const Json& spec = object_at(resource, {"spec"});
  std::vector<std::string> out{text_at(spec, {"tokenSecretName"})};
  const auto add = [&](const Json& plugin) {
    for (const char* field : {"credentialsSecretName", "caSecretName"})
      out.push_back(text_at(plugin, {field}));
  };
  for (const Json& each : list_at(spec, {"plugins"})) add(each);
  add(object_at(spec, {"metrics", "exporter"}));
  std::erase(out, "");
  return out;
}

// Returns the first name that the workers would get rights to although the policy lacks it.
std::optional<std::string> name_beyond_policy(const Json& resource, const Json& policy) {
  std::vector<std::string> names{connect_group(resource)};
  for (const std::string& each : connect_topics(resource)) names.push_back(each);
  for (const auth::Acl& each : connect_acls_of(resource)) {
    if (each.permission == auth::Permission::kDeny) continue;
    if (each.resource == auth::Resource::kCluster) return "the cluster";
    names.push_back(each.name);
  }
  std::vector<std::string> prefixes{connect_name_stem(resource)};
  for (const Json& each : list_at(policy, {"prefixes"})) prefixes.push_back(text_at(each, {}));
  for (const std::string& name : names) {
    if (std::ranges::none_of(prefixes, [&](const auto& each) { return name.starts_with(each); }))
      return name;
  }
  return std::nullopt;
}

std::optional<Readiness> check_one_connect_policy(const Json& resource, const Json& cluster) {
  const Json* policy = connect_policy_of(cluster);
  if (policy == nullptr) return std::nullopt;
  const std::string called = connect_policy_name(cluster);
  for (const auto& [field, value] : object_at(resource, {"spec", "template"}).items()) {
    if (std::ranges::count(kHarmlessTemplateFields, field) == 0)
      return connect_not_allowed(called + " does not allow spec.template." + field + ".");
  }
  if (is_guest_connect(resource) ||
      home_of_connect(resource).second != text_at(cluster, {"metadata", "name"}))
    return std::nullopt;
  if (!is_restricted_connect(resource))
    return connect_not_allowed(called +
                               " allows only Connects that were created with "
                               "spec.restricted: true.");
  if (const auto name = name_beyond_policy(resource, *policy))
    return connect_not_allowed(called + " has no prefix that covers " + *name + ".");
  return std::nullopt;
}

}  // namespace

Tenants tenants_of_connect(const ConnectHave& have) {
  return {have.cluster_fields, text_at(have.cluster, {"metadata", "namespace"}), have.tenants_seen};
}

std::optional<Readiness> check_connect_grant(const Json& resource, const ConnectHave& have) {
  if (!is_guest_connect(resource) || !have.cluster_spec) return std::nullopt;
  const std::string cluster = "Cluster " + home_of_connect(resource).second;
  if (!have.cluster_spec->security.enabled)
    return connect_not_allowed(
        cluster +
        " does not have security enabled, so only Connects in its own namespace may use it.");
  const Tenants tenants = tenants_of_connect(have);
  const std::string own = text_at(resource, {"metadata", "namespace"});
  const Json for_users = tenants.user_grant(own);
  const Json for_topics = tenants.topic_grant(own);
  if (for_users.is_null() || for_topics.is_null())
    return connect_not_allowed(
        (for_users.is_null() ? "spec.security.userNamespaces of " : "spec.topicNamespaces of ") +
        cluster + " does not list this namespace.");
  const auto beyond = [](const char* kind, const std::string& name, const TopicGrant& grant) {
    return connect_not_allowed(
        "The Cluster does not grant this namespace the " + (kind + name) + ". " +
        grant.why_withheld(name).value_or("Create the Connect again with names in spec.groupId and "
                                          "spec.topics that start with \"" +
                                          grant.prefix + "\"."));
  };
  const TopicGrant users = TopicGrant::read(for_users);
  const TopicGrant topics = TopicGrant::read(for_topics);
  if (const std::string group = connect_group(resource); !users.owns(group, false))
    return beyond("group ", group, users);
  for (const std::string& each : connect_topics(resource)) {
    if (!users.owns(each)) return beyond("topic ", each, users);
    if (!topics.covers(each)) return beyond("topic ", each, topics);
  }
  return std::nullopt;
}

std::optional<Readiness> check_connect_policy(const Json& resource,
                                              const std::vector<Json>& local_clusters) {
  for (const Json& each : local_clusters) {
    if (auto refusal = check_one_connect_policy(resource, each)) return refusal;
  }
  for (const std::string& each : secrets_named_by_connect(resource)) {
    if (auto why = why_secret_is_withheld(each, local_clusters))
      return connect_not_allowed(std::move(*why));
  }
  return std::nullopt;
}

std::optional<std::string> why_secret_is_withheld(const std::string& name,
                                                  const std::vector<Json>& local_clusters) {
  for (const Json& each : local_clusters) {
    const Json* policy = connect_policy_of(each);
    if (policy != nullptr && std::ranges::count(list_at(*policy, {"secretNames"}), Json(name)) == 0)
      return connect_policy_name(each) + " does not list the Secret " + name + ".";
  }
  return std::nullopt;
}

std::optional<Readiness> check_connect_allowed(const Json& resource, const ConnectHave& have) {
  if (text_at(resource, {"metadata", "namespace"}) ==
      text_at(have.resource, {"metadata", "namespace"})) {
    if (auto refusal = check_connect_policy(resource, have.local_clusters)) return refusal;
  }
  return check_connect_grant(resource, have);
}

std::optional<Readiness> check_internal_topic_limits(const ConnectHave& have) {
  if (!is_guest_connect(have.resource)) return std::nullopt;
  TopicHave counted = have.topics.front();
  TopicGrant grant = TopicGrant::read(counted.grant);
  // A topic that is only compacted has no retention. allowedConfigs decides whether one may exist.
  grant.retention_ms_max = grant.retention_bytes_max = std::nullopt;
  counted.topic.reset();
  for (std::size_t index = 0; index < have.topics.size(); ++index) {
    if (have.topics[index].topic) continue;
    const InternalTopic& wanted = have.spec->topics.at(index);
    TopicSpec spec{.name = wanted.name, .config = wanted.configs};
    if (wanted.partitions > 0) spec.partitions = wanted.partitions;
    if (wanted.replication_factor > 0) spec.replication_factor = wanted.replication_factor;
    auto refusal = check_topic_spec(spec, grant);
    if (!refusal) refusal = check_topic_growth(counted, spec, grant);
    if (refusal) {
      refusal->message = "The internal topic " + wanted.name + ", which " + wanted.setting +
                         "* in spec.config describes, would be refused as a Topic. " +
                         refusal->message;
      return refusal;
    }
    counted.granted_topics[wanted.name] = std::max(wanted.partitions, 1);
  }
  return std::nullopt;
}

}  // namespace kube
