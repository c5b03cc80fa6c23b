// Holds the ACLs, users and quotas of an image, and converts them to and from records.
#pragma once

#include <string>
#include <utility>
#include <variant>

#include "common/auth/acl.h"
#include "common/auth/quota.h"
#include "common/auth/scram.h"
#include "common/meta/persistent_map.h"

namespace proto {
class AclRecord;
class CredentialRecord;
class QuotaRecord;
}  // namespace proto

namespace meta {

inline constexpr std::string_view kAccessNeedsLevel =
    "TLS, authentication, ACLs and quotas require feature version 3 (moldau.version): see `moldau "
    "cluster upgrade status`.";

struct Access {
  PersistentMap<auth::Acl, std::monostate> acls;
  PersistentMap<std::pair<std::string, auth::Mechanism>, auth::Credential> credentials;
  PersistentMap<auth::QuotaKey, double> quotas;
  // These are the ACLs that cluster links have created, by the link's name.
  PersistentMap<std::pair<std::string, auth::Acl>, std::monostate> link_acls;
  friend bool operator==(const Access& a, const Access& b);
};

auth::Acl acl_of(const proto::AclRecord& record);
auth::AclFilter filter_of(const proto::AclRecord& record);
auth::Credential credential_of(const proto::CredentialRecord& record);
auth::QuotaKey quota_of(const proto::QuotaRecord& record);

proto::AclRecord record_of(const auth::Acl& acl);
proto::AclRecord record_of(const auth::AclFilter& filter);
proto::CredentialRecord record_of(const std::string& user, const auth::Credential& credential);
proto::QuotaRecord record_of(const auth::QuotaKey& key, std::optional<double> value);

}  // namespace meta
