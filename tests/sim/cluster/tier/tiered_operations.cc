// The workload `tiered-operations`. The seed chooses the first operation, so that a few seeds in a
// row try all of them. A random one follows.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "common/wire/msg/elect_leaders_request.h"
#include "common/wire/msg/elect_leaders_response.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

class TieredOperations : private TieredCluster {
 public:
  explicit TieredOperations(World& at) : TieredCluster(at, {.controllers = 1}) {}

  void run() {
    using Operation = void (TieredOperations::*)();
    static constexpr Operation kOperations[] = {
        &TieredOperations::elect_outdated_replica, &TieredOperations::elect_diverged_replica,
        &TieredOperations::replace_all_disks,      &TieredOperations::replace_disk_without_bucket,
        &TieredOperations::restore_controller,     &TieredOperations::leave_tiering,
        &TieredOperations::disable_copying,        &TieredOperations::fill_disks};
    for (const auto& broker : cluster.brokers) {
      // Without headroom, a log directory keeps no reserve for a full disk.
      broker->disk.traits.headroom_bytes = 16 << 10;
      broker->given["moldau.s3.backup.retention.ms"].value = "20000";
    }
    cluster.start();
    if (!create_tiered(topic_)) return;
    write(topic_);
    for (const std::uint64_t choice : {world.seed(), random.next()}) {
      settle(topic_);
      if (world.failed() || (random.chance(1, 2) && !await_remote(topic_))) return;
      world.trace("operation", choice % std::size(kOperations));
      (this->*kOperations[choice % std::size(kOperations)])();
      if (world.failed()) return;
      start_all();
      settle(topic_);
      write(topic_);
      read_all(topic_);
    }
    if (!await_remote(topic_)) return;
    await_no_garbage();
    read_all(topic_);
  }

 private:
  PartitionHistory& history() { return cluster.facts.history(topic_, 0); }
  broker::Partition::Bounds leader_bounds() {
    BrokerMachine* leader = leader_of(topic_);
    return leader != nullptr ? replica_on(*leader, topic_)->bounds() : broker::Partition::Bounds();
  }
  void write_to_bucket() {
    write(topic_);
    await_remote(topic_);
  }
  void stop_running() {
    for (const auto& broker : cluster.brokers) {
      if (broker->up()) stop(*broker, random.chance(1, 2));
    }
  }
  void elect_uncleanly() {
    wire::ElectLeadersRequest request{.election_type = 1, .timeout_ms = 1'000};
    request.topic_partitions->push_back({.topic = topic_, .partitions = {0}});
    const bool leads = admin.insist<wire::ElectLeadersResponse>(
        request, 2, [this](const auto&) { return leader_of(topic_) != nullptr; });
    if (!leads) cluster.facts.no_progress("nobody leads after an unclean election");
  }

  // Its log is a prefix of the bucket's, so nothing is lost.
  void elect_outdated_replica() {
    BrokerMachine& outdated = any_broker();
    stop(outdated, random.chance(1, 2));
    write_to_bucket();
    stop_running();
    outdated.start();
    elect_uncleanly();
    read_all(topic_);
  }

  // It has records that were never committed, and they replace those in the bucket.
  void elect_diverged_replica() {
    // A leader below min.insync.replicas shows records only up to its checkpointed high watermark.
    world.run_for(std::chrono::seconds(6));
    BrokerMachine* diverged = leader_of(topic_);
    if (diverged == nullptr) return;
    const base::Offset common_end = leader_bounds().end;
    for (const auto& other : cluster.brokers) {
      if (other.get() != diverged) cluster.facts.network.cut(diverged->host(), other->host());
    }
    Writer& producer = *producers_.emplace_back(std::make_unique<Writer>(
        cluster.facts, "unlucky" + std::to_string(producers_.size()), cluster.broker_hosts(),
        Writer::Options{.topic = topic_, .idempotent = false}));
    producer.start();
    await("an uncommitted record", [&] { return leader_bounds().durable > common_end; });
    producer.finish();
    const base::Offset diverged_end = leader_bounds().end;
    stop(*diverged, false);
    cluster.facts.network.heal();
    write_to_bucket();
    stop_running();
    watch.on_lineage_lost(topic_, common_end.value());
    history().power_lost();
    diverged->start();
    elect_uncleanly();
    read_all(topic_);
    await("the manifest losing the dead branch",
          [&] { return watch.manifest(watch.watch(topic_))->end <= diverged_end; });
    start_all();
    settle(topic_);
    watch.on_lineage_settled(topic_);
  }

  void wipe_brokers() {
    for (const auto& broker : cluster.brokers) broker->wipe();
    start_all();
  }

  void replace_all_disks() {
    if (!await_remote(topic_)) return;
    stop_running();
    wipe_brokers();
    elect_uncleanly();
  }

  // Replication, produce and hot reads never need the bucket.
  void replace_disk_without_bucket() {
    if (!await_remote(topic_)) return;
    const base::Offset local_start = leader_bounds().local_start;
    bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    write(topic_);
    BrokerMachine& replaced = any_broker();
    stop(replaced, false);
    replaced.wipe();
    replaced.start();
    settle(topic_);
    if (world.failed()) return;
    expect(replica_on(replaced, topic_)->bounds().local_start == local_start,
           "a new replica does not have exactly the local part of the log");
    stop_all(replaced, true);
    replaced.start();
    await("the new replica leading", [this] { return leader_of(topic_) != nullptr; });
    start_all();
    write(topic_);
    bucket.faults.error.reset();
  }

  // The bucket then has higher leader epochs than the metadata, and a topic that it does not know.
  void restore_controller() {
    ControllerMachine& controller = *cluster.controllers.front();
    const DiskBackup backup = back_up(controller.disk);
    const std::string later = "later" + std::to_string(++later_count_);
    if (!create_tiered(later)) return;
    write(later);
    for (int i = 0; i < 4 && !world.failed(); ++i) {
      stop_all(any_broker(), true);
      start_all();
      settle(topic_);
    }
    write_to_bucket();
    if (!await_remote(later)) return;
    stop_running();
    controller.crash(false);
    restore(controller.disk, backup);
    cluster.forget_leaders();
    controller.start();
    if (random.chance(1, 2)) {
      wipe_brokers();
      elect_uncleanly();
    }
    start_all();
    // The objects of a deleted topic would be gone by then.
    world.run_for(std::chrono::seconds(10));
    watch.on_deleted(later);
  }

  // The leader may die before it has deleted anything.
  void leave_tiering() {
    if (!await_remote(topic_)) return;
    const base::Offset end = leader_bounds().end;
    history().asked_to_delete(end.value());
    bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    alter(topic_, {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
    if (random.chance(1, 2)) stop_running();
    start_all();
    bucket.faults.error.reset();
    write(topic_);
    if (random.chance(2, 3)) {
      await("the deletion of the remote segments", [this] {
        const auto* manifest = watch.manifest(watch.watch(topic_));
        return manifest == nullptr || manifest->start == manifest->end;
      });
    }
    expect(read_all(topic_) == end.value(), "the log does not start at its local start");
    alter(topic_, {{"remote.storage.enable", "true"}});
  }

  void disable_copying() {
    if (!await_remote(topic_)) return;
    const base::Offset copied = leader_bounds().end;
    alter(topic_, {{"remote.log.copy.disable", "true"}, {"local.retention.ms", "-2"}});
    write(topic_);
    stop_running();
    start_all();
    world.run_for(std::chrono::seconds(3));
    read_all(topic_);
    const auto* manifest = watch.manifest(watch.watch(topic_));
    expect(manifest != nullptr && manifest->end == copied, "a read-only topic was copied");
    alter(topic_, {{"remote.log.copy.disable", "false"}, {"local.retention.ms", "100"}});
  }

  // The disks fill while the bucket is down. Writes go on only if the oldest records are dropped.
  void fill_disks() {
    const bool drops = random.chance(1, 2);
    alter(topic_, {{"moldau.remote.when.full", drops ? "drop-oldest" : "refuse"},
                   {"min.insync.replicas", "2"}});
    if (drops) history().may_expire();
    bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    for (int i = 0; i < 8; ++i) write(topic_);
    for (const auto& broker : cluster.brokers) {
      const auto space = broker->disk.space("/").value();
      broker->disk.faults.capacity_bytes = space.total_bytes - space.free_bytes + 20'000;
    }
    Writer& producer = *producers_.emplace_back(
        std::make_unique<Writer>(cluster.facts, "filler" + std::to_string(producers_.size()),
                                 cluster.broker_hosts(), Writer::Options{.topic = topic_}));
    producer.start();
    await(drops ? "writes to a full disk" : "a refused write", [&] {
      return drops ? producer.acknowledged() > 300
                   : producer.errors().contains(wire::ErrorCode::kKafkaStorageError) ||
                         producer.errors().contains(wire::ErrorCode::kNotEnoughReplicas);
    });
    // The uploads alone must make room.
    bucket.faults.error.reset();
    const std::uint64_t wanted = producer.acknowledged() + 100;
    await("writes after the outage", [&] { return producer.acknowledged() > wanted; });
    producer.finish();
    await("the producer finishing", [&] { return producer.done(); });
    for (const auto& broker : cluster.brokers) broker->disk.faults.capacity_bytes.reset();
  }

  const std::string topic_ = "operated";
  std::vector<std::unique_ptr<Writer>> producers_;
  int later_count_ = 0;
};

}  // namespace

void run_tiered_operations(World& world) { std::make_unique<TieredOperations>(world)->run(); }

}  // namespace sim
