// The client at the other end of a connection, with its permissions and quotas. Only the
// connection's reactor uses it.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "broker/access/client_traffic.h"
#include "broker/access/quotas.h"
#include "common/auth/permissions.h"
#include "common/base/diag.h"
#include "common/base/node_identity.h"

namespace broker {

class AccessControl;
struct Listener;

// A caller has no permissions until it is named.
class Caller {
 public:
  Caller(AccessControl& access_control, Listener& listener, const std::string& host);
  void name_user(std::string user);
  void name_broker(const base::NodeIdentity& node);
  // The session calls this before each request. It costs two comparisons unless something has
  // changed.
  void refresh(std::string_view client_id, base::Instant now);

  Listener& listener() const { return listener_; }
  const std::string& host() const { return host_; }
  const std::string& user() const { return user_; }
  const auth::Permissions& permissions() const { return permissions_; }
  const Quota& quota(auth::QuotaKind kind) const { return quotas_[static_cast<std::size_t>(kind)]; }
  // This is null for brokers and before authentication.
  ClientTraffic::Counts* traffic() const { return traffic_.get(); }
  // Returns whether the caller may act as the broker with this ID, or as any broker without an ID.
  bool is_broker(std::optional<std::int32_t> id) const;
  // Returns whether the caller appears to be another broker. Only a node certificate proves that.
  bool is_peer() const;

  // Writes a line with the caller's identity to the audit log. An unsecured cluster writes none.
  void audit(base::Diag::Level level, std::string_view what, base::Diag::Details details) const;
  // These count the event too.
  void audit_denial(base::Diag::Details details) const;
  void audit_failed_authentication(base::Diag::Details details) const;
  void audit_change(std::string_view what, base::Diag::Details details) const;

 private:
  AccessControl& access_control_;
  Listener& listener_;
  const std::string host_;
  std::string user_;
  std::string client_id_;
  std::optional<std::int32_t> broker_id_;  // It comes from the node certificate.
  std::uint64_t version_ = 0;
  auth::Permissions permissions_;
  std::shared_ptr<ClientTraffic::Counts> traffic_;
  std::array<Quota, 4> quotas_;
};

}  // namespace broker
