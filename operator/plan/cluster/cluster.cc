#include "operator/plan/cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "operator/plan/draft.h"
#include "operator/plan/labels.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

constexpr std::chrono::milliseconds kSoon{1'000};
constexpr std::chrono::milliseconds kBetweenReports{5'000};
constexpr std::chrono::milliseconds kAtRest{30'000};  // health is not watched

void decide(Draft& draft) {
  decide_controllers(draft);
  decide_brokers(draft);
  lock(draft);
  keep_certificates(draft);
  keep_up(draft);
  change_online(draft);
  even_out(draft);
  roll(draft);
  finalize(draft);
  keep_budgets(draft);
}

// No certificate ends between two looks.
std::chrono::milliseconds rest_of(const Draft& draft) {
  const SecuritySpec& security = draft.spec.security;
  return std::min(
      draft.wants_reports ? kBetweenReports : kAtRest,
      std::chrono::milliseconds(std::min(security.certificate_ms, security.authority_ms) / 20));
}

bool is_at_rest(const Draft& draft) {
  return draft.progress.empty() && draft.blocked.empty() && draft.degraded.empty();
}

}  // namespace

ClusterQuestions cluster_questions(const ClusterHave& have, const OperatorSettings& settings) {
  auto spec = spec_in_force(have).spec;
  if (!spec || is_ending(&have.resource)) return {};
  spec->window.reset();  // it is no question whether it is open
  OperatorSettings asking = settings;
  asking.notary = nullptr;
  Draft draft(have, asking, std::move(*spec), 0);
  decide(draft);
  return draft.questions;
}

Plan plan_cluster(const ClusterHave& have, const OperatorSettings& settings, base::WallMs now) {
  Plan plan;
  // All that is owned goes with it; volumes stay unless deletionPolicy says otherwise.
  if (is_ending(&have.resource)) return plan;
  auto [spec, problems] = spec_in_force(have);
  if (!spec) {
    Json status = status_of_invalid(have.resource, problems, now);
    if (status != object_at(have.resource, {"status"})) {
      plan.actions.push_back(PatchStatus{std::move(status)});
    }
    return plan;
  }
  Draft draft(have, settings, std::move(*spec), now);
  draft.problems = problems;
  decide(draft);
  Json status = status_of(draft);
  // First what is known: a step that fails for ever must not keep anybody from reading why.
  if (status != object_at(have.resource, {"status"})) {
    plan.actions.push_back(PatchStatus{std::move(status)});
  }
  std::ranges::move(draft.actions, std::back_inserter(plan.actions));
  plan.look_again = is_at_rest(draft) ? rest_of(draft) : kSoon;
  plan.goes_on = true;
  plan.wants_reports = draft.wants_reports;
  return plan;
}

std::vector<ControllerAddress> controller_addresses(const std::vector<Json>& objects) {
  std::vector<ControllerAddress> out;
  for (const Json& each : objects) {
    if (text_at(each, {"kind"}) != "Pod" ||
        text_at(each, {"metadata", "labels", label::kComponent}) != "controller") {
      continue;
    }
    const std::string id = text_at(each, {"metadata", "labels", label::kNodeId});
    if (id.empty() || id.size() > 9 || id.find_first_not_of("0123456789") != std::string::npos) {
      continue;
    }
    out.push_back(
        {std::stoi(id),
         text_at(each, {"spec", "hostname"}) + "." + text_at(each, {"spec", "subdomain"}) + "." +
             text_at(each, {"metadata", "namespace"}) + ".svc",
         text_at(each, {"status", "podIP"}), port::kController, lock_of(each) >= Lock::kUses});
  }
  return out;
}

ClusterLookups cluster_lookups(const ClusterHave& have) {
  const auto spec = spec_in_force(have).spec;
  if (!spec) return {};
  ClusterLookups out{{}, spec->rack_topology_key, tells(*spec, kNodeIp)};
  if (Record::of(have, *spec).lock == Lock::kOpen) return out;
  const Names names(have.resource);
  out.secrets = {names.authority(), names.trust(), names.operator_tls()};
  if (!spec->security.authority_secret.empty())
    out.secrets.push_back(spec->security.authority_secret);
  for (const Node& each : nodes_of(names, have.objects))
    out.secrets.push_back(Names::tls(each.pod_name));
  return out;
}

}  // namespace kube
