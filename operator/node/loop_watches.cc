// This part of Operator decides which kinds are watched, and reports on those watches.
#include <algorithm>
#include <array>

#include "operator/node/loop.h"
#include "operator/node/users/tenancy.h"
#include "operator/plan/labels.h"
#include "operator/plan/names.h"

namespace kube {
namespace {

constexpr std::array kGatewayKinds = {&kDeployments, &kIngresses, &kServiceAccounts};

}  // namespace

void Operator::start() {
  std::vector<std::string> namespaces = config_.namespaces;
  if (namespaces.empty()) namespaces.emplace_back();
  for (const std::string& ns : namespaces) {
    // What was made for a Cluster is known before the Cluster is.
    for (const Kind* each :
         {&kPods, &kVolumeClaims, &kServices, &kConfigMaps, &kDisruptionBudgets}) {
      follow(*each, ns, label::kCluster);
    }
    for (const ResourceKind& each : resource_kinds()) {
      if (watches(each)) follow(*each.api, ns, "", each.is_optional);
    }
    follow(kPolicies, ns, label::kCluster, true);
  }
  watch_health();
}

void Operator::follow(const Kind& kind, const std::string& ns, const std::string& selector,
                      bool is_optional) {
  if (follower_of(kind, ns) != nullptr) return;
  informers_.push_back(std::make_unique<Informer>(
      seams_.executor, seams_.api, seams_.diag,
      seams_.random.split(std::string(kind.plural) + "/" + ns),
      Informer::Scope{
          .kind = &kind, .ns = ns, .label_selector = selector, .is_optional = is_optional},
      *caches_.of(kind),
      [this, &kind](const Json& object, bool gone) { changed(kind, object, gone); }));
  informers_.back()->start();
}

const Informer* Operator::follower_of(const Kind& kind, const std::string& ns) const {
  for (const auto& each : informers_) {
    if (each->scope().kind == &kind && (each->scope().ns.empty() || each->scope().ns == ns))
      return each.get();
  }
  return nullptr;
}

// Most Kubernetes clusters have neither kind.
void Operator::follow_routes(const Json& cluster) {
  const std::string ns = config_.namespaces.empty() ? "" : meta_namespace(cluster);
  for (const Json& each : list_at(cluster, {"spec", "listeners"})) {
    const std::string type = text_at(each, {"type"});
    const bool is_early = text_at(each, {"gateway", "routeVersion"}) == kEarlyTlsRoutes.version;
    if (type == "route") follow(kRoutes, ns, label::kCluster, true);
    if (type == "tlsRoute")
      follow(is_early ? kEarlyTlsRoutes : kTlsRoutes, ns, label::kCluster, true);
  }
}

// These watches are not optional, so no User is planned before they are complete.
void Operator::follow_namespaces(const Json& cluster) {
  if (follower_of(kNamespaceCas, meta_namespace(cluster)) != nullptr ||
      !tenants_of(caches_, cluster).grants_prefixes())
    return;
  if (config_.namespaces.empty()) follow(kNamespaceCas, "", "");
  for (const std::string& ns : config_.namespaces) follow(kNamespaceCas, ns, "");
}

void Operator::namespace_changed() {
  caches_.clusters.each([&](const Json& cluster) {
    if (tenants_of(caches_, cluster).grants_prefixes())
      sweep_soon(meta_namespace(cluster), meta_name(cluster));
  });
}

void Operator::follow_accounts(const Json& cluster) {
  if (find(cluster, {"spec", "tieredStorage", "serviceAccount"}) == nullptr) return;
  follow(kServiceAccounts, config_.namespaces.empty() ? "" : meta_namespace(cluster),
         label::kCluster, true);
}

// Each watch costs a connection, so these begin with the first gateway. The Service is the last
// object of a gateway to be removed. An operator of an earlier release deletes that Service, but
// leaves the Deployment and the budget.
void Operator::follow_gateway(const Json& cluster) {
  const Names names(cluster);
  if (find(cluster, {"spec", "gateway"}) == nullptr &&
      find(cluster, {"status", "gateway"}) == nullptr &&
      !caches_.services.find(names.name_space(), names.gateway()) &&
      !caches_.budgets.find(names.name_space(), names.gateway()))
    return;
  for (const Kind* each : kGatewayKinds)
    follow(*each, config_.namespaces.empty() ? "" : names.name_space(), label::kCluster, true);
}

Listing Operator::listing_of(const Kind& kind, const std::string& ns) const {
  const ResourceKind* own = resource_kind(kind);
  if (own != nullptr && !watches(*own)) return Listing::kComplete;
  const Informer* informer = follower_of(kind, ns);
  if (informer == nullptr) return Listing::kPending;
  if (informer->synced()) return Listing::kComplete;
  return informer->is_missing() ? Listing::kDenied : Listing::kPending;
}

void Operator::note_unlisted_kinds(ClusterHave& have) const {
  const auto note = [&](const Kind& kind) {
    const Listing listing = listing_of(kind, meta_namespace(have.resource));
    if (listing == Listing::kDenied) have.denied_kinds.emplace(kind.name);
    if (listing == Listing::kPending) have.unlisted_kinds.emplace(kind.name);
  };
  for (const Kind* each : kGatewayKinds) note(*each);
  note(kUsers);
}

bool Operator::synced() const {
  return std::ranges::all_of(informers_, [](const auto& each) {
    // What is not known of routes and policies is only applied once more.
    return each->synced() || each->is_missing() ||
           (each->scope().is_optional && resource_kind(*each->scope().kind) == nullptr);
  });
}

std::string Operator::trouble() const {
  for (const auto& each : informers_) {
    if (!each->trouble().empty() && !each->scope().is_optional) {
      return std::string(each->scope().kind->plural) + ": " + each->trouble();
    }
  }
  return "";
}

}  // namespace kube
