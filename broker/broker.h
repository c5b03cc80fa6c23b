// One broker, assembled from seams: main and the simulator start the same object. Reactor 0 is the
// home of what exists once (metadata, hosting, coordinators' loading); connections live on all.
//
//   start -> register -> lock and open the log directories -> follow the metadata -> open
//   partitions
//   -> unfenced: ready ... stop -> hand leaderships over -> refuse requests -> flush -> close
//   cleanly.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/hosting/directory_watch.h"
#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/hosting/size_report.h"
#include "broker/link/source_security.h"
#include "broker/log/directories/log_directories.h"
#include "broker/membership/recall.h"
#include "broker/membership/recent_losses.h"
#include "broker/membership/registrar.h"
#include "broker/node/node.h"
#include "broker/partition/replication_throttle.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/replicator.h"
#include "common/base/random.h"
#include "common/io/net.h"
#include "common/io/rpc.h"
#include "common/meta/image.h"

namespace io {
class ObjectStore;
}

namespace broker {

namespace api {
class InFlight;
struct InFlightTotal;
}  // namespace api

namespace schema {
class RegistryAccess;
}

class Links;
class ReplicaRepairer;
class GapRepairer;
class KeySource;

struct Seams {
  io::Disk& disk;
  io::Clock& clock;
  base::Diag& diag;
  io::RpcClient& controller;  // of whoever leads; its callbacks come on reactor 0
  base::Random random;
  struct Reactor {
    io::Executor& executor;
    io::Net& net;
  };
  std::vector<Reactor> reactors;
  // That logs keep open, in all log directories together.
  std::size_t open_files_max = FileCache::kDefaultOpenMax;
  // The newest level that it admits to know. Lower only where a test plays an earlier release.
  std::int16_t level_max = base::kLevelMax;
  std::string secret;                            // that nobody can guess
  std::map<std::string, KeySource*> token_keys;  // by listener
  // If set, it applies the configs that size thread pools whenever broker configs change.
  std::function<void(const config::BrokerLayers&)> set_threads;
  // Without it, links reach their sources through the reactors' networks and do not authenticate.
  LoadSourceSecurity load_source_security;
  io::ObjectStore* object_store = nullptr;  // is null if the broker has no bucket
  schema::RegistryAccess* schema_registry = nullptr;
};

class Broker {
 public:
  using Done = std::move_only_function<void(io::IoResult<void>)>;
  using OnRefused = std::function<void(const std::string& why)>;

  Broker(Seams seams, config::BrokerConfig config);
  ~Broker();
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  // Home thread. `listeners` are what clients are told to connect to; `cluster_id` may be empty:
  // the directory knows it, or the controller. `done` comes when every partition is open and the
  // controller counts on this broker, or with what prevents it. `refused` comes (at any time later)
  // when the controller will not have this broker: the process should end.
  void start(const std::string& cluster_id, std::vector<meta::Listener> listeners, Done done,
             OnRefused refused);
  // Home thread. Hands over what this broker leads, refuses what comes from then on, makes durable
  // what was taken, closes cleanly.
  void stop(std::move_only_function<void()> done);
  // The executors were killed (simulated kill -9): allows destruction as it stands.
  void abandon();

  // Handlers for connections of one reactor that came in by `listener`; called on that reactor.
  io::Net::Accept accept_on(std::size_t reactor, std::string listener);

  Node& node() { return node_; }
  Hosting& hosting() { return *hosting_; }  // after start's directory was opened
  Hosting::Progress progress() const;       // any thread
  const LogDirectories& directories() const { return *directories_; }
  std::size_t in_flight_bytes() const;  // of requests and responses; any thread
  const IsrChanges* isr_changes() const { return isr_changes_.get(); }

 private:
  io::Executor& home() { return node_.reactors[0]->executor; }
  void introduce(const std::string& cluster_id, std::vector<meta::Listener> listeners,
                 const LogDirectories::Left& left);
  void on_registered(const Registrar::Registered& registered);
  Replicator::Options replicator_options();
  void describe_heartbeats();
  void begin();
  void use_bucket();
  void make_coordinators();
  void host_partitions();
  void on_applied(const meta::ImagePtr& image, const meta::Delta& delta);
  void apply_broker_configs(const meta::Image& image);
  void recall_clients(bool again);
  void close(std::move_only_function<void()> done);
  void on_every_reactor(std::function<void()> then);

  // Destroyed from the last to the first: what uses another part stands below it.
  Seams seams_;
  config::BrokerConfig config_;
  Node node_;
  std::unique_ptr<api::InFlightTotal> in_flight_total_;
  std::vector<std::unique_ptr<api::InFlight>> in_flight_;  // by reactor
  std::unique_ptr<AccessControl> access_control_;
  std::unique_ptr<ClientMetrics> client_metrics_;
  std::unique_ptr<schema::SchemaChecks> schemas_;
  Done started_;
  OnRefused refused_;
  LogDirectories::Left left_;     // by the process before; ids are on the disks or about to be
  bool told_unreadable_ = false;  // begins once the controller knows what cannot be opened
  std::unique_ptr<LogDirectories> directories_;
  ReplicationThrottles throttles_;
  RecentLosses losses_;
  PartitionTable table_;  // logs go before what they share
  std::unique_ptr<ControllerClient> controller_;
  std::unique_ptr<Registrar> registrar_;
  std::unique_ptr<MetadataFollower> metadata_;
  std::unique_ptr<LossReports> loss_reports_;
  std::unique_ptr<ProducerIds> producer_ids_;
  std::unique_ptr<Hosting> hosting_;
  std::unique_ptr<DirectoryWatch> directory_watch_;
  SizeReport size_report_{table_};
  std::unique_ptr<BrokerPeers> peers_;
  std::unique_ptr<EpochCheck> epoch_check_;
  std::unique_ptr<PromotionLookup> promotions_;
  std::unique_ptr<LeaderCheck> leader_check_;
  std::unique_ptr<ShareCoordinators> share_coordinators_;
  std::unique_ptr<ShareStateClient> share_state_;
  std::unique_ptr<DeadLetterWriter> dead_letters_;
  std::unique_ptr<SharePartitions> shares_;
  std::unique_ptr<TxnCoordinators> transactions_;
  std::unique_ptr<GroupCoordinators> groups_;
  std::unique_ptr<Relocator> relocator_;
  std::unique_ptr<IsrChanges> isr_changes_;
  std::shared_ptr<ReplicaRepairer> repairer_;
  std::unique_ptr<GapRepairer> gap_repairer_;
  std::unique_ptr<Replicator> replicator_;
  std::unique_ptr<Links> links_;
  std::unique_ptr<Tiering> tiering_;  // is null if the broker has no bucket
  std::unique_ptr<Recall> recall_;
};

}  // namespace broker
