// This file gathers the inputs of a Schema's plan.
#include <set>
#include <utility>

#include "common/base/base64.h"
#include "common/io/http_redirect.h"
#include "operator/node/users/tenancy.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/gateway/subject_plan.h"
#include "operator/plan/labels.h"
#include "operator/plan/ownership.h"
#include "operator/plan/topics/topic.h"

namespace kube {
namespace {

Readiness gateway_unreachable(std::string why) {
  return Readiness::pending(reason::kGatewayUnreachable, std::move(why));
}

// Returns null unless the gateway has a ready Pod behind a Service of its own.
JsonPtr serving_gateway(const Caches& caches, const Names& names) {
  const JsonPtr deployment = caches.deployments.find(names.name_space(), names.gateway());
  JsonPtr service = caches.services.find(names.name_space(), names.gateway());
  const bool serves = rollout_of(deployment.get()).ready > 0 && service &&
                      is_ours(names, *service) && is_gateway_object(*service);
  return serves ? service : nullptr;
}

// The operator calls as the gateway's own user, who may write the registry's topic and is therefore
// its administrator.
io::Task<std::expected<std::string, Readiness>> gateway_authorization(Secrets* secrets, Names names,
                                                                      const ClusterSpec* spec) {
  const auto listener = gateway_listener(*spec);
  if (!listener)
    co_return std::unexpected(Readiness::failed(reason::kNoListener, listener.error()));
  if (!spec->security.enabled) co_return "";
  if ((*listener)->authentication == "serviceAccount")
    co_return std::unexpected(Readiness::failed(
        reason::kNoListener,
        "The operator has no token for the gateway's listener " + (*listener)->name +
            ". Schema resources need a gateway on a listener with authentication scram or oauth."));
  if ((*listener)->authentication == "oauth") {
    const std::string& name = spec->gateway->token_secret;
    const SecretSeen seen = co_await secrets->read(names.name_space(), name);
    if (seen.is_transient) co_return std::unexpected(gateway_unreachable(seen.refusal));
    if (auto why = why_not_shared(name, seen))
      co_return std::unexpected(Readiness::failed(reason::kSecretRefused, std::move(*why)));
    std::string token = data_of(seen)["token"];
    token.erase(token.find_last_not_of("\r\n") + 1);
    co_return "Bearer " + token;
  }
  const SecretSeen seen = co_await secrets->read(names.name_space(), names.gateway_user_secret());
  const std::string password = data_of(seen)["password"];
  if (password.empty() || !is_ours(names, seen.object))
    co_return std::unexpected(gateway_unreachable("The gateway's User has no password yet."));
  co_return "Basic " + base::to_base64(names.gateway() + ":" + password);
}

io::Task<std::expected<HttpPeer, Readiness>> reach_gateway(const Sources* sources, Names names,
                                                           const ClusterSpec* spec) {
  auto authorization = co_await gateway_authorization(&sources->secrets, names, spec);
  if (!authorization) co_return std::unexpected(std::move(authorization.error()));
  const JsonPtr service = serving_gateway(sources->caches, names);
  if (!service || !sources->send_http)
    co_return std::unexpected(gateway_unreachable("The gateway has no ready Pod."));
  const GatewaySpec& gateway = *spec->gateway;
  // A password must not be sent in plaintext while a change to TLS is still waiting.
  if (serves_tls(*service) != gateway.has_tls)
    co_return std::unexpected(gateway_unreachable("The gateway's TLS settings are being changed."));
  const io::HttpEndpoint endpoint{
      .has_tls = gateway.has_tls,
      .host = text_at(gateway.fields, {"tls", "hostName"}, names.address(names.gateway())),
      .port = port::kGateway};
  HttpPeer out{.send = sources->send_http,
               .target = {.address = text_at(*service, {"spec", "clusterIP"})},
               .origin = endpoint.origin(),
               .authorization = std::move(*authorization)};
  if (!gateway.has_tls) co_return out;
  const bool is_own = !gateway.tls_secret.empty();
  const std::string name = is_own ? gateway.tls_secret : names.trust();
  const SecretSeen seen = co_await sources->secrets.read(names.name_space(), name);
  if (is_own && why_not_shared(name, seen)) co_return out;
  SecretData data = data_of(seen);
  out.target.ca_pem = data["ca.crt"] + "\n" + data["tls.crt"];
  co_return out;
}

// Whether following the references without a version leads back to the Schema's own subject.
bool has_reference_cycle(const Caches& caches, const JsonPtr& resource) {
  const auto [ns, cluster] = home_of_topic(*resource);
  std::set<std::string> reached;
  std::vector<JsonPtr> open{resource};
  while (!open.empty()) {
    const JsonPtr next = std::move(open.back());
    open.pop_back();
    for (const Json& each : list_at(*next, {"spec", "references"})) {
      const std::string subject = text_at(each, {"subject"});
      if (each.contains("version") || !reached.insert(subject).second) continue;
      // A Schema of another namespace must not be able to block this one.
      for (JsonPtr& other : caches.of(Sort::kSchema).of(subject_index(ns, cluster, subject))) {
        if (meta_namespace(*other) == ns || meta_namespace(*other) == meta_namespace(*resource))
          open.push_back(std::move(other));
      }
    }
  }
  return reached.contains(subject_name(*resource));
}

// A Schema without a grant for its subject causes no conflict, as with Topics.
void add_schema_rivals(const Caches& caches, const Tenants& tenants, SubjectHave& have) {
  const auto grant_of = [&](const Json& each) { return tenants.topic_grant(meta_namespace(each)); };
  have.grant = grant_of(have.resource);
  std::vector<JsonPtr> all = caches.same_subject(Sort::kSchema, have.resource);
  std::erase_if(all, [&](const JsonPtr& each) {
    return check_subject_grant(*each, subject_name(*each), grant_of(*each)).has_value();
  });
  have.rivals = rivals_of(all, have.resource);
}

}  // namespace

io::Task<Proposal> propose_schema(const Sources* sources, JsonPtr resource,
                                  std::vector<Failure> failures) {
  const Caches& caches = sources->caches;
  const auto [ns, name] = home_of_topic(*resource);
  SubjectHave have{.resource = *resource,
                   .spec = subject_spec(*resource),
                   .failures = std::move(failures),
                   .has_reference_cycle = has_reference_cycle(caches, resource)};
  const JsonPtr cluster = caches.clusters.find(ns, name);
  have.has_cluster = cluster && !is_being_deleted(*cluster);
  Tenancy tenancy;
  if (have.has_cluster) {
    tenancy = co_await observe_tenants(sources, cluster, resource);
    const JsonPtr saved = caches.config_maps.find(ns, Names(*cluster).saved_state());
    SpecInForce in_force = spec_in_force(*cluster, saved.get());
    have.cluster_spec = std::move(in_force.spec);
    if (have.cluster_spec)
      add_schema_rivals(caches, Tenants(in_force.fields, ns, tenancy.seen), have);
  }
  Proposal out;
  if (!tenancy.error.empty()) {
    out.control = sources->observer.control(ns, name);
    have.no_access = Readiness::pending(
        reason::kGatewayUnreachable, "The Cluster's tenants cannot be checked: " + tenancy.error);
  } else if (have.cluster_spec && have.cluster_spec->gateway) {
    auto peer = co_await reach_gateway(sources, Names(*cluster), &*have.cluster_spec);
    if (peer) {
      out.peer = std::make_shared<const HttpPeer>(std::move(*peer));
    } else {
      have.no_access = std::move(peer.error());
    }
  }
  // A plan asks each question once, and their number is bounded by the Schema's references.
  SubjectStep step = plan_subject(have, sources->clock.wall_ms());
  while (step.question) {
    HttpAnswer answer = co_await out.peer->ask(*step.question);
    if (answer.body.is_object())
      answer.body.erase("schema");  // Plans do not read this large field.
    have.answers[step.question->what] = std::move(answer);
    step = plan_subject(have, sources->clock.wall_ms());
  }
  out.plan = std::move(step.plan);
  tenancy.amend(!have.failures.empty(), out.plan);
  co_return out;
}

io::Task<std::string> poll_gateway(const Sources* sources, JsonPtr cluster) {
  const Names names(*cluster);
  const JsonPtr service = serving_gateway(sources->caches, names);
  if (!service) co_return "";
  const JsonPtr deployment = sources->caches.deployments.find(names.name_space(), names.gateway());
  const Rollout rollout = rollout_of(deployment.get());
  co_return hash_of({meta_version(*service), rollout.has_old_pods ? "" : rollout.revision});
}

}  // namespace kube
