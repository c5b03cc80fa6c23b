// Applies AclRecord, CredentialRecord and QuotaRecord, and writes them to snapshots.
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/records.h"

namespace meta {
namespace {

std::optional<std::string> if_given(bool is_given, const std::string& text) {
  return is_given ? std::optional(text) : std::nullopt;
}

std::int64_t framed_size(const google::protobuf::MessageLite& record) {
  return 8 + static_cast<std::int64_t>(record.ByteSizeLong());
}
std::int64_t access_footprint(const auth::Acl& acl, std::monostate) {
  return framed_size(record_of(acl));
}
std::int64_t access_footprint(const std::pair<std::string, auth::Mechanism>& key,
                              const auth::Credential& credential) {
  return framed_size(record_of(key.first, credential));
}
std::int64_t access_footprint(const auth::QuotaKey& key, double value) {
  return framed_size(record_of(key, value));
}

}  // namespace

std::map<std::string, std::int64_t> access_footprints(const Access& access) {
  std::map<std::string, std::int64_t> bytes;
  for (const auto& [acl, none] : access.acls) bytes[acl.principal] += access_footprint(acl, none);
  for (const auto& [key, credential] : access.credentials) {
    // The empty name holds the cluster's own secret.
    if (!key.first.empty()) bytes["User:" + key.first] += access_footprint(key, credential);
  }
  for (const auto& [key, value] : access.quotas)
    bytes[key.entity.to_string()] += access_footprint(key, value);
  return bytes;
}

std::shared_ptr<const Access> no_access() { return std::make_shared<Access>(); }

bool operator==(const Access& a, const Access& b) {
  const auto same = [](const auto& x, const auto& y) {
    return x.key == y.key && x.value == y.value;
  };
  const auto& [acls, credentials, quotas, link_acls] = a;
  return std::ranges::equal(acls, b.acls, same) &&
         std::ranges::equal(credentials, b.credentials, same) &&
         std::ranges::equal(quotas, b.quotas, same) &&
         std::ranges::equal(link_acls, b.link_acls, same);
}

auth::AclFilter filter_of(const proto::AclRecord& record) {
  return {if_given(record.has_principal(), record.principal()),
          if_given(record.has_host(), record.host()),
          static_cast<auth::Resource>(record.resource()),
          if_given(record.has_name(), record.name()),
          static_cast<auth::Pattern>(record.pattern()),
          static_cast<auth::Operation>(record.operation()),
          static_cast<auth::Permission>(record.permission())};
}

auth::Acl acl_of(const proto::AclRecord& record) {
  const auth::AclFilter codes = filter_of(record);
  return {record.principal(), record.host(),   codes.resource,  record.name(),
          codes.pattern,      codes.operation, codes.permission};
}

auth::Credential credential_of(const proto::CredentialRecord& record) {
  return {static_cast<auth::Mechanism>(record.mechanism()),
          record.iterations(),
          record.salt(),
          record.stored_key(),
          record.server_key(),
          {record.former_stored_key(), record.former_server_key(), record.former_until_ms()}};
}

auth::QuotaKey quota_of(const proto::QuotaRecord& record) {
  return {{if_given(record.has_user(), record.user()),
           if_given(record.has_client_id(), record.client_id()),
           if_given(record.has_ip(), record.ip())},
          static_cast<auth::QuotaKind>(record.kind())};
}

proto::AclRecord record_of(const auth::AclFilter& filter) {
  proto::AclRecord record;
  if (filter.principal) record.set_principal(*filter.principal);
  if (filter.host) record.set_host(*filter.host);
  if (filter.name) record.set_name(*filter.name);
  record.set_resource(std::to_underlying(filter.resource));
  record.set_pattern(std::to_underlying(filter.pattern));
  record.set_operation(std::to_underlying(filter.operation));
  record.set_permission(std::to_underlying(filter.permission));
  return record;
}

proto::AclRecord record_of(const auth::Acl& acl) {
  return record_of(auth::AclFilter{acl.principal, acl.host, acl.resource, acl.name, acl.pattern,
                                   acl.operation, acl.permission});
}

proto::CredentialRecord record_of(const std::string& user, const auth::Credential& credential) {
  proto::CredentialRecord record;
  record.set_user(user);
  record.set_mechanism(std::to_underlying(credential.mechanism));
  record.set_iterations(credential.iterations);
  record.set_salt(credential.salt);
  record.set_stored_key(credential.stored_key);
  record.set_server_key(credential.server_key);
  record.set_former_stored_key(credential.former.stored_key);
  record.set_former_server_key(credential.former.server_key);
  record.set_former_until_ms(credential.former.until_ms);
  return record;
}

proto::QuotaRecord record_of(const auth::QuotaKey& key, std::optional<double> value) {
  proto::QuotaRecord record;
  if (key.entity.user) record.set_user(*key.entity.user);
  if (key.entity.client_id) record.set_client_id(*key.entity.client_id);
  if (key.entity.ip) record.set_ip(*key.entity.ip);
  record.set_kind(std::to_underlying(key.kind));
  if (value) record.set_value(*value);
  return record;
}

void put_access(const Access& access, proto::Snapshot& out) {
  for (const auto& [acl, nothing] : access.acls) *out.add_records()->mutable_acl() = record_of(acl);
  for (const auto& [key, credential] : access.credentials) {
    *out.add_records()->mutable_credential() = record_of(key.first, credential);
  }
  for (const auto& [key, value] : access.quotas)
    *out.add_records()->mutable_quota() = record_of(key, value);
}

Access& Builder::change_access() {
  if (access_ == nullptr) next_->access_ = access_ = std::make_shared<Access>(*base_->access_);
  return *access_;
}

ApplyResult<void> Builder::apply_access(const proto::Record& record) {
  Access& access = change_access();
  std::int64_t& footprint = next_->footprint_.access;
  const auto put = [&](auto& map, bool removed, const auto& key, const auto& value) {
    if (const auto* before = map.find(key)) footprint -= access_footprint(key, *before);
    if (removed) {
      map.erase(key);
    } else {
      footprint += access_footprint(key, value);
      map.set(key, value);
    }
  };
  if (record.has_acl()) {
    const auth::Acl acl = acl_of(record.acl());
    put(access.acls, record.acl().removed(), acl, std::monostate());
    // If somebody creates the same ACL later, no link may remove it.
    if (record.acl().removed()) {
      for (const auto& [name, link] : *next_->links_) access.link_acls.erase(std::pair(name, acl));
    }
  } else if (record.has_credential()) {
    const auth::Credential credential = credential_of(record.credential());
    put(access.credentials, record.credential().removed(),
        std::pair(record.credential().user(), credential.mechanism), credential);
  } else {
    const auth::QuotaKey key = quota_of(record.quota());
    if (key.kind > auth::QuotaKind::kConnection)
      return too_new("a quota type that this release does not support");
    put(access.quotas, !record.quota().has_value(), key, record.quota().value());
  }
  return {};
}

}  // namespace meta
