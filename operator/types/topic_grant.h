// spec.topicNamespaces says what a Cluster allows the Topics of other namespaces. This code is
// pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/types/schema.h"

namespace kube {

// A limit without a value does not apply.
struct TopicGrant {
  std::string prefix;
  std::optional<std::int64_t> topics_max;
  std::optional<std::int64_t> partitions_max;  // It limits all topics together.
  std::optional<std::int64_t> replication_factor_min;
  std::optional<std::int64_t> replication_factor_max;
  std::optional<std::int64_t> retention_ms_max;
  std::optional<std::int64_t> retention_bytes_max;
  std::optional<std::set<std::string>> allowed_configs;
  bool allows_deletion = true;
  bool allows_kafka_admin = true;
  std::vector<std::string> excluded;  // These longer prefixes belong to other namespaces.
  std::vector<std::string> reserved;  // Under these, only the topics do.
  std::string refusal;                // If it is set, the namespace owns no name for this reason.

  // `entry` is a result of grant_entry(), or of Tenants, which adds the last three fields.
  static TopicGrant read(const Json& entry);
  // Returns why the namespace may not use a name, if its prefix is not the reason.
  std::optional<std::string> why_withheld(const std::string& name, bool is_topic = true) const;
  bool owns(const std::string& name, bool is_topic = true) const {
    return name.starts_with(prefix) && !why_withheld(name, is_topic);
  }
  // Returns the longer prefixes of other namespaces.
  std::vector<std::string> withheld(bool is_topic) const;
  // No grant covers an internal topic.
  bool covers(const std::string& topic) const { return owns(topic) && !topic.starts_with("__"); }
  bool allows_config(const std::string& key) const {
    return !allowed_configs || allowed_configs->contains(key);
  }
};

Json topic_namespaces_schema();
Json allow_nested_schema();

// Returns the entry of spec.topicNamespaces that names `name_space`, or else the entry *, with
// {namespace} replaced in its prefix. It is null if there is neither.
Json grant_entry(const Json& entries, const std::string& name_space);
// Returns a granted prefix with {namespace} replaced.
std::string prefix_in(std::string prefix, const std::string& name_space);

}  // namespace kube
