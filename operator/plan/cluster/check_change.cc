#include "operator/plan/cluster/check_change.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "operator/plan/cluster/pod_health.h"

namespace kube {
namespace {

bool is_ready(const Node& node) { return phase_of(node) == PodPhase::kReady; }

bool any_node(const Draft& draft, const auto& fits) {
  return std::ranges::any_of(draft.nodes,
                             [&](const DraftNode& each) { return each.lives() && fits(each); });
}

bool has_worked(const Draft& draft, const Json& pod) {
  const std::string revision = revision_of(pod);
  return std::ranges::any_of(list_at(draft.saved.working, {"revisions"}),
                             [&](const Json& each) { return text_at(each, {}) == revision; });
}

// One Pod is tried for each pool: a missing one, or else the next that is to be replaced.
void try_pods(Draft& draft) {
  std::map<std::string, const DraftNode*> samples;
  for (const DraftNode& each : draft.nodes) {
    if (!each.lives() || each.is_current || each.is_rejected || each.is_stopped) continue;
    if (each.pod != nullptr && !each.stays()) continue;
    const DraftNode*& sample = samples[each.pool];
    if (sample == nullptr || (sample->pod != nullptr && each.pod == nullptr)) sample = &each;
  }
  for (const auto& [pool, sample] : samples) {
    if (const auto plan = draft.node_plan(*sample))
      draft.questions.new_pods.push_back(render_pod(draft.names, draft.spec, *sample, *plan));
    const auto answer = draft.have.rejected_pods.find(sample->pod_name);
    if (answer == draft.have.rejected_pods.end()) continue;
    const Note note{reason::kPodRejected,
                    "Kubernetes rejects the new Pod " + sample->pod_name + ": " + answer->second};
    draft.degraded.push_back(note);
    draft.blocked.push_back(note);
    for (DraftNode& each : draft.nodes) each.is_rejected = each.is_rejected || each.pool == pool;
  }
}

// A Pod whose additional PVC cannot be created counts as rejected.
void check_new_volumes(Draft& draft) {
  for (DraftNode& node : draft.nodes) {
    if (!node.lives() || node.is_current) continue;
    for (const auto& volume : draft.pools.at(node.pool).additional_volumes) {
      if (node.additional_volumes.contains(volume.first)) continue;
      const std::string name = Names::volume(node.pod_name, volume.first);
      const auto failure = std::ranges::find(
          draft.have.failures, "apply PersistentVolumeClaim " + name, &Failure::action);
      const bool has_failed = failure != draft.have.failures.end();
      if (!has_failed && !draft.have.taken.contains("PersistentVolumeClaim/" + name)) continue;
      node.is_rejected = true;
      const Note note{reason::kPodRejected,
                      "PVC " + name + " cannot be created: " +
                          (has_failed ? failure->message : "its name is taken.")};
      draft.degraded.push_back(note);
      draft.blocked.push_back(note);
    }
  }
}

// A broker does not start without the Secrets of its listeners.
void check_listener_secrets(Draft& draft) {
  for (const auto& [name, keys] : listener_secrets(draft.spec)) {
    const auto seen = draft.have.secrets.find(name);
    if (seen == draft.have.secrets.end() || !seen->second.object.is_null() ||
        !seen->second.refusal.empty() || !draft.is_established())
      continue;
    for (DraftNode* each : draft.live(Role::kBroker)) each->is_rejected = true;
    std::string needed;
    for (const std::string& key : keys) needed += (needed.empty() ? "" : " and ") + key;
    draft.lacks_listener_secret = true;
    const Note note{reason::kSecretRefused,
                    "No broker is restarted or evicted, because the Secret " + name +
                        ", which spec.listeners names, does not exist. Create it with " + needed +
                        "."};
    draft.degraded.push_back(note);
    draft.blocked.push_back(note);
  }
}

// Whether a Pod fails with the change, while Pods without it run.
bool change_fails(const Draft& draft) {
  const auto fails = [&](const DraftNode& each) {
    return each.is_current && is_failing(each, draft.now) && !has_worked(draft, *each.pod);
  };
  const auto runs_without = [](const DraftNode& each) {
    return !each.is_current && is_ready(each);
  };
  return any_node(draft, fails) && any_node(draft, runs_without);
}

// Whether another Pod of the pool runs with the change, or is stuck without it.
bool pool_favours_change(const Draft& draft, const DraftNode& node) {
  return any_node(draft, [&](const DraftNode& each) {
    if (&each == &node || each.pool != node.pool) return false;
    return each.is_current ? is_ready(each) : phase_of(each) == PodPhase::kStuck;
  });
}

// Nodes can communicate only while their security phases are at most one apart.
SecurityPhase working_phase(const Draft& draft) {
  const std::int64_t now = std::to_underlying(draft.saved.phase);
  const std::int64_t then = number_at(draft.saved.working, {"lock"}, now);
  return then >= 0 && then + 1 == now ? static_cast<SecurityPhase>(then) : draft.saved.phase;
}

void read_working(Draft& draft) {
  const Json* fields = find(draft.saved.working, {"spec"});
  if (fields == nullptr || !fields->is_object()) return;
  draft.working_state = draft.saved;
  draft.working_state.phase = working_phase(draft);
  if (*fields == draft.fields && draft.working_state.phase == draft.saved.phase &&
      text_at(draft.saved.working, {"image"}) == draft.image)
    return;
  auto spec =
      cluster_spec({{"metadata", object_at(draft.have.resource, {"metadata"})}, {"spec", *fields}});
  if (!spec) return;
  draft.working = without_secured_listeners(with_default_configs(std::move(*spec), draft.saved),
                                            draft.working_state);
}

std::optional<PodSource> working_source(Draft& draft, const ClusterSpec& working,
                                        const DraftNode& node) {
  const NodePool* pool = &working.controllers;
  if (node.role == Role::kBroker) {
    const auto found = std::ranges::find(working.pools, node.pool, &NodePool::name);
    if (found == working.pools.end()) return std::nullopt;
    pool = &*found;
  }
  ClusterSpec spec = with_addressed_listeners(draft, node, working);
  auto plan = draft.node_plan(node, &spec, pool);
  if (!plan) return std::nullopt;
  plan->saved = &draft.working_state;
  plan->image = draft.feature_versions.image_instead_of(text_at(draft.saved.working, {"image"}));
  plan->config = split_config(draft.feature_versions.allowed(spec.config)).at_start;
  return PodSource{std::move(spec), std::move(*plan)};
}

}  // namespace

void check_change(Draft& draft) {
  const std::size_t reported = draft.progress.size();
  for (DraftNode& each : draft.nodes) {
    const auto plan = each.lives() && each.pod != nullptr ? draft.node_plan(each) : std::nullopt;
    each.is_current = plan && revision_of(*each.pod) == revision(each, draft.spec, *plan);
  }
  try_pods(draft);
  check_new_volumes(draft);
  check_listener_secrets(draft);
  // Certificates must also fit the listeners that the Pods keep.
  if (std::ranges::any_of(draft.nodes, &DraftNode::is_rejected)) read_working(draft);
  draft.progress.resize(reported);  // A later step reports the addresses that are awaited.
}

std::map<std::string, std::set<std::string>> listener_secrets(const ClusterSpec& spec) {
  std::map<std::string, std::set<std::string>> out;
  for (const ListenerSpec& each : spec.listeners) {
    out[text_at(each.fields, {"certificate", "secretName"})].insert({"tls.crt", "tls.key"});
    out[text_at(each.fields, {"clientAuthority", "secretName"})].insert("ca.crt");
    out[text_at(each.fields, {"oauth", "jwksCA", "secretName"})].insert(
        text_at(each.fields, {"oauth", "jwksCA", "key"}, "ca.crt"));
  }
  out.erase("");
  return out;
}

void fall_back(Draft& draft) {
  const bool fails = change_fails(draft);
  // Security is being enabled, but there are no certificates to enable it with.
  const auto is_uncertified = [&](const DraftNode& each) {
    return each.lacks_certificate && draft.saved.phase == SecurityPhase::kAcceptsTls &&
           working_phase(draft) == SecurityPhase::kUnsecured;
  };
  const auto must = [&](const DraftNode& each) {
    return !each.is_current && (each.is_rejected || is_uncertified(each) ||
                                (fails && !pool_favours_change(draft, each)));
  };
  if (!any_node(draft, must)) return;
  read_working(draft);
  if (!draft.working) return;
  const std::size_t reported = draft.progress.size();
  for (DraftNode& each : draft.nodes) {
    if (!each.lives() || !must(each)) continue;
    each.fallback = working_source(draft, *draft.working, each);
    if (each.fallback && each.pod == nullptr &&
        draft.working_state.phase == SecurityPhase::kUnsecured)
      each.lacks_certificate = false;
  }
  draft.progress.resize(reported);
}

Json working_of(const Draft& draft) {
  Json revisions = Json::array();
  for (const DraftNode& each : draft.nodes) {
    if (!each.lives()) continue;
    if (!each.is_current || !is_ready(each) || draft.is_in_removed_pool(each))
      return draft.saved.working;
    revisions.push_back(revision_of(*each.pod));
  }
  if (revisions.empty()) return draft.saved.working;
  return {{"spec", draft.fields},
          {"image", draft.image},
          {"lock", std::to_underlying(draft.saved.phase)},
          {"revisions", std::move(revisions)}};
}

bool is_unproven(const Draft& draft, const Json& pod) {
  // Without the list, only a cluster on new volumes is known to have nothing to recover.
  if (list_at(draft.saved.working, {"revisions"}).empty())
    return draft.control != nullptr && draft.control->brokers.empty();
  return !has_worked(draft, pod);
}

std::optional<Json> replacement_of(Draft& draft, const DraftNode& node) {
  if (node.fallback) return render_pod(draft.names, node.fallback->spec, node, node.fallback->plan);
  const auto plan = node.is_rejected ? std::nullopt : draft.node_plan(node);
  if (!plan) return std::nullopt;
  return render_pod(draft.names, draft.spec, node, *plan);
}

ClusterSpec with_addressed_listeners(const Draft& draft, const Node& node, ClusterSpec spec) {
  if (node.role == Role::kController) return spec;
  std::erase_if(spec.listeners, [&](const ListenerSpec& each) {
    const auto [host, number] = broker_address(draft.names, each, node, draft.have.objects);
    return host.empty() || number == 0;
  });
  return spec;
}

}  // namespace kube
