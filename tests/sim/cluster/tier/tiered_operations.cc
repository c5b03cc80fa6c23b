// The workload `tiered-operations`. The seed chooses the first operation, so that a few seeds in a
// row try all of them. A random one follows.
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/hosting/hosting.h"
#include "broker/partition/partition.h"
#include "broker/tier/core/backup_comparison.h"
#include "common/wire/msg/elect_leaders_request.h"
#include "common/wire/msg/elect_leaders_response.h"
#include "proto/loss_methods.h"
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
    static constexpr Operation kOperations[] = {&TieredOperations::elect_outdated_replica,
                                                &TieredOperations::elect_diverged_replica,
                                                &TieredOperations::replace_all_disks,
                                                &TieredOperations::replace_disk_without_bucket,
                                                &TieredOperations::restore_controller,
                                                &TieredOperations::leave_tiering,
                                                &TieredOperations::disable_copying,
                                                &TieredOperations::fill_disks,
                                                &TieredOperations::fill_disks_behind_a_quota,
                                                &TieredOperations::return_to_snapshots};
    for (const auto& broker : cluster.brokers) {
      // Without headroom, a log directory keeps no reserve for a full disk.
      broker->disk.traits.headroom_bytes = 16 << 10;
      broker->given["moldau.s3.backup.retention.ms"].value = "20000";
      // A broker that returns alone may have to wait for two of these before it writes.
      broker->given["moldau.s3.owner.timeout.ms"].value = "9000";
    }
    vary_bucket_settings();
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
    acknowledge_older_state();
    await_no_garbage();
    read_all(topic_);
  }

 private:
  PartitionHistory& history() { return cluster.facts.history(topic_, 0); }
  broker::Partition::Bounds leader_bounds() {
    BrokerMachine* leader = leader_of(topic_);
    return leader != nullptr ? replica_on(*leader, topic_)->bounds() : broker::Partition::Bounds();
  }
  void acknowledge_older_state() {
    proto::AcknowledgeLossesRequest request;
    for (const auto& [id, loss] : watch.image().losses()) {
      if (broker::tier::holds_deletions(*loss)) request.add_ids(id);
    }
    if (request.ids().empty()) return;
    expect(has_gone_back_, "an older state is reported, although the metadata never went back");
    call_until(*this, proto::methods::kAcknowledgeLosses, request.SerializeAsString(),
               [](const meta::Image& image) { return !broker::tier::holds_deletions(image); });
  }
  void write_to_bucket() {
    write(topic_);
    await_remote(topic_);
  }
  Writer& start_producer(bool is_idempotent) {
    Writer& producer = *producers_.emplace_back(std::make_unique<Writer>(
        cluster.facts, "producer" + std::to_string(producers_.size()), cluster.broker_hosts(),
        Writer::Options{.topic = topic_, .idempotent = is_idempotent}));
    producer.start();
    return producer;
  }
  void finish_after(Writer& producer, std::uint64_t count) {
    const std::uint64_t wanted = producer.acknowledged() + count;
    await("further writes", [&] { return producer.acknowledged() > wanted; });
    producer.finish();
    await("the producer finishing", [&] { return producer.done(); });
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
    await("the report of the election", [this] {
      const auto epoch = watch.image().partition(topic_, 0)->unclean_leader_epoch.value();
      for (const auto& [id, loss] : watch.image().losses()) {
        if (loss->message.contains("epoch " + std::to_string(epoch) + ",")) return true;
      }
      return epoch == 0;
    });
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
    Writer& producer = start_producer(false);
    await("an uncommitted record", [&] { return leader_bounds().durable > common_end; });
    producer.finish();
    const base::Offset diverged_end = leader_bounds().end;
    stop(*diverged, false);
    cluster.facts.network.heal();
    write_to_bucket();
    stop_running();
    const auto acknowledged = forget_from(topic_, common_end.value());
    diverged->start();
    elect_uncleanly();
    read_all(topic_);
    await("the manifest losing the dead branch",
          [&] { return watch.manifest(watch.watch(topic_))->end <= diverged_end; });
    account_for(topic_, acknowledged);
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
    world.run_for(std::chrono::seconds(12));  // The bucket gets a backup with the topic.
    stop_running();
    controller.crash(false);
    restore(controller.disk, backup);
    cluster.forget_leaders();
    has_gone_back_ = true;
    controller.start();
    if (random.chance(1, 2)) {
      wipe_brokers();
      elect_uncleanly();
    }
    start_all();
    // The objects of a deleted topic would be gone by then.
    world.run_for(std::chrono::seconds(10));
    proto::AcknowledgeLossesRequest request;
    const bool is_reported = await("the report of the unknown topic", [&] {
      for (const auto& [id, loss] : watch.image().losses()) {
        if (loss->topic == later) request.add_ids(id);
      }
      return request.ids_size() > 0;
    });
    if (!is_reported) return;
    expect(broker::tier::holds_deletions(watch.image()), "the older metadata is not reported");
    watch.on_deleted(later);
    call_until(*this, proto::methods::kAcknowledgeLosses, request.SerializeAsString(),
               [id = request.ids(0)](const meta::Image& image) {
                 return (*image.losses().find(id))->is_acknowledged;
               });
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
    const DiskBackup untiered = back_up(cluster.controllers.front()->disk);
    alter(topic_, {{"remote.storage.enable", "true"}});
    if (random.chance(2, 3)) return_to_untiered_metadata(untiered);
  }

  // The restored metadata says that tiering was turned off, but that was before these uploads.
  void return_to_untiered_metadata(const DiskBackup& backup) {
    write_to_bucket();
    stop_running();
    ControllerMachine& controller = *cluster.controllers.front();
    controller.crash(false);
    restore(controller.disk, backup);
    cluster.forget_leaders();
    has_gone_back_ = true;
    controller.start();
    start_all();
    settle(topic_);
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

  void leave_little_space() {
    for (int i = 0; i < 8; ++i) write(topic_);
    for (const auto& broker : cluster.brokers) {
      const auto space = broker->disk.space("/").value();
      broker->disk.faults.capacity_bytes = space.total_bytes - space.free_bytes + 20'000;
    }
  }
  static bool was_refused(const Writer& producer) {
    return producer.errors().contains(wire::ErrorCode::kKafkaStorageError) ||
           producer.errors().contains(wire::ErrorCode::kNotEnoughReplicas);
  }
  std::uint64_t dropped_count() const {
    std::uint64_t count = 0;
    for (const auto& each : cluster.brokers) {
      if (auto* broker = each->broker())
        count += broker->node().hosting->tiered_space_stats().dropped_records.value();
    }
    return count;
  }

  // The disks fill while the bucket is down. Writes go on only if the oldest records are dropped.
  void fill_disks() {
    const bool drops = random.chance(2, 3);
    alter(topic_, {{"moldau.remote.when.full", drops ? "drop-oldest" : "refuse"},
                   {"min.insync.replicas", "2"}});
    const std::uint64_t dropped = dropped_count();
    bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    leave_little_space();
    Writer& producer = start_producer(true);
    await(drops ? "writes to a full disk" : "a refused write",
          [&] { return drops ? producer.acknowledged() > 300 : was_refused(producer); });
    // The uploads alone must make room.
    bucket.faults.error.reset();
    finish_after(producer, 100);
    expect(drops || dropped_count() == dropped, "a topic that must refuse has dropped records");
    for (const auto& broker : cluster.brokers) broker->disk.faults.capacity_bytes.reset();
  }

  // The bucket works, so nothing may be dropped.
  void fill_disks_behind_a_quota() {
    const std::string quota = "remote.log.manager.copy.max.bytes.per.second";
    alter(topic_, {{"moldau.remote.when.full", "drop-oldest"}, {"min.insync.replicas", "2"}});
    alter("", {{quota, "1"}});
    const std::uint64_t dropped = dropped_count();
    leave_little_space();
    Writer& producer = start_producer(true);
    await("a refused write", [&] { return was_refused(producer) || dropped_count() > dropped; });
    world.run_for(std::chrono::seconds(7));
    alter("", {{quota, "1000000000"}});
    finish_after(producer, 20);
    expect(dropped_count() == dropped, "records were dropped while the bucket worked");
    for (const auto& broker : cluster.brokers) broker->disk.faults.capacity_bytes.reset();
  }

  // All volumes go back in time while a producer keeps trying. The bucket's newer records stay in
  // the log, unless the bucket is down for longer than a leader waits.
  void return_to_snapshots() {
    ControllerMachine& controller = *cluster.controllers.front();
    const base::Offset snapshot_end = leader_bounds().end;
    if (random.chance(1, 2)) stop_all(any_broker(), true);
    std::vector<std::pair<SimDisk*, DiskBackup>> snapshots{
        {&controller.disk, back_up(controller.disk)}};
    for (const auto& broker : cluster.brokers)
      snapshots.emplace_back(&broker->disk, back_up(broker->disk));
    start_all();
    write_to_bucket();
    controller.crash(false);
    for (const auto& broker : cluster.brokers) broker->crash(false);
    for (const auto& [disk, files] : snapshots) restore(*disk, files);
    cluster.forget_leaders();
    has_gone_back_ = true;
    const bool is_down = random.chance(1, 3);
    const auto acknowledged =
        is_down ? forget_from(topic_, snapshot_end.value()) : history().by_offset();
    if (is_down) bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    controller.start();
    start_all();
    finish_after(start_producer(false), 5);
    bucket.faults.error.reset();
    settle(topic_);
    if (!await_remote(topic_)) return;
    watch.on_lineage_settled(topic_);
    read_all(topic_);
    account_for(topic_, acknowledged);
  }

  const std::string topic_ = "operated";
  std::vector<std::unique_ptr<Writer>> producers_;
  int later_count_ = 0;
  bool has_gone_back_ = false;
};

}  // namespace

void run_tiered_operations(World& world) { std::make_unique<TieredOperations>(world)->run(); }

}  // namespace sim
