// Plans for a User: its password, rights and quotas in the cluster, then its Secret. Pure and
// without memory.
#pragma once

#include "operator/plan/action.h"
#include "operator/plan/notary.h"

namespace kube {

// On a User that has something in the cluster, so that this goes with it.
inline constexpr const char* kUserFinalizer = "moldau.dev/user";

Plan plan_user(const UserHave& have, const Notary& notary, base::WallMs now);

}  // namespace kube
