// The custom resource User: its schema, and its spec as a value. Pure.
#pragma once

#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/auth/acl.h"
#include "common/auth/quota.h"
#include "operator/types/schema.h"

namespace kube {

struct UserSpec {
  enum class Type : std::uint8_t { kScram, kTls, kServiceAccount, kExternal };
  Type type = Type::kScram;
  std::string secret;
  std::string listener;         // empty: the first that fits
  std::string password_secret;  // empty: the operator makes a password
  std::string password_key;
  std::int64_t overlap_ms = 0;
  std::set<auth::Acl> acls;
  std::map<auth::QuotaKind, double> quotas;
};

// OpenAPI v3 of the whole resource, without apiVersion, kind and metadata.
const Json& user_schema();
std::expected<UserSpec, std::vector<Problem>> user_spec(const Json& resource);

// These hold for a spec that is not valid too, and never change.
// The namespace and the name of its Cluster.
std::pair<std::string, std::string> cluster_of_user(const Json& resource);
// As brokers know it. From another namespace it has that one's name in it, so that nobody there can
// take over a user of others.
std::string user_name(const Json& resource);

}  // namespace kube
