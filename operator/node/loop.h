// The operator: follows the API server, and brings each resource nearer to what is wanted,
// one plan at a time. Assembled from seams; main and the tests start the same object. One executor.
//
//   informers -> keys -> queue -> observe -> plan -> act -> (changed something) the key again
//
// It remembers nothing that matters: whoever starts it anew goes on where it was.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/clock.h"
#include "common/io/executor.h"
#include "operator/node/act.h"
#include "operator/node/caches.h"
#include "operator/node/connect/image_volumes.h"
#include "operator/node/informer.h"
#include "operator/node/kinds.h"
#include "operator/node/observe.h"
#include "operator/node/proposal.h"
#include "operator/node/queue.h"
#include "operator/node/reports.h"

namespace kube {

// Counts of one sort of keys. Written by the operator's executor, read by any thread.
struct SortStats {
  base::Counter reconciles;
  base::Counter failures;
  base::Counter steady;     // nothing had to be done
  base::Histogram seconds;  // of one reconcile, in nanoseconds
};

class Operator {
 public:
  struct Seams {
    io::Executor& executor;
    Api& api;
    io::Clock& clock;
    base::Diag& diag;
    base::Random random;
    ConnectControl connect;
    std::function<bool()> may_write;  // asked before every write: do we lead?
    AskNode ask_node;
    SendHttp send_http;
  };
  struct Config {
    std::vector<std::string> namespaces;  // empty: all
    OperatorSettings settings;
    std::string instance = "moldau-operator";
    // Everything is looked at again that often, though nothing was heard of it.
    base::Duration resync = std::chrono::minutes(5);
  };
  Operator(Seams seams, Config config);
  // Only when nothing is under way: stop() told so, or the executor will never run again.
  ~Operator();
  Operator(const Operator&) = delete;
  Operator& operator=(const Operator&) = delete;

  void start();
  // Begins nothing more; `done` comes when what is under way has ended.
  void stop(std::function<void()> done);

  // Every kind was listed once.
  bool synced() const;
  // Why the API server cannot be followed at present; empty: it can.
  std::string trouble() const;
  const Queue& queue() const { return queue_; }
  const Caches& caches() const { return caches_; }
  const ActStats& acted() const { return actor_.stats(); }
  const SortStats& stats(Key::Sort sort) const { return stats_[static_cast<std::size_t>(sort)]; }

 private:
  // Once, however often it is asked for.
  void follow(const Kind& kind, const std::string& ns, const std::string& selector,
              bool is_optional = false);
  const Informer* follower_of(const Kind& kind, const std::string& ns) const;
  bool watches(const ResourceKind& kind) const {
    return !kind.needs_issuer || config_.settings.issuer != nullptr;
  }
  void follow_routes(const Json& cluster);
  void follow_namespaces(const Json& cluster);
  void namespace_changed();
  void follow_accounts(const Json& cluster);
  void follow_gateway(const Json& cluster);
  Listing listing_of(const Kind& kind, const std::string& ns) const;
  void note_unlisted_kinds(ClusterHave& have) const;
  void watch_health();
  void changed(const Kind& kind, const Json& object, bool gone);
  void cluster_changed(const Json& object, bool gone);
  void connect_changed(const Json& connect, bool gone);
  void workers_changed(const std::string& ns, const std::string& name);
  void enqueue_owner(const Json& object);
  void enqueue_dependents(const std::string& ns, const std::string& name,
                          Sort parent = Sort::kCluster);
  void enqueue_all(Sort sort, const std::vector<JsonPtr>& resources);
  void enqueue_written(const Plan& plan);
  void enqueue(Key::Sort sort, const std::string& ns, const std::string& name);
  void pump();
  std::optional<Lanes::Turn> next_turn(const ResourceKind& kind, base::Instant now);
  io::Task<void> reconcile(Key key);
  io::Task<void> reconcile_cluster(Key key, JsonPtr resource);
  io::Task<void> maintain_dependents(JsonPtr cluster, bool is_reachable);
  io::Task<void> poll_for_connectors(JsonPtr connect);
  void sweep_soon(const std::string& ns, const std::string& cluster);
  io::Task<void> sweep(JsonPtr cluster);
  io::Task<void> reconcile_dependent(Key key, JsonPtr resource);
  void take_outcome(const Key& key, const Plan& plan, const Outcome& outcome);
  void forget_attempts(const Key& key);
  std::vector<Failure> failures_of(const Key& key) const;

  const Seams seams_;
  const Config config_;
  base::Random random_;
  Caches caches_;
  Secrets secrets_{seams_.executor, seams_.api};
  Reports reports_{seams_.executor, seams_.ask_node};
  Queue queue_;
  std::vector<Lanes> lanes_;  // by Sort
  Observer observer_;
  Actor actor_;
  ImageVolumeCheck image_volumes_{seams_.executor, seams_.api};
  const Sources sources_{.executor = seams_.executor,
                         .api = seams_.api,
                         .clock = seams_.clock,
                         .diag = seams_.diag,
                         .caches = caches_,
                         .secrets = secrets_,
                         .observer = observer_,
                         .settings = config_.settings,
                         .send_http = seams_.send_http,
                         .image_volumes = image_volumes_,
                         .listing_of = [this](const Kind& kind, const std::string& ns) {
                           return listing_of(kind, ns);
                         }};
  std::vector<std::unique_ptr<Informer>> informers_;
  base::Timer wake_;
  base::Timer health_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  // Both by Sort.
  std::vector<std::size_t> running_ = std::vector<std::size_t>(resource_kinds().size());
  std::vector<SortStats> stats_ = std::vector<SortStats>(resource_kinds().size());
  bool stopping_ = false;
  std::function<void()> stopped_;
  // Of the last plan of a key: what failed, and a digest of what it asked for.
  std::map<Key, std::vector<Failure>> failures_;
  std::map<Key, std::size_t> last_plans_;
  // What the resources that refer to a Cluster last saw of it. A change reconciles them all.
  struct Followed {
    bool is_present = false;             // seen, and not being deleted
    bool is_reachable = false;           // a controller answered
    std::string revision;                // a hash of the rest that they depend on
    std::map<Sort, std::string> polled;  // the same for what only one kind depends on
    base::Instant sweep_at{};            // when to look for what deleted ones have left behind
  };
  std::map<std::string, Followed> followed_;  // by cluster_index
  // The same for Connectors. A Connect is reachable while it has a ready worker.
  std::map<std::string, Followed> followed_connects_;
};

}  // namespace kube
