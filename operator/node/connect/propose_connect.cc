// This file gathers the inputs of a Connect's plan.
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <variant>

#include "operator/node/connect/connect_cluster.h"
#include "operator/node/connect/image_volumes.h"
#include "operator/node/connect/reach_workers.h"
#include "operator/node/users/tenancy.h"
#include "operator/plan/connect/connect_grant.h"
#include "operator/plan/connect/connect_names.h"
#include "operator/plan/connect/connect_plan.h"
#include "operator/plan/connect/internal_topics.h"
#include "operator/plan/connect/worker_credentials.h"
#include "operator/plan/labels.h"
#include "operator/plan/topics/topic_limits.h"

namespace kube {
namespace {

// A Connect has one object of each of these kinds.
constexpr std::array kConnectObjectKinds = {&kDeployments, &kServices,        &kDisruptionBudgets,
                                            &kPolicies,    &kServiceAccounts, &kUsers};

// The rest of the reconcile waits for the list.
constexpr base::Duration kConnectorListTimeout = std::chrono::seconds(3);

// The list only informs, so an error is ignored.
io::Task<void> list_connectors(const Sources* sources, ConnectHave* have) {
  const std::vector<Worker> workers = workers_of(sources->caches, have->resource);
  const auto ready = std::ranges::find_if(workers, &Worker::is_ready);
  if (ready == workers.end() || !sources->send_http) co_return;
  HttpPeer peer = worker_peer(*sources, *ready);
  peer.timeout = kConnectorListTimeout;
  CallHttp call{.what = "list the connectors", .method = "GET", .path = "/connectors"};
  const HttpAnswer answer = co_await peer.ask(std::move(call));
  if (!answer.error.empty() || !answer.body.is_array()) co_return;
  auto& names = have->connectors.emplace();
  for (const Json& each : answer.body) names.push_back(text_at(each, {}));
  const std::string index =
      cluster_index(meta_namespace(have->resource), meta_name(have->resource));
  for (const ResourceKind& kind : resource_kinds()) {
    if (kind.parent != Sort::kConnect) continue;
    for (const JsonPtr& each : sources->caches.of(kind.sort).of(index))
      have->managed_connectors.insert(kind.dependent.subject_of(*each));
  }
}

// Returns what a Topic for the internal topic would look like, as far as observing it needs that.
Json as_topic_resource(const ConnectNames& names, const InternalTopic& topic) {
  Json out;
  put(out, {"metadata", "namespace"}, names.cluster_name_space());
  put(out, {"spec", "clusterRef", "name"}, names.cluster());
  put(out, {"spec", "topicName"}, topic.name);
  if (topic.replication_factor > 0)
    put(out, {"spec", "replicationFactor"}, topic.replication_factor);
  return out;
}

io::Task<ControlResult> observe_internal_topics(const Sources* sources,
                                                std::shared_ptr<Control> control,
                                                ConnectHave* have) {
  if (!control) co_return std::unexpected("no controller Pod is running");
  const ConnectNames names(have->resource);
  const JsonPtr deployment = sources->caches.deployments.find(names.name_space(), names.workers());
  const bool has_workers = deployment && number_at(*deployment, {"spec", "replicas"}) > 0;
  const auto brokers = co_await control->brokers();
  if (!brokers) co_return std::unexpected(brokers.error());
  std::vector<TopicHave> topics;
  for (const InternalTopic& each : have->spec->topics) {
    auto topic = co_await control->topic(each.name);
    if (!topic) co_return std::unexpected(topic.error());
    topics.push_back({.resource = as_topic_resource(names, each),
                      .topic = std::move(*topic),
                      .brokers = *brokers,
                      .brokers_wanted = brokers_wanted_by(have->cluster)});
    if (!deployment && !topics.back().topic && lacks_brokers(have->cluster, topics.back()))
      co_return std::unexpected("waiting for enough live brokers to place the replicas");
  }
  // Before the first workers start, the links must be newer than the description of the topics.
  const auto links = co_await control->links(has_workers);
  if (!links) co_return std::unexpected(links.error());
  for (TopicHave& each : topics) add_link_facts(sources->caches, **links, each);
  have->topics = std::move(topics);
  co_return ControlResult();
}

io::Task<ControlResult> count_granted_topics(std::shared_ptr<Control> control, ConnectHave* have) {
  if (have->topics.empty() || !is_guest_connect(have->resource)) co_return ControlResult();
  TopicHave& first = have->topics.front();
  first.grant = tenants_of_connect(*have).topic_grant(meta_namespace(have->resource));
  if (std::ranges::all_of(have->topics,
                          [](const TopicHave& each) { return each.topic.has_value(); }))
    co_return ControlResult();
  auto counts = co_await control->partition_counts(TopicGrant::read(first.grant).prefix);
  if (!counts) co_return std::unexpected(counts.error());
  first.granted_topics = std::move(*counts);
  co_return ControlResult();
}

// Asks the controllers, but nothing about names that the Connect has no right to. The specs are
// valid.
io::Task<Tenancy> observe_connect_cluster(const Sources* sources, std::shared_ptr<Control> control,
                                          ConnectHave* have) {
  Tenancy tenancy = co_await observe_tenants(sources, std::make_shared<const Json>(have->cluster),
                                             std::make_shared<const Json>(have->resource));
  // A namespace whose workers run already is recorded through their User.
  if (!have->objects.empty()) tenancy.seen.refused.clear();
  have->tenants_seen = tenancy.seen;
  have->control_error = tenancy.error;
  if (!tenancy.error.empty() || check_connect_allowed(have->resource, *have)) co_return tenancy;
  const ControlResult asked = co_await observe_internal_topics(sources, control, have);
  const auto [ns, name] = home_of_connect(have->resource);
  if (!asked)
    have->control_error = control ? asked.error() : sources->observer.why_no_control(ns, name);
  co_return tenancy;
}

void add_connect_objects(const Sources& sources, ConnectHave& have) {
  have.objects.clear();
  const ConnectNames names(have.resource);
  const std::string& ns = names.name_space();
  for (const Kind* kind : kConnectObjectKinds) {
    const Listing listing = sources.listing_of(*kind, ns);
    if (listing == Listing::kPending) have.unlisted_kinds.emplace(kind->name);
    if (listing == Listing::kDenied) have.denied_kinds.emplace(kind->name);
    const JsonPtr object = sources.caches.of(*kind)->find(ns, names.workers());
    if (object && names.is_ours(*object)) have.objects.push_back(*object);
  }
  const std::string index = cluster_index(names.cluster_name_space(), names.cluster());
  for (const Sort sort : {Sort::kUser, Sort::kTopic}) {
    for (const JsonPtr& each : sources.caches.of(sort).of(index))
      have.tenants.insert(meta_namespace(*each));
  }
  // A Connect that is being deleted still has workers.
  for (const JsonPtr& each : sources.caches.of(Sort::kConnect).of(index)) {
    if (meta_uid(*each) == meta_uid(have.resource)) continue;
    have.other_connects.push_back(*each);
    const ConnectNames other(*each);
    const JsonPtr deployment = sources.caches.deployments.find(other.name_space(), other.workers());
    if (deployment && other.is_ours(*deployment))
      have.deployed_connects.insert(rival_connect_name(have.resource, *each));
  }
}

}  // namespace

io::Task<Proposal> propose_connect(const Sources* sources, JsonPtr resource,
                                   std::vector<Failure> failures) {
  const ConnectNames names(*resource);
  const std::string& ns = names.name_space();
  Proposal out;
  if (is_being_deleted(*resource)) co_return out;
  ConnectHave have{
      .resource = *resource, .spec = connect_spec(*resource), .failures = std::move(failures)};
  // A worker may be slow, so it is asked before anything is read that would become stale.
  co_await list_connectors(sources, &have);
  add_connect_cluster(sources->caches, have);
  Tenancy tenancy;
  const bool is_allowed = !check_connect_allowed(*resource, have);
  if (have.spec && have.cluster_spec && is_allowed) {
    if (needs_image_volumes_check(have.spec->installed()))
      have.image_volumes = co_await sources->image_volumes.support();
    out.control = sources->observer.control(names.cluster_name_space(), names.cluster());
    tenancy = co_await observe_connect_cluster(sources, out.control, &have);
  }
  have.pods = sources->caches.workers.values_of(cluster_index(ns, names.connect()));
  if (have.cluster_spec && is_allowed)
    have.node_racks =
        co_await sources->observer.node_racks(have.cluster_spec->rack_topology_key, have.pods);
  // The Deployment decides which Secrets are read. All objects are looked up again afterwards.
  for (const std::string& each :
       is_allowed ? connect_secret_names(have) : std::vector<std::string>())
    co_await read_connect_secret(&sources->secrets, each, &have);
  if (const ControlResult counted = co_await count_granted_topics(out.control, &have); !counted) {
    have.topics.clear();
    have.control_error = counted.error();
  }
  // A plan would create again what Kubernetes has removed with a deleted Connect.
  const JsonPtr latest = sources->caches.of(Sort::kConnect).find(ns, names.connect());
  if (!latest || meta_uid(*latest) != meta_uid(*resource) || is_being_deleted(*latest))
    co_return out;
  add_connect_objects(*sources, have);
  out.plan = plan_connect(have, sources->settings, sources->clock.wall_ms());
  tenancy.amend(!have.failures.empty(), out.plan);
  // Nothing was awaited since the topics were counted, so no two plans use one part of a limit.
  for (const Action& each : out.plan.actions) {
    if (const auto* create = std::get_if<CreateTopic>(&each); create && names.is_guest())
      out.control->reserve(create->topic, std::max(create->partitions, 1));
  }
  co_return out;
}

}  // namespace kube
