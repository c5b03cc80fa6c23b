// Defines the custom resource ClusterLink, which mirrors another cluster's topics into a Cluster,
// and reads its spec. This code is pure.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/types/schema.h"

namespace kube {

// These are the settings of a link as the controllers store them.
struct LinkSettings {
  std::vector<std::string> source;
  std::string credentials;  // It names a file on the brokers, or is empty.
  std::vector<std::string> topics;
  std::vector<std::string> excluded_topics;
  std::vector<std::string> groups;
  std::vector<std::string> excluded_groups;
  bool acls = false;
  bool forward_writes = false;
  std::int64_t bytes_per_second = 0;
  bool paused = false;
  bool reverse = false;
  bool tier_mirrors = false;
  friend bool operator==(const LinkSettings&, const LinkSettings&) = default;
};

// This says how the brokers connect to the source, and which Secrets they need for it.
struct LinkSecurity {
  bool has_tls = false;
  std::string ca_secret;  // Without it, the CAs of the brokers' image are trusted.
  std::string ca_key;
  std::string type;  // This is the type of authentication. It is empty if there is none.
  std::string user_secret;
  std::string username;  // If it is empty, the Secret provides the name.
  std::string password_key;
  // These are for the type oauth.
  std::string token_url;
  std::string scope;
  std::map<std::string, std::string> extensions;
  std::string region;  // This is for the type aws-msk-iam.
};

enum class LinkAction : std::uint8_t { kPromote, kFailover, kResync, kReverse };

struct LinkRequest {
  LinkAction action = LinkAction::kPromote;
  std::vector<std::string> topics;
  std::int64_t timeout_ms = 0;
};

struct LinkSpec {
  LinkSettings settings;  // Its `reverse` is false, because only a request sets that.
  LinkSecurity security;
  std::optional<LinkRequest> request;
};

// Returns the OpenAPI v3 schema of the whole resource, without apiVersion, kind and metadata.
const Json& link_schema();
std::expected<LinkSpec, std::vector<Problem>> link_spec(const Json& resource);

// Returns the name of the link in the cluster, which is the resource's own.
std::string link_name(const Json& resource);
// Returns the patterns in that field of the spec, even if the spec is invalid.
std::vector<std::string> link_patterns(const Json& resource, std::string_view field);

}  // namespace kube
