#include "operator/plan/users/tenant_records.h"

#include <array>
#include <utility>

#include "operator/types/user.h"

namespace kube {
namespace {

// An ACL's resource name is kCompared, or one of kStates followed by NAMESPACE/PREFIX. They are
// stored, so never change them.
constexpr std::string_view kCompared = "moldau.dev/tenants/compared";
constexpr std::array<std::pair<std::string_view, std::set<PrefixClaim> TenantsSeen::*>, 3> kStates{
    {{"moldau.dev/tenants/recorded/", &TenantsSeen::recorded},
     {"moldau.dev/tenants/reserved/", &TenantsSeen::reserved},
     {"moldau.dev/tenants/declined/", &TenantsSeen::declined}}};

std::set<auth::Acl> acls_of(const TenantsSeen& tenants) {
  std::set<auth::Acl> out;
  const auto add = [&](std::string name) {
    out.insert({.principal = "User:" + std::string(kTenantsUser),
                .resource = auth::Resource::kTransactionalId,
                .name = std::move(name),
                .operation = auth::Operation::kDescribe,
                .permission = auth::Permission::kDeny});
  };
  if (tenants.is_compared) add(std::string(kCompared));
  for (const auto& [start, claims] : kStates) {
    for (const PrefixClaim& each : tenants.*claims)
      add(std::string(start) + each.name_space + "/" + each.prefix);
  }
  return out;
}

}  // namespace

std::optional<PrefixClaim> TenantsSeen::owner_of(const std::string& topic) const {
  std::optional<PrefixClaim> out;
  for (const auto* claims : {&recorded, &reserved}) {
    for (const PrefixClaim& each : *claims) {
      if (topic.starts_with(each.prefix) && (!out || each.prefix.size() > out->prefix.size()) &&
          owns_topics(each))
        out = each;
    }
  }
  return out;
}

TenantsSeen stored_tenants(const UserSeen& seen) {
  TenantsSeen out{.is_stored = true};
  for (const auth::Acl& each : seen.acls) {
    out.is_compared = out.is_compared || each.name == kCompared;
    for (const auto& [start, claims] : kStates) {
      const std::size_t slash = each.name.find('/', start.size());
      if (!each.name.starts_with(start) || slash == std::string::npos) continue;
      (out.*claims)
          .insert(
              {each.name.substr(start.size(), slash - start.size()), each.name.substr(slash + 1)});
    }
  }
  if (!out.is_compared) out.earlier = out.recorded;
  return out;
}

AlterUser change_of_tenants(const TenantsSeen& from, const TenantsSeen& to) {
  AlterUser out{.user = std::string(kTenantsUser)};
  out.from.acls = acls_of(from);
  out.to.acls = acls_of(to);
  return out;
}

}  // namespace kube
