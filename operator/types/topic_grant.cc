#include "operator/types/topic_grant.h"

namespace kube {
namespace {

using namespace schema;

// The name of a namespace has no dot or underscore. With one of them after it, the prefix of one
// namespace cannot be the start of another's.
constexpr const char* kPrefixPattern = R"(^[a-zA-Z0-9._-]*(\{namespace\}[._][a-zA-Z0-9._-]*)?$)";
// Every JSON parser represents integers up to here exactly.
constexpr std::int64_t kExactMax = (std::int64_t{1} << 53) - 1;

Json grant_schema() {
  const Json count = {{"minimum", 0}};
  const Json factor = {{"minimum", 1}, {"maximum", 100}};
  Json retention = span("If set, each Topic must set retention.ms to at most this, as in 7d.", "");
  retention.erase("default");
  return object(
      "",
      {{"name", text("The name of the namespace, or * for all others.",
                     {{"minLength", 1}, {"maxLength", 63}})},
       {"prefix", text("Its Topics may manage only topics whose names have this prefix. "
                       "{namespace} is replaced by the namespace, and must be followed by a dot "
                       "or an underscore. An empty prefix allows all but internal topics.",
                       {{"pattern", kPrefixPattern}, {"maxLength", 200}})},
       {"allowNested", allow_nested_schema()},
       {"allowKafkaAdmin",
        boolean("If false, the namespace's Users cannot create topics, add partitions or change "
                "topic configs through Kafka's API, where these limits do not apply. The default "
                "is true.")},
       {"maxTopics",
        integer("The maximum number of topics with the prefix, whoever created them.", count)},
       {"maxPartitions", integer("The maximum number of partitions of all topics with the prefix. "
                                 "If set, each Topic must set partitions.",
                                 count)},
       {"minReplicationFactor",
        integer("The lowest replicationFactor that a Topic may set.", factor)},
       {"maxReplicationFactor",
        integer("The highest replicationFactor that a Topic may set.", factor)},
       {"maxRetention", retention},
       {"maxRetentionBytes",
        integer("If set, each Topic must set retention.bytes, which applies per partition, to at "
                "most this.",
                {{"format", "int64"}, {"minimum", 1}, {"maximum", kExactMax}})},
       {"allowedConfigs", list("If set, Topics may set only these configs, and those that "
                               "maxRetention and maxRetentionBytes require.",
                               text("", {{"maxLength", 100}}), {{"maxItems", 100}})},
       {"allowDeletion",
        boolean(
            "Whether Topics and Schemas may set deletionPolicy: Delete. The default is true.")}},
      {"name", "prefix"});
}

}  // namespace

TopicGrant TopicGrant::read(const Json& entry) {
  const auto limit = [&](const char* field) -> std::optional<std::int64_t> {
    if (find(entry, {field}) == nullptr) return std::nullopt;
    return number_at(entry, {field});
  };
  TopicGrant out;
  out.prefix = text_at(entry, {"prefix"});
  out.topics_max = limit("maxTopics");
  out.partitions_max = limit("maxPartitions");
  out.replication_factor_min = limit("minReplicationFactor");
  out.replication_factor_max = limit("maxReplicationFactor");
  out.retention_bytes_max = limit("maxRetentionBytes");
  if (const std::string retention = text_at(entry, {"maxRetention"}); !retention.empty())
    out.retention_ms_max = span_ms(retention);
  if (find(entry, {"allowedConfigs"}) != nullptr) {
    auto& keys = out.allowed_configs.emplace();
    for (const Json& each : list_at(entry, {"allowedConfigs"})) keys.insert(text_at(each, {}));
    if (out.retention_ms_max) keys.insert("retention.ms");
    if (out.retention_bytes_max) keys.insert("retention.bytes");
  }
  out.allows_deletion = flag_at(entry, {"allowDeletion"}, true);
  out.allows_kafka_admin = flag_at(entry, {"allowKafkaAdmin"}, true);
  for (const Json& each : list_at(entry, {"excluded"})) out.excluded.push_back(text_at(each, {}));
  for (const Json& each : list_at(entry, {"reserved"})) out.reserved.push_back(text_at(each, {}));
  out.refusal = text_at(entry, {"refusal"});
  return out;
}

std::vector<std::string> TopicGrant::withheld(bool is_topic) const {
  std::vector<std::string> out = excluded;
  if (is_topic) out.insert(out.end(), reserved.begin(), reserved.end());
  return out;
}

std::optional<std::string> TopicGrant::why_withheld(const std::string& name, bool is_topic) const {
  if (!refusal.empty()) return refusal;
  for (const std::string& each : withheld(is_topic)) {
    if (name.starts_with(each))
      return "The names that start with \"" + each + "\" belong to another namespace.";
  }
  return std::nullopt;
}

Json allow_nested_schema() {
  return boolean(
      "If true, the prefix also covers the longer prefixes of other namespaces. If false, a name "
      "belongs only to the namespaces with the longest matching prefix. The default is false for "
      "the entry * and for prefixes with {namespace}. Otherwise it is true, with a warning. "
      "Setting it to true also gives a new namespace the existing topics under its longer prefix.");
}

Json topic_namespaces_schema() {
  return keyed_list(
      "Other namespaces whose Topic and Schema resources may refer to this Cluster, and their "
      "limits. Removing an entry or lowering a limit changes no topic.",
      "name", grant_schema(), {{"maxItems", 500}});
}

Json grant_entry(const Json& entries, const std::string& name_space) {
  Json out;
  for (const Json& each : list_at(entries, {})) {
    const std::string name = text_at(each, {"name"});
    if (name == name_space || (name == "*" && out.is_null())) out = each;
  }
  if (!out.is_null()) out["prefix"] = prefix_in(text_at(out, {"prefix"}), name_space);
  return out;
}

std::string prefix_in(std::string prefix, const std::string& name_space) {
  constexpr std::string_view kPlace = "{namespace}";
  if (prefix.contains(kPlace)) prefix.replace(prefix.find(kPlace), kPlace.size(), name_space);
  return prefix;
}

}  // namespace kube
