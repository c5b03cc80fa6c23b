#include "broker/broker.h"

#include <utility>

#include "broker/access/access_control.h"
#include "broker/api/in_flight.h"
#include "broker/api/session.h"
#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/producer_ids.h"
#include "broker/coordination/relocator.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/share_state_client.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/dead_letter/dead_letter_writer.h"
#include "broker/dead_letter/unchecked_groups.h"
#include "broker/fetch/fetch_session.h"
#include "broker/link/links.h"
#include "broker/link/promotion_lookup.h"
#include "broker/log/directories/log_directories.h"
#include "broker/membership/controller_client.h"
#include "broker/membership/loss_reports.h"
#include "broker/membership/metadata_follower.h"
#include "broker/membership/registrar.h"
#include "broker/node/reactor_roles.h"
#include "broker/replication/broker_peers.h"
#include "broker/replication/epoch_check.h"
#include "broker/replication/gap_repairer.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/leader_check.h"
#include "broker/replication/repairing_follower.h"
#include "broker/replication/replica_repairer.h"
#include "broker/replication/replicator.h"
#include "broker/schema/schema_checks.h"
#include "broker/share/share_partitions.h"
#include "broker/telemetry/client_metrics.h"
#include "broker/tier/tiering.h"
#include "common/base/calendar.h"
#include "common/config/memory_defaults.h"
#include "common/config/number.h"
#include "common/config/tier_config.h"

namespace broker {

Broker::Broker(Seams seams, config::BrokerConfig config)
    : seams_(std::move(seams)),
      config_(std::move(config)),
      node_{.config = config_, .disk = seams_.disk, .clock = seams_.clock, .diag = seams_.diag} {
  node_.broker_id = base::BrokerId(config_.node_id.value_or(1));
  access_control_ = std::make_unique<AccessControl>(config_, seams_.diag,
                                                    serving_reactor_count(seams_.reactors.size()),
                                                    seams_.secret, seams_.token_keys);
  node_.access_control = access_control_.get();
  client_metrics_ = std::make_unique<ClientMetrics>(config_, seams_.clock, seams_.diag,
                                                    seams_.random.split("client metrics"));
  node_.client_metrics = client_metrics_.get();
  schemas_ =
      std::make_unique<schema::SchemaChecks>(seams_.schema_registry, seams_.clock, seams_.diag);
  schemas_->configure({.given = &config_.given});
  node_.schemas = schemas_.get();
  node_.partitions = &table_;
  node_.throttles = &throttles_;
  node_.losses = &losses_;
  in_flight_total_ = std::make_unique<api::InFlightTotal>(api::in_flight_bytes_max(config_),
                                                          seams_.reactors.size());
  std::uint32_t index = 0;
  for (const auto& reactor : seams_.reactors) {
    in_flight_.push_back(std::make_unique<api::InFlight>(*in_flight_total_, reactor.executor));
    node_.reactors.push_back(std::make_unique<Reactor>(
        index, reactor.executor, reactor.net,
        seams_.random.split("reactor " + std::to_string(index)),
        static_cast<std::size_t>(std::max(0, config_.fetch_session_slots)),
        config::scaled_to_memory(config_.given, kFetchSessionBytesMax)));
    ++index;
  }
}

Broker::~Broker() {
  for (const auto& reactor : node_.reactors) reactor->drop_delayed();
}

void Broker::start(const std::string& cluster_id, std::vector<meta::Listener> listeners, Done done,
                   OnRefused refused) {
  started_ = std::move(done);
  refused_ = std::move(refused);
  if (const auto time = base::parse_calendar(config_.transaction_fence_before)) {
    const std::string setting =
        "moldau.transaction.fence.before=" + config_.transaction_fence_before;
    // Every new coordinator would fence its producers again until then.
    if (*time > node_.started_ms) {
      const std::string seconds = std::to_string((*time - node_.started_ms + 999) / 1000);
      return started_(std::unexpected(io::IoError{
          EINVAL,
          setting + " is " + seconds + " s in the future. A time without a zone is in UTC"}));
    }
    seams_.diag.info("transactions", setting + " covers only snapshots from before that time");
  }
  auto left = std::make_shared<io::IoResult<LogDirectories::Left>>();
  home().blocking(
      [this, left] {
        base::Random random = seams_.random.split("log directory");
        *left = LogDirectories::look_at(seams_.disk, config_.log_dirs, random);
      },
      [this, left, cluster_id, listeners = std::move(listeners)]() mutable {
        if (node_.stopping) return;
        if (!*left) return started_(std::unexpected(left->error()));
        introduce(cluster_id.empty() ? (*left)->cluster_id : cluster_id, std::move(listeners),
                  **left);
      });
}

void Broker::introduce(const std::string& cluster_id, std::vector<meta::Listener> listeners,
                       const LogDirectories::Left& left) {
  controller_ = std::make_unique<ControllerClient>(home(), seams_.controller);
  registrar_ = std::make_unique<Registrar>(
      home(), *controller_, seams_.diag, seams_.random.split("registrar"),
      Registrar::Options{
          // Without voters the controller is in this process, and goes when it goes.
          .heartbeats = !config_.controller_quorum_voters.empty(),
          .heartbeat_every = std::chrono::milliseconds(config_.broker_heartbeat_interval_ms),
          .session_timeout = std::chrono::milliseconds(config_.broker_session_timeout_ms),
          .level = seams_.level_max,
          .has_bucket = config_.tier->has_bucket()});
  node_.registrar = registrar_.get();
  // A new directory's id is told before it is written: should that fail, the next one is as empty.
  left_ = left;
  base::Random random = seams_.random.split("incarnation");
  registrar_->start(
      {.id = node_.broker_id,
       .cluster_id = base::Uuid::parse(cluster_id).value_or(base::Uuid{}),
       .incarnation = base::Uuid::random(random),
       .listeners = std::move(listeners),
       .rack = config_.broker_rack.value_or(""),
       .previous_epoch = left.clean_epoch,
       .directories = left_.ids(),
       .some_directories_failed = left_.some_failed()},
      [this](const Registrar::Registered& registered) { on_registered(registered); },
      [this](const CallError& error) { refused_(error.message); });
}

void Broker::on_registered(const Registrar::Registered& registered) {
  if (std::exchange(told_unreadable_, false)) return begin();
  if (!node_.cluster_id.empty()) return;  // not for the first time
  node_.cluster_id = registered.cluster_id.to_string();
  auto opened = std::make_shared<io::IoResult<std::unique_ptr<LogDirectories>>>();
  home().blocking(
      [this, opened] {
        base::Random random = seams_.random.split("log directory");
        *opened = LogDirectories::open({.disk = seams_.disk,
                                        .home = home(),
                                        .clock = seams_.clock,
                                        .diag = seams_.diag,
                                        .open_files_max = seams_.open_files_max},
                                       left_, node_.cluster_id, node_.broker_id, random);
      },
      [this, opened] {
        if (node_.stopping) return;
        if (!*opened) return started_(std::unexpected(opened->error()));
        directories_ = std::move(**opened);
        std::vector<base::Uuid> usable;
        for (const auto& directory : directories_->all()) usable.push_back(directory->id());
        if (usable.size() == left_.ids().size()) return begin();
        // One has failed since it was named. The controller must know before any partition is
        // opened: nobody may have been told that a replica is in there, and it would be made anew,
        // empty, in another one.
        told_unreadable_ = true;
        registrar_->register_again(std::move(usable));
      });
}

void Broker::begin() {
  node_.directories = directories_.get();
  metadata_ = std::make_unique<MetadataFollower>(home(), seams_.controller, seams_.diag,
                                                 seams_.random.split("metadata"));
  producer_ids_ = std::make_unique<ProducerIds>(node_.broker_id, home(), *controller_, *registrar_);
  host_partitions();
  describe_heartbeats();
  isr_changes_ = std::make_unique<IsrChanges>(
      home(), *controller_, *registrar_, table_, seams_.diag, seams_.random.split("isr"),
      IsrChanges::Options{.self = node_.broker_id,
                          .lag_max = std::chrono::milliseconds(config_.replica_lag_time_max_ms)});
  throttles_.set(config::ThrottleRates::resolve({.given = &config_.given}));
  replicator_ =
      std::make_unique<Replicator>(node_, seams_.random.split("replicator"), replicator_options());
  node_.controller = controller_.get();
  node_.metadata = metadata_.get();
  node_.producer_ids = producer_ids_.get();
  node_.hosting = hosting_.get();
  node_.isr_change_wanted = [this](std::shared_ptr<Partition> partition) {
    isr_changes_->wanted(std::move(partition));
  };
  peers_ = std::make_unique<BrokerPeers>(node_, seams_.random.split("peers"));
  node_.peers = peers_.get();
  leader_check_ = std::make_unique<LeaderCheck>(node_);
  node_.leader_check = leader_check_.get();
  epoch_check_ = std::make_unique<EpochCheck>(node_, seams_.random.split("epoch check"));
  node_.epoch_check = epoch_check_.get();
  make_coordinators();
  links_ = std::make_unique<Links>(node_, seams_.load_source_security,
                                   accept_on(0, config_.inter_broker_listener_name),
                                   seams_.random.split("links"));
  node_.links = links_.get();
  promotions_ = std::make_unique<PromotionLookup>(node_, seams_.random.split("promotions"),
                                                  links_->in_process_net());
  node_.promotions = promotions_.get();
  if (seams_.object_store != nullptr) use_bucket();
  recall_ = std::make_unique<Recall>(node_.broker_id, home(),
                                     [this](bool again) { recall_clients(again); });
  isr_changes_->start();
  metadata_->on_too_old(refused_);
  metadata_->start(
      node_.broker_id,
      [this](const meta::ImagePtr& before, const meta::ImagePtr& after, const meta::Delta& delta) {
        access_control_->on_change(*after, delta);
        warn_of_unchecked_groups(node_, *before, *after);
        losses_.on_change(*before, *after, delta, home().now());
        producer_ids_->on_change(*before, *after);
        hosting_->on_change(after, delta);
        groups_->on_change(before, after, delta);
        transactions_->on_change(before, after, delta);
        share_coordinators_->on_change(before, after, delta);
        hosting_->when_applied(after->offset(), home(),
                               [this, after, delta] { on_applied(after, delta); });
      },
      // The controller may take it for our end.
      [this] { registrar_->heartbeat_soon(); });
}

void Broker::use_bucket() {
  tiering_ = std::make_unique<Tiering>(node_, *seams_.object_store, seams_.random.split("tier"));
  node_.tiering = tiering_.get();
  replicator_->use_bucket(tiering_->downloads());
}

void Broker::make_coordinators() {
  groups_ = std::make_unique<GroupCoordinators>(node_, seams_.random.split("groups"));
  node_.groups = groups_.get();
  transactions_ = std::make_unique<TxnCoordinators>(node_);
  node_.transactions = transactions_.get();
  relocator_ = std::make_unique<Relocator>(node_);
  node_.relocator = relocator_.get();
  share_coordinators_ = std::make_unique<ShareCoordinators>(node_);
  node_.share_coordinators = share_coordinators_.get();
  share_state_ = std::make_unique<ShareStateClient>(node_, seams_.random.split("share state"));
  node_.share_state = share_state_.get();
  dead_letters_ = std::make_unique<DeadLetterWriter>(node_, seams_.random.split("dead letters"));
  node_.dead_letters = dead_letters_.get();
  shares_ = std::make_unique<SharePartitions>(node_);
  node_.shares = shares_.get();
}

void Broker::host_partitions() {
  loss_reports_ = std::make_unique<LossReports>(LossReports::Services{
      home(), node_.clock, seams_.diag, *controller_, node_.broker_id,
      [this] { return registrar_->epoch(); }, [this] { return metadata_->image(); }});
  node_.loss_reports = loss_reports_.get();
  hosting_ = std::make_unique<Hosting>(
      node_, seams_.disk, *directories_, home(), seams_.random.split("hosting"),
      Hosting::Chores{
          .openers =
              static_cast<std::size_t>(std::max(1, config_.num_recovery_threads_per_data_dir)),
          .retention_every = std::chrono::milliseconds(config_.log_retention_check_interval_ms),
          .scrub_every = std::chrono::milliseconds(config_.scrub_interval_ms)});
  // Where there is one directory and the controller is in this process, a partition of a failed
  // directory says so itself. A full directory is always reported, for the cluster's health.
  const bool tells = !config_.controller_quorum_voters.empty() ||
                     directories_->all().size() + directories_->unreadable().size() > 1;
  directory_watch_ = std::make_unique<DirectoryWatch>(node_, *directories_, home(), [this, tells] {
    if (tells || !directories_->failure()) registrar_->tell_soon();
  });
  repairer_ = std::make_shared<ReplicaRepairer>(node_);
  hosting_->on_suspected([this](const PartitionName& name, base::Offset from, base::Offset until) {
    repairer_->check(name, from, until);
  });
  gap_repairer_ = std::make_unique<GapRepairer>(node_, *repairer_, [this](const Partition& of) {
    return tiering_ ? tiering_->remote_end(of) : std::nullopt;
  });
  hosting_->on_gap(std::bind_front(&GapRepairer::repair, gap_repairer_.get()));
  hosting_->on_moved([this](const Partition& partition) { directory_watch_->on_moved(partition); });
  hosting_->on_reopened([this](const meta::ImagePtr& image, const meta::Delta& delta) {
    groups_->on_change(image, image, delta);
    transactions_->on_change(image, image, delta);
    share_coordinators_->on_change(image, image, delta);
    replicator_->on_change(*image, delta);
    links_->on_change(image, delta);
    if (tiering_) tiering_->on_change(*image, delta);
    directory_watch_->on_applied(*image, delta);
    hosting_->when_applied(image->offset(), home(),
                           [this, image] { relocator_->on_applied(*image); });
  });
}

Replicator::Options Broker::replicator_options() {
  return {.fetchers = static_cast<std::size_t>(config_.num_replica_fetchers),
          .fetch = {.self = node_.broker_id,
                    .leader = {},
                    .self_epoch = [this] { return registrar_->epoch(); },
                    .partition_bytes_max = config_.replica_fetch_max_bytes,
                    .response_bytes_max = config_.replica_fetch_response_max_bytes,
                    .bytes_min = config_.replica_fetch_min_bytes,
                    .wait_max = std::chrono::milliseconds(config_.replica_fetch_wait_max_ms),
                    .frame_bytes_max = config_.socket_request_max_bytes,
                    .throttle = &throttles_.follower,
                    .losses = &losses_,
                    .level = [this] { return node_.image()->level(); }},
          .follower_of = [this](std::shared_ptr<Partition> partition) {
            return make_repairing_follower(node_, repairer_, std::move(partition));
          }};
}

void Broker::describe_heartbeats() {
  registrar_->describe_with(
      [this](proto::HeartbeatRequest& request) {
        directory_watch_->describe(request);
        relocator_->describe(request);
        share_coordinators_->describe(request);
        share_state_->describe(request);
        // Until then partitions are being opened, and an empty table would be told as all there is.
        if (!registrar_->fenced()) size_report_.describe(request);
      },
      [this](const proto::HeartbeatReply* reply) { size_report_.on_reply(reply); });
}

// The partitions have taken the roles that this change gave them.
void Broker::on_applied(const meta::ImagePtr& image, const meta::Delta& delta) {
  const meta::Image& after = *image;
  if (node_.stopping) return;  // stopping wakes every waiter, whatever has been applied
  if (after.level() >= base::kJournalLevel) {
    for (const auto& directory : directories_->all()) {
      directory->journal().allow(static_cast<std::uint64_t>(config_.journal_bytes));
      directory->flusher().limit_journal_writes(config_.journal_writes_per_second_max);
    }
  }
  if (!delta.broker_configs.empty()) apply_broker_configs(after);
  replicator_->on_change(after, delta);
  links_->on_change(image, delta);
  if (tiering_) tiering_->on_change(after, delta);
  client_metrics_->on_change(after, delta);
  isr_changes_->count(delta);
  recall_->on_change(after, delta);
  directory_watch_->on_applied(after, delta);
  relocator_->on_applied(after);
  if (!hosting_->pending().empty()) registrar_->tell_soon();
  // Before it is counted on. Nobody could log in, not even to finalize.
  if (started_ != nullptr && !access_control_->is_open && after.level() < base::kSecurityLevel &&
      after.offset().value() >= registrar_->epoch().value()) {
    return refused_(
        std::string(meta::kAccessNeedsLevel) +
        " Start the broker without these settings, and finalize the feature version first.");
  }
  registrar_->applied(after.offset());
  const meta::Broker* self = after.broker(node_.broker_id);
  if (started_ == nullptr || self == nullptr || self->fenced ||
      self->epoch != registrar_->epoch()) {
    return;
  }
  hosting_->start_chores();
  std::exchange(started_, nullptr)({});
}

void Broker::apply_broker_configs(const meta::Image& image) {
  const config::BrokerLayers layers{.broker = &image.broker_configs(node_.broker_id),
                                    .cluster = &image.cluster_configs(),
                                    .given = &config_.given};
  if (seams_.set_threads) seams_.set_threads(layers);
  schemas_->configure(layers);
}

io::Net::Accept Broker::accept_on(std::size_t reactor, std::string listener) {
  return [this, reactor, listener = std::move(listener)](
             std::shared_ptr<io::Connection> connection) -> std::shared_ptr<io::ConnectionHandler> {
    if (node_.stopping) return nullptr;
    auto session = std::make_shared<api::Session>(
        node_, *node_.reactors[reactor], *in_flight_[reactor], std::move(connection), listener);
    session->start();
    return session;
  };
}

void Broker::recall_clients(bool again) {
  if (node_.stopping || !config_.recall_clients) return;
  for (const auto& reactor : node_.reactors) {
    reactor->executor.post([&reactor = *reactor, again] {
      reactor.client_sessions->recall_all(reactor.executor, again);
    });
  }
}

std::size_t Broker::in_flight_bytes() const {
  return in_flight_total_->bytes.load(std::memory_order_relaxed);
}

Hosting::Progress Broker::progress() const {
  return hosting_ ? hosting_->progress() : Hosting::Progress{};
}

}  // namespace broker
