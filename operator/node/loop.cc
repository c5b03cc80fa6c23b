#include "operator/node/loop.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "operator/node/connect/connect_cluster.h"
#include "operator/node/users/tenancy.h"
#include "operator/plan/connect/connect_names.h"
#include "operator/plan/gateway/gateway.h"

namespace kube {
namespace {

// Changes come in flurries: one look sees them all.
constexpr base::Duration kSettle = std::chrono::milliseconds(20);
// So long a budget may stay open after a replica has fallen out of sync.
constexpr base::Duration kHealthEvery = std::chrono::seconds(2);
constexpr base::Duration kSweepRetry = std::chrono::seconds(5);

std::size_t digest(const Plan& plan) {
  std::size_t out = plan.actions.size();
  const auto mix = [&](const std::string& text) {
    out = out * 1099511628211ULL + std::hash<std::string>()(text);
  };
  for (const Action& each : plan.actions) {
    mix(describe(each));
    if (const auto* apply = std::get_if<ApplyObject>(&each)) mix(apply->object.dump());
    if (const auto* status = std::get_if<PatchStatus>(&each)) mix(status->status.dump());
  }
  return out;
}

}  // namespace

Operator::Operator(Seams seams, Config config)
    : seams_(std::move(seams)),
      config_(std::move(config)),
      random_(seams_.random.split("operator")),
      queue_(seams_.random.split("queue")),
      observer_(seams_.executor, seams_.api, caches_, secrets_, seams_.connect, config_.settings),
      actor_({.executor = seams_.executor,
              .api = seams_.api,
              .clock = seams_.clock,
              .diag = seams_.diag,
              .may_write = [this] { return !stopping_ && seams_.may_write(); },
              .instance = config_.instance},
             caches_, secrets_) {
  for (const ResourceKind& kind : resource_kinds())
    lanes_.emplace_back(kind.reconciles_per_cluster_max, kind.reconciles_max / 2);
  health_.on_fire([this] { watch_health(); });
  wake_.on_fire([this] { pump(); });
}

Operator::~Operator() { *alive_ = false; }

void Operator::watch_health() {
  seams_.executor.timers().set(health_, seams_.executor.now() + kHealthEvery);
  if (!seams_.may_write()) return;
  for (const auto& [ns, name] : caches_.clusters.names()) {
    const auto control = observer_.control(ns, name);
    if (!control) continue;
    control->if_health_changed([this, alive = alive_, ns, name] {
      if (*alive) enqueue(Key::Sort::kCluster, ns, name);
    });
  }
}

void Operator::enqueue(Key::Sort sort, const std::string& ns, const std::string& name) {
  const base::Instant when = seams_.executor.now() + kSettle;
  queue_.add_at({sort, ns, name}, when);
  if (!stopping_ && (!wake_.is_set() || when < wake_.deadline())) {
    seams_.executor.timers().set(wake_, when);
  }
}

void Operator::enqueue_dependents(const std::string& ns, const std::string& name, Sort parent) {
  for (const ResourceKind& kind : resource_kinds()) {
    if (kind.parent == parent)
      enqueue_all(kind.sort, caches_.of(kind.sort).of(cluster_index(ns, name)));
  }
}

// The plans of a gateway and of a Connect wait for the Users that they have created.
void Operator::enqueue_owner(const Json& object) {
  const std::string ns = meta_namespace(object);
  if (is_gateway_object(object)) enqueue(Sort::kCluster, ns, Caches::cluster_of(object));
  if (text_at(object, {"kind"}) == kUsers.name && !connect_of(object).empty())
    enqueue(Sort::kConnect, ns, connect_of(object));
}

void Operator::enqueue_all(Sort sort, const std::vector<JsonPtr>& resources) {
  for (const JsonPtr& each : resources) enqueue(sort, meta_namespace(*each), meta_name(*each));
}

// A watch does not report a version that the operator's own write has already cached.
void Operator::enqueue_written(const Plan& plan) {
  for (const Action& action : plan.actions) {
    ObjectName written;
    if (const auto* apply = std::get_if<ApplyObject>(&action)) written = name_of(apply->object);
    if (const auto* removal = std::get_if<DeleteObject>(&action)) written = removal->object;
    const Kind* kind = kind_named(written.kind);
    if (const ResourceKind* own = kind != nullptr ? resource_kind(*kind) : nullptr)
      enqueue(own->sort, written.name_space, written.name);
  }
}

void Operator::changed(const Kind& kind, const Json& object, bool gone) {
  const std::string ns = meta_namespace(object);
  if (&kind == &kNamespaceCas) return namespace_changed();
  if (const ResourceKind* own = resource_kind(kind)) {
    if (!own->is_dependent()) return cluster_changed(object, gone);
    enqueue(own->sort, ns, meta_name(object));
    // A rival that was second to it may be first now, and the other way round.
    enqueue_all(own->sort, caches_.same_subject(own->sort, object));
    enqueue_owner(object);
    if (own->sort == Sort::kConnect) connect_changed(object, gone);
    if (!gone || own->dependent.sweep == nullptr) return;
    // Its finalizer may have been removed by hand.
    const auto [home, owner] = own->dependent.cluster_of(object);
    return sweep_soon(home, owner);
  }
  if (const std::string connect = connect_of(object); !connect.empty() && &kind != &kPods) {
    if (&kind == &kWorkerPods) workers_changed(ns, connect);
    return enqueue(Sort::kConnect, ns, connect);
  }
  const std::string cluster = Caches::cluster_of(object);
  if (kind.name == kPods.name) observer_.pods_changed(ns, cluster);
  enqueue(Key::Sort::kCluster, ns, cluster);
}

void Operator::cluster_changed(const Json& object, bool gone) {
  const std::string ns = meta_namespace(object);
  const std::string name = meta_name(object);
  enqueue(Key::Sort::kCluster, ns, name);
  const bool present = !gone && !is_being_deleted(object);
  if (std::exchange(followed_[cluster_index(ns, name)].is_present, present) != present)
    enqueue_dependents(ns, name);
  if (present) follow_routes(object);
  if (present) follow_namespaces(object);
  if (gone) {
    followed_.erase(cluster_index(ns, name));
    observer_.forget(ns, name);
  }
}

// Begins what is due, as far as there is room, and sets the timer for the rest.
void Operator::pump() {
  if (stopping_) return;
  if (!seams_.may_write())
    return seams_.executor.timers().set(wake_, seams_.executor.now() + std::chrono::seconds(1));
  if (!synced()) {
    // Informers tell nobody that they are complete.
    return seams_.executor.timers().set(wake_, seams_.executor.now() + kSettle);
  }
  const base::Instant now = seams_.executor.now();
  std::optional<base::Instant> next;
  for (const ResourceKind& kind : resource_kinds()) {
    const Sort sort = kind.sort;
    std::size_t& running = running_[static_cast<std::size_t>(sort)];
    const std::size_t most = kind.reconciles_max;
    while (running < most) {
      const auto turn = next_turn(kind, now);
      if (!turn) break;
      ++running;
      io::spawn(reconcile(turn->key), [this, key = turn->key, lane = turn->lane, now] {
        --running_[static_cast<std::size_t>(key.sort)];
        const base::Instant end = seams_.executor.now();
        lanes_[static_cast<std::size_t>(key.sort)].leave(lane, end - now, end);
        queue_.done(key, end);
        if (stopping_) {
          if (queue_.working() == 0 && stopped_) stopped_();
          return;
        }
        // On a turn of its own: what ends at once must not pile up on the stack.
        seams_.executor.timers().set(wake_, seams_.executor.now());
      });
    }
    if (running >= most) continue;  // who ends pumps again
    if (const auto due = queue_.next(sort); due && (!next || *due < *next)) next = due;
  }
  if (next && !stopping_) seams_.executor.timers().set(wake_, std::max(*next, now));
}

std::optional<Lanes::Turn> Operator::next_turn(const ResourceKind& kind, base::Instant now) {
  Lanes& lanes = lanes_[static_cast<std::size_t>(kind.sort)];
  // Every key that is due joins its lane first, so that the backlog of one lane hides no other.
  while (auto key = queue_.take(kind.sort, now)) {
    Lanes::Turn turn{.key = std::move(*key)};
    if (kind.reconciles_per_cluster_max == 0) return turn;
    const JsonPtr resource = caches_.of(kind.sort).find(turn.key.ns, turn.key.name);
    if (!resource) return turn;
    const auto [ns, cluster] = kind.dependent.cluster_of(*resource);
    turn.lane =
        kind.has_own_lane ? cluster_index(turn.key.ns, turn.key.name) : cluster_index(ns, cluster);
    lanes.add(std::move(turn));
  }
  return lanes.next();
}

io::Task<void> Operator::reconcile(Key key) {
  SortStats& stats = stats_[static_cast<std::size_t>(key.sort)];
  const base::Instant began = seams_.executor.now();
  const JsonPtr resource = caches_.of(key.sort).find(key.ns, key.name);
  if (!resource) co_return forget_attempts(key);
  stats.reconciles.add();
  if (resource_kind(key.sort).is_dependent()) {
    co_await reconcile_dependent(key, resource);
  } else {
    co_await reconcile_cluster(key, resource);
  }
  stats.seconds.record(static_cast<std::uint64_t>((seams_.executor.now() - began).count()));
}

void Operator::forget_attempts(const Key& key) {
  queue_.forget(key);
  failures_.erase(key);
  last_plans_.erase(key);
}

std::vector<Failure> Operator::failures_of(const Key& key) const {
  const auto at = failures_.find(key);
  return at == failures_.end() ? std::vector<Failure>() : at->second;
}

io::Task<void> Operator::reconcile_cluster(Key key, JsonPtr resource) {
  follow_accounts(*resource);
  follow_gateway(*resource);
  ClusterHave have{.resource = *resource};
  note_unlisted_kinds(have);
  add_cluster_connects(caches_, have);
  auto view = co_await observer_.cluster(resource, std::move(have));
  // The view's objects are newer than `resource`. If the Cluster was deleted meanwhile, a plan
  // would create again what Kubernetes has removed with it.
  const JsonPtr latest = caches_.clusters.find(key.ns, key.name);
  if (!latest || meta_uid(*latest) != meta_uid(*resource) ||
      is_being_deleted(*latest) != is_being_deleted(*resource)) {
    if (!latest) observer_.forget(key.ns, key.name);  // Observing may have made it known again.
    forget_attempts(key);
    co_return enqueue(key.sort, key.ns, key.name);
  }
  view.have.failures = failures_of(key);
  view.have.reports = reports_.recent();
  const Informer* policies = follower_of(kPolicies, key.ns);
  view.have.may_keep_policies = policies != nullptr && !policies->is_missing();
  const bool answers = view.have.control.has_value();
  Plan plan = plan_cluster(view.have, config_.settings, seams_.clock.wall_ms());
  const Outcome outcome = co_await actor_.carry_out(
      plan, std::make_shared<const Json>(std::move(view.have.resource)), view.control);
  if (plan.wants_reports) {
    for (const JsonPtr& each : caches_.pods.of(cluster_index(key.ns, key.name)))
      reports_.ask(*each);
  }
  if (outcome.changes > 0) enqueue_written(plan);
  take_outcome(key, plan, outcome);
  // The status that was just written may say that the restore is done, which wakes the dependents.
  const JsonPtr written = caches_.clusters.find(key.ns, key.name);
  co_await maintain_dependents(resource, answers && !(written && awaits_restore(*written)));
}

io::Task<void> Operator::maintain_dependents(JsonPtr cluster, bool is_reachable) {
  if (is_being_deleted(*cluster)) co_return;
  const std::string revision = hash_of({number_at(*cluster, {"metadata", "generation"}),
                                        text_at(*cluster, {"status", "clusterId"}),
                                        text_at(*cluster, {"status", "security", "revision"}),
                                        list_at(*cluster, {"status", "listeners"})});
  std::map<Sort, std::string> polled;
  for (const ResourceKind& kind : resource_kinds()) {
    if (!watches(kind) || kind.parent != Sort::kCluster || kind.dependent.poll == nullptr) continue;
    std::string result = co_await kind.dependent.poll(&sources_, cluster);
    polled[kind.sort] = std::move(result);
  }
  const auto at = followed_.find(cluster_index(meta_namespace(*cluster), meta_name(*cluster)));
  if (at == followed_.end()) co_return;
  Followed& followed = at->second;
  for (const auto& [sort, result] : polled) {
    if (std::exchange(followed.polled[sort], result) != result)
      enqueue_all(sort, caches_.of(sort).of(at->first));
  }
  const bool is_back = !std::exchange(followed.is_reachable, is_reachable) && is_reachable;
  if (std::exchange(followed.revision, revision) != revision || is_back) {
    enqueue_dependents(meta_namespace(*cluster), meta_name(*cluster));
    followed.sweep_at = {};
  }
  if (!is_reachable || seams_.executor.now() < followed.sweep_at) co_return;
  followed.sweep_at = seams_.executor.now() + config_.resync;
  co_await sweep(cluster);
}

void Operator::sweep_soon(const std::string& ns, const std::string& cluster) {
  const auto at = followed_.find(cluster_index(ns, cluster));
  if (at == followed_.end()) return;
  at->second.sweep_at = {};
  enqueue(Sort::kCluster, ns, cluster);
}

io::Task<void> Operator::sweep(JsonPtr cluster) {
  const std::string ns = meta_namespace(*cluster);
  const std::string name = meta_name(*cluster);
  for (const ResourceKind& kind : resource_kinds()) {
    if (!watches(kind) || kind.dependent.sweep == nullptr) continue;
    const SweepResult swept = co_await kind.dependent.sweep(&sources_, &actor_, cluster);
    // A resource that was created meanwhile puts back what it has lost.
    if (swept.removed > 0) enqueue_dependents(ns, name);
    if (swept.has_changed_grants)
      enqueue_all(kind.sort, caches_.of(kind.sort).of(cluster_index(ns, name)));
    const auto at = followed_.find(cluster_index(ns, name));
    if (swept.is_complete || at == followed_.end()) continue;
    const base::Instant again =
        seams_.executor.now() + (swept.removed > 0 ? base::Duration() : kSweepRetry);
    at->second.sweep_at = std::min(at->second.sweep_at, again);
    queue_.add_at({Sort::kCluster, ns, name}, again);
  }
}

io::Task<void> Operator::reconcile_dependent(Key key, JsonPtr resource) {
  const Dependent& kind = resource_kind(key.sort).dependent;
  const Proposal proposal = co_await kind.propose(&sources_, resource, failures_of(key));
  const Outcome outcome =
      co_await actor_.carry_out(proposal.plan, resource, proposal.control, proposal.peer);
  if (outcome.changes > 0) {
    enqueue_all(key.sort, caches_.waiting_for(key.sort, *resource));
    enqueue_all(Sort::kUser, users_affected_by(caches_, *resource, proposal.plan));
    enqueue_owner(*resource);
    enqueue_written(proposal.plan);
  }
  take_outcome(key, proposal.plan, outcome);
  if (key.sort == Sort::kConnect) co_await poll_for_connectors(resource);
}

// When the key comes again.
void Operator::take_outcome(const Key& key, const Plan& plan, const Outcome& outcome) {
  SortStats& stats = stats_[static_cast<std::size_t>(key.sort)];
  const base::Instant now = seams_.executor.now();
  if (!outcome.failures.empty()) {
    stats.failures.add();
    failures_[key] = outcome.failures;
    if (plan.goes_on && outcome.has_advanced)
      queue_.forget(key);  // the rest does not wait for what is refused
    last_plans_.erase(key);
    return queue_.retry(key, now);
  }
  failures_.erase(key);
  if (outcome.changes == 0 && !outcome.outdated) {
    stats.steady.add();
    queue_.forget(key);
    last_plans_.erase(key);
    base::Duration wait = config_.resync;
    wait += base::Duration(random_.between(0, wait.count() / 5 + 1));
    if (plan.look_again) wait = std::min<base::Duration>(wait, *plan.look_again);
    return queue_.add_at(key, now + wait);
  }
  // It did something: look whether there is more to do. Unless it did the very same just now,
  // which leads nowhere, and must not keep the API server busy.
  const std::size_t asked = digest(plan);
  const auto [at, first] = last_plans_.try_emplace(key, asked);
  const bool again = !first && std::exchange(at->second, asked) == asked;
  if (again || outcome.outdated) return queue_.retry(key, now);
  queue_.forget(key);
  queue_.add_at(key, now + kSettle);
}

void Operator::stop(std::function<void()> done) {
  stopping_ = true;
  wake_.cancel();
  health_.cancel();
  informers_.clear();
  for (Lanes& lanes : lanes_) {
    for (const Key& each : lanes.drop_waiting()) queue_.done(each, seams_.executor.now());
  }
  if (queue_.working() == 0) return done();
  stopped_ = std::move(done);
}

}  // namespace kube
