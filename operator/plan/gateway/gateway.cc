#include "operator/plan/gateway/gateway.h"

#include <algorithm>
#include <utility>

#include "operator/plan/cluster/nodes.h"
#include "operator/plan/labels.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/users/user_secret.h"

namespace kube {
namespace {

bool is_internal(const ListenerSpec& listener) {
  return listener.type == ListenerSpec::Type::kInternal;
}

bool suits_sign_on(const GatewaySpec& gateway, const ListenerSpec& listener) {
  return !gateway.fields.contains("oidc") || listener.fields.contains("oauth");
}

// Returns an empty string if the gateway can use the listener.
std::string why_unusable(const ClusterSpec& spec, const GatewaySpec& gateway,
                         const ListenerSpec& listener) {
  const std::string called = "The gateway cannot use the listener " + listener.name + ", because ";
  if (!is_internal(listener)) return called + "its type is not internal.";
  if (!spec.security.enabled) return "";
  if (gateway.validates_schemas && listener.authentication != "scram")
    return called +
           "the brokers have no token with which they could ask the gateway for schemas. "
           "spec.gateway.schemaValidation needs a listener with authentication: scram.";
  if (!suits_sign_on(gateway, listener))
    return called +
           "it accepts no tokens of an identity provider, which spec.gateway.oidc needs. Add the "
           "field oauth to an internal listener with authentication: scram.";
  if (listener.authentication == "oauth" && gateway.token_secret.empty())
    return called +
           "it needs a token of its own there. Set spec.gateway.tokenSecretName, or add an "
           "internal listener with authentication: scram.";
  if (listener.authentication == "tls" || listener.authentication == "none")
    return called +
           "callers cannot authenticate there with a password or a token. Choose a listener with "
           "authentication scram, serviceAccount or oauth.";
  return "";
}

const ListenerSpec* default_listener(const ClusterSpec& spec) {
  if (!spec.security.enabled) return &spec.listeners.front();
  const ListenerSpec* unsuited = nullptr;  // If there is no other, the error explains its flaw.
  for (const char* authentication : {"scram", "serviceAccount", "oauth"}) {
    for (const ListenerSpec& each : spec.listeners) {
      if (!is_internal(each) || each.authentication != authentication) continue;
      if (suits_sign_on(*spec.gateway, each)) return &each;
      if (unsuited == nullptr) unsuited = &each;
    }
  }
  return unsuited;
}

// Returns the last words of a container that cannot start, or an empty string.
std::string last_error_of(const Json& pod) {
  for (const Json& each : list_at(pod, {"status", "containerStatuses"})) {
    if (flag_at(each, {"ready"})) continue;
    std::string text = text_at(each, {"state", "terminated", "message"},
                               text_at(each, {"lastState", "terminated", "message"}));
    text.erase(text.find_last_not_of('\n') + 1);
    if (!text.empty()) return text.substr(text.rfind('\n') + 1);
  }
  return "";
}

}  // namespace

std::expected<const ListenerSpec*, std::string> gateway_listener(const ClusterSpec& spec) {
  if (!spec.gateway) return std::unexpected("The Cluster has no gateway.");
  const std::string& name = spec.gateway->listener;
  const auto named = std::ranges::find(spec.listeners, name, &ListenerSpec::name);
  if (!name.empty() && named == spec.listeners.end())
    return std::unexpected("spec.gateway.listener names " + name +
                           ", but there is no such listener.");
  const ListenerSpec* out = name.empty() ? default_listener(spec) : &*named;
  if (out == nullptr)
    return std::unexpected(
        "The gateway needs an internal listener on which its callers can authenticate. Add one "
        "with authentication scram, serviceAccount or oauth.");
  if (std::string why = why_unusable(spec, *spec.gateway, *out); !why.empty())
    return std::unexpected(std::move(why));
  return out;
}

Json gateway_selector(const Names& names) { return {{label::kGateway, names.cluster()}}; }

bool is_gateway_object(const Json& object) {
  return text_at(object, {"metadata", "labels", label::kComponent}) == "gateway";
}

void add_gateway_lookups(const ClusterHave& have, const ClusterSpec& spec, ClusterLookups& out) {
  if (!spec.gateway && std::ranges::none_of(have.objects, is_gateway_object)) return;
  const Names names(have.resource);
  out.secrets.push_back(names.gateway_secret());
  out.secrets.push_back(Names::tls(names.gateway()));
  if (spec.gateway && spec.security.enabled) out.secrets.push_back(names.gateway_user_secret());
  if (const auto listener = gateway_listener(spec);
      listener && !trust_secret_of(**listener).empty())
    out.secrets.push_back(trust_secret_of(**listener));
  const Json* deployment = object_called(have.objects, "Deployment", names.gateway());
  out.gateway_pods = spec.gateway && deployment != nullptr &&
                     (!rollout_of(deployment).is_complete ||
                      mounts_rack(object_at(*deployment, {"spec", "template"})));
}

std::optional<Readiness> problem_of_gateway_pod(const Json& pod) {
  const Node node{.pod = &pod};
  const PodPhase phase = phase_of(node);
  if (phase != PodPhase::kStuck && phase != PodPhase::kStarting) return std::nullopt;
  const std::string error = last_error_of(pod);
  const std::string cause = error.empty() ? complaint_of(node) : error;
  // Each container runtime has its own words around the name of the program.
  if (cause.contains("/usr/bin/moldau-gateway") &&
      (cause.contains("no such file") || cause.contains("not found")))
    return Readiness::failed(reason::kGatewayNotInImage,
                             "The image " + image_of(pod) +
                                 " does not contain moldau-gateway. Upgrade the Cluster, or name "
                                 "a newer image in spec.gateway.image.");
  if (phase != PodPhase::kStuck && error.empty()) return std::nullopt;
  return Readiness::failed(reason::kGatewayFailing,
                           "The gateway's Pod " + name_of(pod).name +
                               " cannot start: " + shortened(cause, kPodCauseBytesMax));
}

}  // namespace kube
