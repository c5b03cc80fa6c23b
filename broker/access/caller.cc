#include "broker/access/caller.h"

#include "broker/access/access_control.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

constexpr std::size_t kAuditValueBytesMax = 300;

}  // namespace

Caller::Caller(AccessControl& access_control, Listener& listener, const std::string& host)
    : access_control_(access_control), listener_(listener), host_(auth::canonical_host(host)) {}

void Caller::name_user(std::string user) {
  user_ = std::move(user);
  version_ = 0;
}

void Caller::name_broker(const base::NodeIdentity& node) {
  user_ = node.uri();
  broker_id_ = node.id;
  permissions_ = auth::Permissions::unlimited();
}

void Caller::refresh(std::string_view client_id, base::Instant now) {
  const std::uint64_t version =
      MUTANT("connections-keep-their-rights") ? 1 : access_control_.version();
  if (version == version_ && client_id == client_id_) return;
  // An unauthenticated client cannot make the broker keep a long client ID.
  client_id_ = user_.empty() ? client_id.substr(0, kAuditValueBytesMax) : client_id;
  version_ = version;
  if (user_.empty() || broker_id_) return;
  traffic_ = access_control_.traffic.of(
      {.user = user_, .client_id = client_id_.substr(0, kAuditValueBytesMax), .host = host_});
  permissions_ = access_control_.permissions_of("User:" + user_, host_);
  const auto access = access_control_.access();
  quotas_ = {};
  for (std::size_t kind = 0; kind < quotas_.size() && !access->quotas.empty(); ++kind) {
    quotas_[kind] = access_control_.quotas.of_client(*access, static_cast<auth::QuotaKind>(kind),
                                                     user_, client_id_, now);
  }
}

bool Caller::is_broker(std::optional<std::int32_t> id) const {
  if (broker_id_) return !id || id == broker_id_;
  if (access_control_.is_open) return true;
  return access_control_.settings.node_tls != config::NodeTls::kRequire &&
         listener_.settings->is_between_brokers &&
         permissions_.allows(auth::Operation::kClusterAction, auth::Resource::kCluster,
                             auth::kClusterName);
}

bool Caller::is_peer() const {
  return broker_id_ || (client_id_.starts_with("broker-") && is_broker(std::nullopt));
}

void Caller::audit(base::Diag::Level level, std::string_view what,
                   base::Diag::Details details) const {
  if (access_control_.is_open) return;
  if (!user_.empty())
    details.emplace(details.begin(), "principal", (broker_id_ ? "" : "User:") + user_);
  details.insert(details.end(),
                 {{"host", host_}, {"client", client_id_}, {"listener", listener_.settings->name}});
  for (auto& [key, value] : details) {
    if (value.size() <= kAuditValueBytesMax) continue;
    std::size_t end = kAuditValueBytesMax;
    while (end > 0 && (value[end] & 0xC0) == 0x80) --end;  // Keep UTF-8 characters whole.
    value.replace(end, std::string::npos, "...");
  }
  access_control_.diag.write(level, "audit", what, details);
}

void Caller::audit_denial(base::Diag::Details details) const {
  ++listener_.denials;
  audit(base::Diag::Level::kWarn, "denied", std::move(details));
}

void Caller::audit_failed_authentication(base::Diag::Details details) const {
  ++listener_.failed_authentications;
  // Rules over audit logs match the message "login failed", so the usual term goes beside it.
  details.emplace(details.begin(), "event", "authentication failed");
  audit(base::Diag::Level::kWarn, "login failed", std::move(details));
}

void Caller::audit_change(std::string_view what, base::Diag::Details details) const {
  ++listener_.changes;
  audit(base::Diag::Level::kInfo, what, std::move(details));
}

}  // namespace broker
