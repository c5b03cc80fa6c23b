#include "operator/types/link.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <utility>

#include "common/auth/cloud_login.h"
#include "operator/types/status_schema.h"

namespace kube {
namespace {

using namespace schema;

Json link_pattern_list(std::string_view about, int least = 0) {
  return list(about, text("", {{"minLength", 1}, {"maxLength", 249}}),
              {{"minItems", least}, {"maxItems", 200}});
}

Json link_secret_key(std::string_view about, std::string_view otherwise) {
  return text(about, {{"minLength", 1}, {"maxLength", 253}, {"default", otherwise}});
}

Json link_source() {
  const Json tls = object(
      "If this is set, the brokers use TLS. Set it to {} to trust the CAs of their image.",
      {{"secretName", object_name("A Secret with the source's CA certificates in PEM format. It "
                                  "needs the label moldau.dev/shared=true.")},
       {"key", link_secret_key("The key that holds the certificates.", "ca.crt")}});
  const Json authentication = object(
      "How the brokers authenticate at the source.",
      {{"type", choice("The SASL mechanism, or tls for a client certificate.",
                       {"scram-sha-512", "scram-sha-256", "plain", "tls", "oauth", "aws-msk-iam"},
                       "scram-sha-512")},
       {"secretName",
        object_name("A Secret with the password, or with user.crt and user.key, or with tls.crt "
                    "and tls.key. For oauth it has clientId and clientSecret, and for aws-msk-iam "
                    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. It needs the label "
                    "moldau.dev/shared=true. Only aws-msk-iam works without it, with the brokers' "
                    "own identity.")},
       {"username", text("The SASL user. The default is the Secret's key username, or else the "
                         "user in its key sasl.jaas.config.",
                         {{"pattern", "^[ -~]+$"}, {"maxLength", 255}})},
       {"passwordKey", link_secret_key("The key that holds the password.", "password")},
       {"tokenEndpointUri", text("The token endpoint, which oauth requires.",
                                 {{"pattern", "^https://[!-~]+$"}, {"maxLength", 2048}})},
       {"scope",
        text("The scope that oauth asks for.", {{"pattern", "^[ -~]+$"}, {"maxLength", 2048}})},
       {"saslExtensions",
        map("The SASL extensions of oauth, such as logicalCluster and identityPoolId.",
            text("", {{"maxLength", 1024}}), {{"maxProperties", 16}})},
       {"region",
        text("The AWS region for aws-msk-iam, if the source's host names do not contain it.",
             {{"pattern", "^[-a-z0-9]+$"}, {"maxLength", 32}})}});
  return object("The cluster to copy from. It runs Apache Kafka 2.8 or newer, or Moldau.",
                {{"bootstrapServers", text("Its addresses as HOST:PORT, separated by commas.",
                                           {{"minLength", 1}, {"maxLength", 4096}})},
                 {"tls", tls},
                 {"authentication", authentication}},
                {"bootstrapServers"});
}

Json link_request() {
  return object(
      "An operation that the operator runs once. Removing it cancels what has not happened yet.",
      {{"action",
        text("Promote makes mirrors writable once all of them have caught up. Failover does so at "
             "once, "
             "without the source. Resync restarts partitions that stopped at a truncation or a "
             "gap, and empties those that missed tombstones and copies them again. Reverse turns "
             "topics that the source has promoted from this cluster into mirrors. Both may copy a "
             "partition of a compacted topic again as a whole.",
             {{"enum", {"Promote", "Failover", "Resync", "Reverse"}}})},
       {"topics", link_pattern_list("The patterns of the topics. It is required, except that "
                                    "Reverse applies to all of the link's topics.",
                                    1)},
       {"token", text("The value of status.requestToken at the time of this change. A request "
                      "with any other token is ignored, so an old manifest repeats nothing.",
                      {{"minLength", 1}, {"maxLength", 64}})},
       {"discardRecords", boolean("Resync and Reverse require true, because they discard records "
                                  "that the source does not have.")},
       {"timeout", span("The request fails if it is not done after this time.", "5m")}},
      {"action", "token"});
}

Json link_fields() {
  const Json cluster = object("The Cluster that receives the mirrors. It is in the same namespace.",
                              {{"name", object_name("The name of the Cluster.")}}, {"name"});
  return object(
      "The desired state of the link. In a pattern, * stands for any characters.",
      {{"clusterRef", with_rule(cluster, "self == oldSelf", "spec.clusterRef: cannot be changed")},
       {"source", link_source()},
       {"topics", link_pattern_list("The patterns of the topics to mirror.", 1)},
       {"excludeTopics", link_pattern_list("The patterns of topics that are not mirrored.")},
       {"groups", link_pattern_list("The patterns of the groups whose offsets are copied.")},
       {"excludeGroups", link_pattern_list("The patterns of groups that are not copied.")},
       {"acls", boolean("Whether the source's ACLs are copied. Set it to false if Users manage "
                        "the ACLs of this Cluster.",
                        {{"default", true}})},
       {"forwardWrites",
        boolean("If true, writes to a mirror are forwarded to the source until its promotion.")},
       {"throttleBytesPerSecond",
        integer("The most bytes that each broker copies per second. If unset, there is no limit.",
                {{"minimum", 1}, {"maximum", std::int64_t{1} << 40}, {"format", "int64"}})},
       {"tierMirrors", boolean("If true, the mirrors that are not compacted are tiered. The "
                               "Cluster needs tieredStorage and feature version 11.")},
       {"paused", boolean("If true, nothing is copied.")},
       {"request", link_request()},
       {"deletionPolicy",
        choice("What happens when this resource is deleted. Delete removes the link, and waits "
               "until every mirror has been promoted or deleted. Retain leaves the link running. "
               "Neither deletes a topic.",
               {"Delete", "Retain"}, "Delete")}},
      {"clusterRef", "source", "topics"});
}

Json link_status() {
  const Json large = {{"format", "int64"}};
  const Json time = {{"format", "date-time"}};
  const Json problem = object("", {{"topic", text("The name of the topic.")},
                                   {"partition", integer("The number of the partition.")},
                                   {"problem", text("The kind of problem, such as Truncated.")},
                                   {"message", text("What happened, and what to do.")}});
  const Json skipped = object(
      "", {{"kind", text("One of topic, promoted-topic, config, group, group-config and acl.")},
           {"name", text("Its name.")},
           {"reason", text("Why it is not copied.")}});
  const Json request =
      object("The latest request.",
             {{"action", text("Its action.")},
              {"topics", list("Its patterns.", text(""))},
              {"token", text("Its token.")},
              {"state", text("One of Running, Done, Failed, Cancelled and Ignored.")},
              {"message", text("Its result, or what it is waiting for.")},
              {"startTime", text("When the operator first saw it.", time)},
              {"refusalTime", text("Since when the cluster has refused a topic.", time)},
              {"reverseSent", boolean("Whether the link was told to reverse topics.")},
              {"reverseTime", text("When the link began to look for topics to reverse.", time)}});
  return status_schema(
      {{"sourceClusterId", text("The cluster ID of the source.")},
       {"topics", integer("The number of the link's topics, including promoted ones.")},
       {"promotedTopics", integer("The number of topics that were promoted or failed over.")},
       {"lagRecords", integer("The number of records that the mirrors lack.", large)},
       {"lagSeconds", integer("The mirrors have all records that are older than this.", large)},
       {"groups", integer("The number of groups whose offsets are copied.")},
       {"groupsBehind", integer("The number of groups whose offsets were still changing.")},
       {"partitionsWithProblems", integer("The number of partitions that are not being copied.")},
       {"problems", list("Up to 20 of those partitions.", problem)},
       {"skipped", list("Up to 20 things that match a pattern but are not copied.", skipped)},
       {"updateTime", text("When these figures last changed. They are written at most every 30 "
                           "seconds, unless a condition changes.",
                           time)},
       {"requestToken", text("The token for a request in the next change of the spec.")},
       {"request", request}});
}

std::vector<std::string> link_texts(const Json& list) {
  std::vector<std::string> out;
  out.reserve(list.size());
  for (const Json& each : list) out.push_back(text_at(each, {}));
  return out;
}

// The addresses are written into a properties file, so only these characters are accepted.
bool is_link_address(std::string_view address) {
  constexpr std::string_view kHost =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]";
  const std::size_t colon = address.rfind(':');
  if (colon == 0 || colon == std::string_view::npos) return false;
  std::uint16_t port = 0;
  const char* end = address.data() + address.size();
  const auto [stop, error] = std::from_chars(address.data() + colon + 1, end, port);
  return error == std::errc() && stop == end && port != 0 &&
         address.find_first_not_of(kHost) == std::string_view::npos;
}

std::vector<std::string> read_link_addresses(const std::string& all, std::vector<Problem>& out) {
  std::vector<std::string> addresses;
  for (const auto part : std::views::split(all, ',')) {
    std::string address(part.begin(), part.end());
    address.erase(0, address.find_first_not_of(' '));
    address.erase(address.find_last_not_of(' ') + 1);
    if (!is_link_address(address)) {
      out.push_back({"spec.source.bootstrapServers", "must be HOST:PORT, separated by commas"});
      break;
    }
    addresses.push_back(std::move(address));
  }
  return addresses;
}

LinkSecurity read_link_security(const Json& source, std::vector<Problem>& out) {
  const Json& user = object_at(source, {"authentication"});
  LinkSecurity security{.has_tls = source.contains("tls"),
                        .ca_secret = text_at(source, {"tls", "secretName"}),
                        .ca_key = text_at(source, {"tls", "key"}),
                        .type = text_at(user, {"type"}),
                        .user_secret = text_at(user, {"secretName"}),
                        .username = text_at(user, {"username"}),
                        .password_key = text_at(user, {"passwordKey"}),
                        .token_url = text_at(user, {"tokenEndpointUri"}),
                        .scope = text_at(user, {"scope"}),
                        .region = text_at(user, {"region"})};
  const std::string path = "spec.source.authentication.";
  const bool is_iam = security.type == "aws-msk-iam";
  for (const auto& [key, value] : object_at(user, {"saslExtensions"}).items()) {
    security.extensions[key] = text_at(value, {});
    if (!auth::is_sasl_extension(key, security.extensions[key]))
      out.push_back({path + "saslExtensions",
                     "needs names of letters other than auth, and printable values"});
  }
  if (!security.type.empty() && !is_iam && security.user_secret.empty())
    out.push_back({path + "secretName", "is required"});
  if (security.type == "oauth" && security.token_url.empty())
    out.push_back({path + "tokenEndpointUri", "is required for oauth"});
  for (const char* field : {"tokenEndpointUri", "scope", "saslExtensions"}) {
    if (security.type != "oauth" && user.contains(field))
      out.push_back({path + field, "requires type oauth"});
  }
  if (!is_iam && !security.region.empty())
    out.push_back({path + "region", "requires type aws-msk-iam"});
  if (is_iam && !security.has_tls)
    out.push_back({"spec.source.tls", "is required for aws-msk-iam"});
  if (security.type == "tls" && !security.has_tls)
    out.push_back({"spec.source.tls", "is required for authentication by a client certificate"});
  return security;
}

LinkRequest read_link_request(const Json& given, std::vector<Problem>& out) {
  const std::string action = text_at(given, {"action"});
  LinkRequest request{.topics = link_texts(list_at(given, {"topics"})),
                      .timeout_ms = span_ms(text_at(given, {"timeout"}))};
  if (action == "Failover") request.action = LinkAction::kFailover;
  if (action == "Resync") request.action = LinkAction::kResync;
  if (action == "Reverse") request.action = LinkAction::kReverse;
  const bool reverses = request.action == LinkAction::kReverse;
  if (reverses && !request.topics.empty())
    out.push_back({"spec.request.topics", "must not be set, because Reverse uses spec.topics"});
  if (!reverses && request.topics.empty())
    out.push_back({"spec.request.topics", "is required; use [\"*\"] for all topics"});
  if ((reverses || request.action == LinkAction::kResync) && !flag_at(given, {"discardRecords"}))
    out.push_back({"spec.request.discardRecords",
                   "must be true, because " + action + " discards records that the source lacks"});
  return request;
}

}  // namespace

const Json& link_schema() {
  static const Json kSchema = object(
      "A ClusterLink mirrors topics, group offsets and ACLs of another cluster into a Moldau "
      "cluster.",
      {{"spec", link_fields()}, {"status", link_status()}}, {"spec"});
  return kSchema;
}

std::string link_name(const Json& resource) { return text_at(resource, {"metadata", "name"}); }

std::vector<std::string> link_patterns(const Json& resource, std::string_view field) {
  return link_texts(list_at(resource, {"spec", field}));
}

std::expected<LinkSpec, std::vector<Problem>> link_spec(const Json& resource) {
  const Json& fields = object_at(link_schema(), {"properties", "spec"});
  const Json spec = with_defaults(fields, object_at(resource, {"spec"}));
  auto problems = check(fields, spec, "spec");
  if (!problems.empty()) return std::unexpected(std::move(problems));
  const Json& source = object_at(spec, {"source"});
  LinkSpec out{
      .settings = {.source = read_link_addresses(text_at(source, {"bootstrapServers"}), problems),
                   .topics = link_patterns(resource, "topics"),
                   .excluded_topics = link_patterns(resource, "excludeTopics"),
                   .groups = link_patterns(resource, "groups"),
                   .excluded_groups = link_patterns(resource, "excludeGroups"),
                   .acls = flag_at(spec, {"acls"}),
                   .forward_writes = flag_at(spec, {"forwardWrites"}),
                   .bytes_per_second = number_at(spec, {"throttleBytesPerSecond"}),
                   .paused = flag_at(spec, {"paused"}),
                   .tier_mirrors = flag_at(spec, {"tierMirrors"})},
      .security = read_link_security(source, problems)};
  if (out.security.has_tls || !out.security.type.empty())
    out.settings.credentials = link_name(resource);
  if (const Json* request = find(spec, {"request"}))
    out.request = read_link_request(*request, problems);
  if (!problems.empty()) return std::unexpected(std::move(problems));
  return out;
}

}  // namespace kube
