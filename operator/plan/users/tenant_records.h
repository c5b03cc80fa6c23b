// A cluster stores each namespace's claims to prefixes as ACLs
// (docs/decisions/0026-user-markers.md). This code is pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "operator/plan/action.h"

namespace kube {

struct PrefixClaim {
  std::string name_space;
  std::string prefix;
  friend auto operator<=>(const PrefixClaim&, const PrefixClaim&) = default;
};

// What was observed about the tenants for the plan of one resource.
struct TenantsSeen {
  bool is_stored = false;  // The records were read from a secured cluster, even if it has none.
  // A claim is recorded before it gives any right. Its namespace then owns all names there.
  std::set<PrefixClaim> recorded;
  // A claim is reserved when its namespace is first seen, which then owns the topics there.
  std::set<PrefixClaim> reserved;
  // The prefix was in use when the claim was first seen. If the claim is also reserved, it is in
  // dispute, and no tenant gets the topics there.
  std::set<PrefixClaim> declined;
  bool is_compared = false;  // All namespaces have been examined once, for an entry *.
  // These claims were recorded before that, so their topics are not open to the examination.
  std::set<PrefixClaim> earlier;
  // These claims give nothing, for the reason in the value. They are not stored.
  std::map<PrefixClaim, std::string> refused;

  bool is_disputed(const PrefixClaim& claim) const {
    return reserved.contains(claim) && declined.contains(claim);
  }
  bool owns_topics(const PrefixClaim& claim) const {
    return recorded.contains(claim) || (reserved.contains(claim) && !declined.contains(claim));
  }
  // Returns the claim with the longest prefix among those that own the topic.
  std::optional<PrefixClaim> owner_of(const std::string& topic) const;
  friend bool operator==(const TenantsSeen&, const TenantsSeen&) = default;
};

// These translate between the claims and the ACLs of kTenantsUser.
TenantsSeen stored_tenants(const UserSeen& seen);
AlterUser change_of_tenants(const TenantsSeen& from, const TenantsSeen& to);

}  // namespace kube
