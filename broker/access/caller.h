// Who is at the other end of a connection, with its rights and quotas. On the connection's reactor.
#pragma once

#include <array>
#include <optional>
#include <string>

#include "broker/access/client_traffic.h"
#include "broker/access/quotas.h"
#include "common/auth/rights.h"
#include "common/base/diag.h"
#include "common/base/node_identity.h"

namespace broker {

class Gate;
struct Door;

// May do nothing until it is named.
class Caller {
 public:
  Caller(Gate& gate, Door& door, const std::string& host);
  void name_user(std::string user);
  void name_broker(const base::NodeIdentity& node);
  // Before each request. Costs two comparisons unless something has changed.
  void refresh(std::string_view client_id, base::Instant now);

  Door& door() const { return door_; }
  const std::string& host() const { return host_; }
  const std::string& user() const { return user_; }
  const auth::Rights& rights() const { return rights_; }
  const Quota& quota(auth::QuotaKind kind) const { return quotas_[static_cast<std::size_t>(kind)]; }
  // Null of brokers, and before a login.
  ClientTraffic::Counts* traffic() const { return traffic_.get(); }
  // May it do what only brokers do, as the one with this id?
  bool is_broker(std::optional<std::int32_t> id) const;

  // A line of the audit log, with who it is. An open cluster writes none.
  void audit(base::Diag::Level level, std::string_view what, base::Diag::Details details) const;
  void audit_denial(base::Diag::Details details) const;

 private:
  Gate& gate_;
  Door& door_;
  const std::string host_;
  std::string user_;
  std::string client_id_;
  std::optional<std::int32_t> broker_id_;  // by its certificate
  std::uint64_t version_ = 0;
  auth::Rights rights_;
  std::shared_ptr<ClientTraffic::Counts> traffic_;
  std::array<Quota, 4> quotas_;
};

}  // namespace broker
