#include "operator/node/observe.h"

#include <algorithm>
#include <utility>

#include "operator/plan/cluster/nodes.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/labels.h"
#include "operator/plan/names.h"
#include "operator/plan/ownership.h"
#include "operator/plan/render/client_rack.h"

namespace kube {

Observer::Observer(io::Executor& executor, Api& api, Caches& caches, Secrets& secrets,
                   ConnectControl connect, OperatorSettings settings)
    : executor_(executor),
      api_(api),
      caches_(caches),
      secrets_(secrets),
      connect_(std::move(connect)),
      settings_(std::move(settings)) {}

std::shared_ptr<Control> Observer::control(const std::string& ns, const std::string& cluster) {
  const JsonPtr resource = caches_.clusters.find(ns, cluster);
  return resource && awaits_restore(*resource) ? nullptr : known(ns, cluster).control;
}

std::string Observer::why_no_control(const std::string& ns, const std::string& cluster) const {
  const JsonPtr resource = caches_.clusters.find(ns, cluster);
  return resource && awaits_restore(*resource) ? "the Cluster is being restored"
                                               : "no controller Pod is running";
}

void Observer::pods_changed(const std::string& ns, const std::string& cluster) {
  const auto at = known_.find(cluster_index(ns, cluster));
  if (at != known_.end()) at->second.stale = true;
}

void Observer::forget(const std::string& ns, const std::string& cluster) {
  known_.erase(cluster_index(ns, cluster));
}

Observer::Known& Observer::known(const std::string& ns, const std::string& cluster) {
  const std::string index = cluster_index(ns, cluster);
  Known& known = known_[index];
  if (!std::exchange(known.stale, false)) return known;
  auto addresses = controller_addresses(caches_.pods.values_of(index));
  if (known.control && addresses == known.addresses) return known;
  known.addresses = std::move(addresses);
  known.control = nullptr;
  if (auto client = connect_(ns, cluster, known.addresses, known.identity)) {
    known.control = std::make_shared<Control>(executor_, std::move(client));
  }
  return known;
}

io::Task<void> Observer::identify(JsonPtr cluster) {
  const Names names(*cluster);
  if (std::ranges::none_of(known(names.name_space(), names.cluster()).addresses,
                           &ControllerAddress::has_tls))
    co_return;
  SecretData identity = data_of(co_await secrets_.read(names.name_space(), names.operator_tls()));
  Known& now = known(names.name_space(), names.cluster());
  if (identity.empty() || identity == now.identity) co_return;
  now.identity = std::move(identity);
  now.control = nullptr;
  now.stale = true;
}

std::vector<Json> Observer::objects_of(const Json& cluster) const {
  const Names names(cluster);
  std::vector<Json> out = caches_.owned(names.name_space(), names.cluster());
  const JsonPtr user = caches_.of(Sort::kUser).find(names.name_space(), names.gateway());
  if (user && is_gateway_object(*user)) out.push_back(*user);
  std::erase_if(out, [&](const Json& each) { return !is_ours(names, each); });
  return out;
}

io::Task<void> Observer::look_up(ClusterHave& have) {
  const std::string ns = meta_namespace(have.resource);
  const ClusterLookups wanted = cluster_lookups(have);
  co_await machines_.look_up(wanted, have);
  for (const std::string& each : wanted.secrets)
    have.secrets[each] =
        co_await (wanted.uncached_secrets.contains(each) ? secrets_.read_now(ns, each)
                                                         : secrets_.read(ns, each));
  if (!wanted.gateway_pods) co_return;
  // The gateway runs without a rack, and otherwise the Pods only explain a delay. So an error is
  // ignored.
  ApiCall request{.verb = Verb::kList, .kind = &kPods, .ns = ns};
  request.label_selector = std::string(label::kGateway) + "=" + meta_name(have.resource);
  const auto pods = co_await call(api_, std::move(request));
  if (!pods) co_return;
  for (const Json& each : list_at(*pods, {"items"})) have.gateway_pods.push_back(each);
  auto racks = co_await node_racks(wanted.rack_label, have.gateway_pods);
  have.node_racks.merge(racks);
}

io::Task<std::map<std::string, std::string>> Observer::node_racks(std::string label,
                                                                  std::vector<Json> pods) {
  ClusterLookups wanted{.rack_label = std::move(label)};
  for (const Json& each : pods) {
    if (!wanted.rack_label.empty() && mounts_rack(each))
      wanted.nodes.insert(text_at(each, {"spec", "nodeName"}));
  }
  wanted.nodes.erase("");
  ClusterHave found;
  co_await machines_.look_up(std::move(wanted), found);
  co_return std::move(found.node_racks);
}

io::Task<Observer::ClusterView> Observer::cluster(JsonPtr resource, ClusterHave have) {
  const std::string ns = meta_namespace(*resource);
  const std::string name = meta_name(*resource);
  ClusterView view{.have = std::move(have)};
  view.have.objects = objects_of(*resource);
  std::uint64_t changes = caches_.owned_changes();
  co_await look_up(view.have);
  co_await identify(resource);
  view.control = known(ns, name).control;
  if (!view.control) {
    view.have.control_error = "no controller Pod is running";
  } else if (auto seen = co_await view.control->observe(); !seen) {
    view.have.control_error = seen.error();
  } else {
    view.have.control = std::move(*seen);
    check_cluster_id(*resource, view);
  }
  // As late as can be: what was asked meanwhile may have taken a while.
  if (changes != caches_.owned_changes()) view.have.objects = objects_of(*resource);
  changes = caches_.owned_changes();
  // But not another spec than was looked up for.
  const JsonPtr now = caches_.clusters.find(ns, name);
  if (now && object_at(*now, {"spec"}) == object_at(*resource, {"spec"})) view.have.resource = *now;
  ClusterQuestions questions = cluster_questions(view.have, settings_);
  if (!questions.new_objects.empty() || !questions.new_pods.empty()) {
    co_await checks_.answer(questions, view.have);
    if (changes != caches_.owned_changes()) {
      view.have.objects = objects_of(*resource);
      questions = cluster_questions(view.have, settings_);
    }
  }
  if (view.have.control) co_await view.control->answer(questions, *view.have.control);
  co_return view;
}

// The address of a Pod that is gone may be another cluster's by now. But once all controllers have
// been replaced, another ID means that they were restored or have founded a new quorum.
void Observer::check_cluster_id(const Json& resource, ClusterView& view) {
  Known& now = known(meta_namespace(resource), meta_name(resource));
  std::set<std::string> pods;
  for (const Node& each : nodes_of(Names(resource), view.have.objects)) {
    if (each.role == Role::kController && each.pod != nullptr) pods.insert(meta_uid(*each.pod));
  }
  const std::string answered = view.have.control->cluster_id;
  if (answered == now.cluster_id ||
      std::ranges::none_of(pods, [&](const std::string& uid) { return now.pods.contains(uid); })) {
    now.cluster_id = answered;
    now.pods = std::move(pods);
    return;
  }
  now.control = view.control = nullptr;
  now.stale = true;
  view.have.control.reset();
  view.have.control_error = "the controller's address is served by cluster " + answered +
                            ", not by cluster " + now.cluster_id;
}

}  // namespace kube
