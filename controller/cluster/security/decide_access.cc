// Decides on changes of ACLs, users and quotas.
#include "common/auth/shared_password.h"
#include "common/meta/access.h"
#include "common/meta/access_changes.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/feature_versions.h"
#include "controller/cluster/security/access_secret.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

using wire::ErrorCode;
using AccessChange = proto::AlterAccessRequest::Change;

// Kafka has the same limit for one request.
constexpr std::size_t kAccessRecordsMax = 10'000;
// This limit applies to ACLs, credentials and quotas separately, because every node keeps them in
// memory.
constexpr std::size_t kAccessEntriesMax = 200'000;
constexpr std::size_t kCredentialBytesMax = 2048;
// The filters of one request may scan this many ACLs. Heartbeats wait meanwhile.
constexpr std::size_t kScannedAclsMax = 20'000'000;
// Earlier releases would list the secret as a user.
constexpr std::int16_t kClusterSecretLevel = 6;

class AccessChanges {
 public:
  AccessChanges(const meta::Access& before, std::vector<proto::Record>& records)
      : before_(before), records_(records) {}

  Verdict<void> add(const AccessChange& change, proto::AlterAccessReply::Result& result) {
    if (change.has_refused())
      return refuse(static_cast<ErrorCode>(change.refused().code()), change.refused().message());
    Verdict<void> good;
    if (change.has_remove_matching())
      good = remove(meta::filter_of(change.remove_matching()), result);
    const auto add_all = [&](const auto& records) {
      for (const auto& each : records) {
        if (good) good = add(each);
      }
    };
    add_all(change.acls());
    add_all(change.credentials());
    if (good) add_all(meta::revoked_by(change, before_));
    add_all(change.quotas());
    return good;
  }

 private:
  Verdict<void> remove(const auth::AclFilter& filter, proto::AlterAccessReply::Result& result) {
    if (!filter.is_valid())
      return refuse(ErrorCode::kInvalidRequest,
                    "The ACL filter has an unknown resource type, pattern type, operation or "
                    "permission type.");
    auto at =
        before_.acls.lower_bound(auth::Acl{.principal = filter.principal.value_or(""), .host = ""});
    for (;
         at != before_.acls.end() && (!filter.principal || at->key.principal == *filter.principal);
         ++at) {
      if (++scanned_acls_ > kScannedAclsMax)
        return refuse(ErrorCode::kInvalidRequest, "There are too many filters in one request.");
      if (!filter.matches(at->key)) continue;
      if (records_.size() >= kAccessRecordsMax) {
        scanned_acls_ = kScannedAclsMax;
        return refuse(ErrorCode::kInvalidRequest, "One request may remove at most 10,000 ACLs.");
      }
      proto::AclRecord& record = *result.add_removed();
      record = meta::record_of(at->key);
      record.set_removed(true);
      *records_.emplace_back().mutable_acl() = record;
    }
    return {};
  }

  Verdict<void> check_capacity(const auto& map, const auto& key) const {
    if (map.size() + records_.size() <= kAccessEntriesMax || map.find(key) != nullptr) return {};
    return refuse(ErrorCode::kPolicyViolation,
                  "A cluster holds at most 200,000 each of ACLs, credentials and quotas.");
  }

  Verdict<void> add(const proto::AclRecord& record) {
    const auth::Acl acl = meta::acl_of(record);
    if (const auto why = acl.why_invalid()) return refuse(ErrorCode::kInvalidRequest, *why);
    if ((before_.acls.find(acl) == nullptr) == record.removed()) return {};
    *records_.emplace_back().mutable_acl() = record;
    return check_capacity(before_.acls, acl);
  }

  Verdict<void> add(const proto::CredentialRecord& record) {
    const std::pair key(record.user(), meta::credential_of(record).mechanism);
    if (record.user().empty())
      return refuse(ErrorCode::kUnacceptableCredential, "The user name must not be empty.");
    if (!auth::is_scram(key.second))
      return refuse(ErrorCode::kUnsupportedSaslMechanism,
                    "The mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512.");
    if (record.removed()) {
      if (before_.credentials.find(key) == nullptr)
        return refuse(ErrorCode::kResourceNotFound, "The user has no password for this mechanism.");
    } else if (record.iterations() < auth::kIterationsMin ||
               record.iterations() > auth::kIterationsMax) {
      return refuse(ErrorCode::kUnacceptableCredential,
                    "The iteration count must be between 4096 and 16384.");
    } else if (record.salt().empty() || record.ByteSizeLong() > kCredentialBytesMax) {
      return refuse(ErrorCode::kUnacceptableCredential,
                    "The salt is empty, or the user name and salt are too long.");
    }
    *records_.emplace_back().mutable_credential() = record;
    return check_capacity(before_.credentials, key);
  }

  Verdict<void> add(const proto::QuotaRecord& record) {
    auth::QuotaKey key = meta::quota_of(record);
    const auto value = record.has_value() ? std::optional(record.value()) : std::nullopt;
    if (const auto why = key.why_invalid(value)) return refuse(ErrorCode::kInvalidRequest, *why);
    if (key.entity.ip) key.entity.ip = auth::canonical_host(*key.entity.ip);
    const double* now = before_.quotas.find(key);
    if (now == nullptr ? !value : value == *now) return {};
    *records_.emplace_back().mutable_quota() = meta::record_of(key, value);
    return check_capacity(before_.quotas, key);
  }

  const meta::Access& before_;
  std::vector<proto::Record>& records_;
  std::size_t scanned_acls_ = 0;
};

}  // namespace

Decision<proto::AlterAccessReply> alter_access(const proto::AlterAccessRequest& request,
                                               const meta::Image& image) {
  Decision<proto::AlterAccessReply> out;
  if (image.level() < base::kSecurityLevel) {
    set_error(out.reply.mutable_error(),
              {ErrorCode::kUnsupportedVersion, std::string(meta::kAccessNeedsLevel)});
    return out;
  }
  AccessChanges changes(*image.access(), out.records);
  for (const AccessChange& change : request.changes()) {
    const std::size_t before = out.records.size();
    auto& result = *out.reply.add_results();
    if (const auto good = changes.add(change, result); !good) {
      out.records.resize(before);
      result.clear_removed();
      set_error(result.mutable_error(), good.error());
    }
    if (out.records.size() > kAccessRecordsMax) {
      out = {};
      set_error(out.reply.mutable_error(),
                {ErrorCode::kPolicyViolation, "One request may make at most 10,000 changes."});
      break;
    }
  }
  if (!fit_feature_version(out.records, image)) {
    out = {};
    set_error(out.reply.mutable_error(),
              {ErrorCode::kUnsupportedVersion,
               "Keeping the previous password valid requires feature version 5 (moldau.version)."});
  }
  if (request.validate_only()) out.records.clear();
  return out;
}

Decision<proto::DescribeUserReply> describe_user(const proto::DescribeUserRequest& request,
                                                 const meta::Image& image) {
  Decision<proto::DescribeUserReply> out;
  const meta::Access& access = *image.access();
  const std::string principal = "User:" + request.user();
  for (auto at = access.acls.lower_bound(auth::Acl{.principal = principal, .host = ""});
       at != access.acls.end() && at->key.principal == principal; ++at) {
    *out.reply.add_acls() = meta::record_of(at->key);
  }
  for (const auto mechanism : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512}) {
    const auto* found = access.credentials.find(std::pair(request.user(), mechanism));
    if (found != nullptr && !auth::is_revoked(*found))
      *out.reply.add_credentials() = meta::record_of(request.user(), *found);
  }
  for (std::size_t kind = 0; kind < auth::kQuotaKeys.size(); ++kind) {
    const auth::QuotaKey key{{.user = request.user()}, static_cast<auth::QuotaKind>(kind)};
    if (const double* value = access.quotas.find(key))
      *out.reply.add_quotas() = meta::record_of(key, *value);
  }
  return out;
}

std::vector<proto::Record> add_first_user(const std::vector<proto::CredentialRecord>& credentials,
                                          const meta::Image& image) {
  proto::AlterAccessRequest request;
  for (const auto& each : credentials) {
    const auth::Credential* found = image.access()->credentials.find(
        std::pair(each.user(), meta::credential_of(each).mechanism));
    // A revoked credential counts too, or the initial password would come back.
    if (found != nullptr) return {};
    *request.add_changes()->add_credentials() = each;
  }
  return alter_access(request, image).records;
}

std::vector<proto::Record> add_initial_users(
    const std::vector<proto::CredentialRecord>& credentials, const meta::Image& image) {
  if (!image.access()->credentials.empty()) return {};
  return add_first_user(credentials, image);
}

std::vector<proto::Record> add_cluster_secret(const std::string& secret, const meta::Image& image) {
  if (secret.empty() || image.level() < kClusterSecretLevel ||
      image.access()->credentials.find(std::pair(std::string(), auth::kSecretMechanism)) != nullptr)
    return {};
  std::vector<proto::Record> records(1);
  *records[0].mutable_credential() =
      meta::record_of("", auth::revoked({.mechanism = auth::kSecretMechanism, .salt = secret}));
  return records;
}

}  // namespace controller::cluster
