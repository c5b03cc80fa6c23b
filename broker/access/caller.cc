#include "broker/access/caller.h"

#include "broker/access/gate.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

constexpr std::size_t kAuditValueBytesMax = 300;

}  // namespace

Caller::Caller(Gate& gate, Door& door, const std::string& host)
    : gate_(gate), door_(door), host_(auth::canonical_host(host)) {}

void Caller::name_user(std::string user) {
  user_ = std::move(user);
  version_ = 0;
}

void Caller::name_broker(const base::NodeIdentity& node) {
  user_ = node.uri();
  broker_id_ = node.id;
  rights_ = auth::Rights::unlimited();
}

void Caller::refresh(std::string_view client_id, base::Instant now) {
  const std::uint64_t version = MUTANT("connections-keep-their-rights") ? 1 : gate_.version();
  if (version == version_ && client_id == client_id_) return;
  // Nobody unknown makes us keep a long one.
  client_id_ = user_.empty() ? client_id.substr(0, kAuditValueBytesMax) : client_id;
  version_ = version;
  if (user_.empty() || broker_id_) return;
  traffic_ = gate_.traffic.of({user_, client_id_.substr(0, kAuditValueBytesMax), host_});
  rights_ = gate_.rights_of("User:" + user_, host_);
  const auto access = gate_.access();
  quotas_ = {};
  for (std::size_t kind = 0; kind < quotas_.size() && !access->quotas.empty(); ++kind) {
    quotas_[kind] =
        gate_.quotas.of_client(*access, static_cast<auth::QuotaKind>(kind), user_, client_id_, now);
  }
}

bool Caller::is_broker(std::optional<std::int32_t> id) const {
  if (broker_id_) return !id || id == broker_id_;
  if (gate_.is_open) return true;
  return gate_.settings.node_tls != config::NodeTls::kRequire &&
         door_.settings->is_between_brokers &&
         rights_.allows(auth::Operation::kClusterAction, auth::Resource::kCluster,
                        auth::kClusterName);
}

void Caller::audit(base::Diag::Level level, std::string_view what,
                   base::Diag::Details details) const {
  if (gate_.is_open) return;
  if (!user_.empty())
    details.emplace(details.begin(), "principal", (broker_id_ ? "" : "User:") + user_);
  details.insert(details.end(),
                 {{"host", host_}, {"client", client_id_}, {"listener", door_.settings->name}});
  for (auto& [key, value] : details) {
    if (value.size() <= kAuditValueBytesMax) continue;
    std::size_t end = kAuditValueBytesMax;
    while (end > 0 && (value[end] & 0xC0) == 0x80) --end;  // not within a letter
    value.replace(end, std::string::npos, "...");
  }
  gate_.diag.write(level, "audit", what, details);
}

void Caller::audit_denial(base::Diag::Details details) const {
  ++door_.denials;
  audit(base::Diag::Level::kWarn, "denied", std::move(details));
}

}  // namespace broker
