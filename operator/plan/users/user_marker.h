// A marker records, in the cluster's own metadata, that a User manages a principal. It is an ACL of
// the principal kMarkerUser that denies, so it permits nothing. It is written in one change with
// the user's password and ACLs, and is restored with them. docs/decisions/0026-user-markers.md says
// why it is an ACL. This code is pure.
#pragma once

#include <optional>
#include <string>

#include "common/auth/acl.h"
#include "operator/plan/action.h"

namespace kube {

struct UserMarker {
  std::string name_space;  // This is the User's namespace.
  std::string user;
  bool has_password = false;  // If false, the operator did not set the user's password.

  static UserMarker of(const Json& resource);
  // Returns nothing if the ACL is not a marker.
  static std::optional<UserMarker> read(const auth::Acl& acl);
  auth::Acl acl() const;
};

// Whether one of its markers says that the operator set the user's password.
bool has_managed_password(const UserSeen& seen);
// Removes all that the operator manages of a user, and its markers.
AlterUser removal_of(const UserMarker& marker, UserSeen seen);

// Whether the User `resource` manages the marked user of `cluster`, or is about to.
bool manages(const Json& resource, const Json& cluster, const UserMarker& marker);

}  // namespace kube
