// The workload `tiered-failback`. The bucket watch fails the run if a segment from before the
// divergence leaves the manifest.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/tier/core/backup.h"
#include "common/base/level.h"
#include "common/meta/link.h"
#include "common/meta/tier/loss.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "proto/link.pb.h"
#include "proto/link_methods.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

class TieredFailback : private TieredCluster {
 public:
  explicit TieredFailback(World& at)
      : TieredCluster(at, {.controllers = 1, .site = "primary"}),
        standby_(at, {.controllers = 1, .shared_facts = &cluster.facts, .site = "standby"}) {}

  void run() {
    const bool is_finalized = world.seed() % 3 != 1;
    if (!is_finalized) {
      for (auto& each : cluster.controllers) each->level_max = base::kLossLevel - 1;
    }
    cluster.start();
    standby_.cluster.start();
    if (!create_tiered(topic_)) return;
    for (int i = 0; i < 3; ++i) write(topic_);
    // Otherwise the logs diverge inside a segment.
    if (random.chance(1, 3)) await_remote(topic_);
    create_link(standby_, *this, false);
    if (!await_same_end()) return;
    const base::Offset common_end = end_at(*this);
    fail_over(standby_);
    if (world.seed() % 8 == 3) return return_at_once();
    write(topic_);
    if (!await_remote(topic_)) return;
    forget_from(topic_, common_end.value());
    if (world.seed() % 8 == 7) return fail_over_during_outage(common_end);
    if (world.seed() % 16 == 14) return reverse_after_leaving_tiering(common_end);
    if (random.chance(3, 4)) standby_.write(topic_);

    if (world.seed() % 8 == 5) {
      reverse_during_outage();
    } else {
      create_link(*this, standby_, true);
      disturb();
    }
    await_resync();
    if (!await_same_end()) return;
    settle(topic_);
    if (!await_remote(topic_)) return;
    // This waits for a loss, which only a finalized cluster stores.
    if (is_finalized && world.seed() % 4 == 2) {
      restore_the_sources_disks();
      resync_from_restored_source();
    }
    const std::int64_t start = random.chance(1, 3) ? miss_deleted_records() : 0;
    fail_over(*this);
    write(topic_);
    expect(read_all(topic_) == start, "the failback has moved the log start offset");
  }

 private:
  void await_resync() {
    await("the end of the resync", [this] {
      const meta::Topic* topic = watch.image().topic(topic_);
      return topic->is_mirror() && topic->mirror->state == meta::MirrorState::kMirroring;
    });
  }

  void refuse_new_manifests() {
    bucket.choose_fault = [](const SimBucket::Request& request) {
      const bool is_refused =
          request.operation == SimBucket::Operation::kPut && request.key.contains("/manifests/");
      return is_refused ? SimBucket::Fault::kRefused : SimBucket::Fault::kNone;
    };
  }

  // Nobody has written since the failover, and failing writes keep the manifest older than the
  // resync.
  void return_at_once() {
    if (!await_remote(topic_)) return;
    refuse_new_manifests();
    create_link(*this, standby_, true);
    await_resync();
    fail_over(*this);
    bucket.choose_fault = nullptr;
    write(topic_);
    expect(read_all(topic_) == 0, "the failback has moved the log start offset");
    for (const auto& [id, loss] : watch.image().losses())
      expect(loss->kind == meta::LossKind::kApplication, "the failback reports: " + loss->message);
  }

  void fail_over(OperatedCluster& site) {
    proto::AlterMirrorsRequest request;
    request.set_link("link");
    request.set_action(proto::AlterMirrorsRequest::FAILOVER);
    call_until(site, proto::methods::kAlterMirrors, request.SerializeAsString(),
               [this](const meta::Image& image) { return !image.topic(topic_)->is_mirror(); });
    world.run_for(std::chrono::seconds(1));
  }

  // The source writes other records in the same leader epochs, while the mirror is down.
  void restore_the_sources_disks() {
    Cluster& source = standby_.cluster;
    ControllerMachine& controller = *source.controllers.front();
    const base::Offset snapshot_end = end_at(standby_);
    standby_.stop_all(standby_.any_broker(), true);
    std::vector<std::pair<SimDisk*, DiskBackup>> snapshots{
        {&controller.disk, back_up(controller.disk)}};
    for (const auto& broker : source.brokers)
      snapshots.emplace_back(&broker->disk, back_up(broker->disk));
    standby_.start_all();
    standby_.write(topic_);
    standby_.settle(topic_);
    if (!await_same_end() || (random.chance(1, 2) && !await_remote(topic_))) return;
    stop_all(any_broker(), true);

    controller.crash(false);
    for (const auto& broker : source.brokers) broker->crash(false);
    for (const auto& [disk, files] : snapshots) restore(*disk, files);
    source.forget_leaders();
    forget_from(topic_, snapshot_end.value());
    watch.on_lineage_lost(topic_, 0);
    controller.start();
    standby_.start_all();
    for (auto count = random.between(1, 3); count > 0; --count) standby_.write(topic_);
    // Its epoch must not stay below the mirror's, which would count as another topic.
    standby_.stop_all(standby_.any_broker(), true);
    standby_.start_all();
    standby_.write(topic_);
    standby_.settle(topic_);
  }

  // In some seeds, the mirror cannot read its last batch at first, and so copies further records.
  void resync_from_restored_source() {
    const bool has_outage = world.seed() % 32 >= 16;
    bucket.choose_fault = [has_outage](const SimBucket::Request& request) {
      const bool is_refused = has_outage && request.operation == SimBucket::Operation::kGet &&
                              request.key.ends_with(".log");
      return is_refused ? SimBucket::Fault::kRefused : SimBucket::Fault::kNone;
    };
    start_all();
    if (has_outage) world.run_for(std::chrono::seconds(40));
    if (has_outage && random.chance(1, 2)) {
      stop_all(any_broker(), true);
      start_all();
      world.run_for(std::chrono::seconds(1));
    }
    bucket.choose_fault = nullptr;
    if (!await("the report of the lost records",
               [this] { return has_loss(meta::LossKind::kNotMirrored); }))
      return;
    stop(any_broker(), true);
    proto::AlterMirrorsRequest request;
    request.set_link("link");
    request.set_action(proto::AlterMirrorsRequest::RESYNC);
    const auto attempt = watch.image().topic(topic_)->mirror->attempt;
    call_until(
        *this, proto::methods::kAlterMirrors, request.SerializeAsString(),
        [&](const meta::Image& image) { return image.topic(topic_)->mirror->attempt != attempt; });
    await_resync();
    if (!await_same_end()) return;
    start_all();
    settle(topic_);
    await_remote(topic_);
    await("the withdrawal of the unverified loss",
          [this] { return !has_loss(meta::LossKind::kUnverified); });
  }

  bool has_loss(meta::LossKind kind) {
    for (const auto& [id, loss] : watch.image().losses()) {
      if (loss->kind == kind) return true;
    }
    return false;
  }

  // The source deletes records while the tiered mirror is down. Returns the source's new start.
  std::int64_t miss_deleted_records() {
    stop_all(any_broker(), true);
    standby_.write(topic_);
    standby_.settle(topic_);
    const std::int64_t start = end_at(standby_).value();
    cluster.facts.history(topic_, 0).asked_to_delete(start);
    const wire::DeleteRecordsRequest request{.topics = {{topic_, {{0, start}}}}, .timeout_ms = 500};
    const auto is_deleted = [](const wire::DeleteRecordsResponse& response) {
      return response.topics.at(0).partitions.at(0).error_code == wire::ErrorCode::kNone;
    };
    standby_.asked = standby_.leader_of(topic_);
    expect(standby_.admin.insist<wire::DeleteRecordsResponse>(request, 2, is_deleted),
           "the source does not delete records");
    standby_.write(topic_);
    start_all();
    if (await_same_end()) await_remote(topic_);
    return start;
  }

  // The outage begins with the truncation.
  void reverse_into_outage(bool spares_backups) {
    const base::Offset end = end_at(*this);
    bucket.choose_fault = [=, this, is_down = false](const SimBucket::Request& request) mutable {
      is_down = is_down || (leader_of(topic_) != nullptr && end_at(*this) < end);
      const bool is_refused = is_down && (!spares_backups || request.key.contains("/manifests/"));
      return is_refused ? SimBucket::Fault::kRefused : SimBucket::Fault::kNone;
    };
    create_link(*this, standby_, true);
  }

  // No broker that has truncated the log lives to cut the manifest.
  void fail_over_during_outage(base::Offset common_end) {
    reverse_into_outage(random.chance(1, 2));
    if (!await("the truncation", [&] { return end_at(*this) == common_end; })) return;
    world.run_for(std::chrono::seconds(5));
    fail_over(*this);
    stop_all(any_broker(), random.chance(1, 2));
    bucket.choose_fault = nullptr;
    start_all();
    world.run_for(std::chrono::seconds(30));
    expect(end_at(*this) == common_end, "the discarded records have returned from the bucket");
    write(topic_);
    if (!await_remote(topic_)) return;
    expect(read_all(topic_) == 0, "the failback has moved the log start offset");
  }

  // The manifest still lists the discarded records, and counts again when tiering is turned on.
  void reverse_after_leaving_tiering(base::Offset common_end) {
    const base::Offset end = end_at(*this);
    cluster.facts.history(topic_, 0).asked_to_delete(end.value());
    refuse_new_manifests();
    alter(topic_, {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}});
    create_link(*this, standby_, true);
    world.run_for(std::chrono::seconds(20));
    expect(end_at(*this) == end, "the log is truncated while the manifest lists its records");
    bucket.choose_fault = nullptr;
    await_resync();
    if (!await_same_end()) return;
    fail_over(*this);
    alter(topic_, {{"remote.storage.enable", "true"}});
    stop_all(any_broker(), true);
    start_all();
    world.run_for(std::chrono::seconds(30));
    expect(end_at(*this) == common_end, "the discarded records have returned from the bucket");
    write(topic_);
    if (!await_remote(topic_)) return;
    expect(read_all(topic_) <= common_end.value(), "the log has lost new records");
  }

  // The outage outlasts the lease of the prefix and the leader.
  void reverse_during_outage() {
    const base::Offset end = end_at(*this);
    const bool spares_backups = world.seed() % 16 == 13;
    reverse_into_outage(spares_backups);
    world.run_for(std::chrono::seconds(40));
    if (BrokerMachine* leader = leader_of(topic_)) stop(*leader, false);
    world.run_for(std::chrono::seconds(15));
    expect(watch.image().topic(topic_)->mirror->state == meta::MirrorState::kResyncing,
           "the resync has ended while the bucket has the discarded records");
    expect(!spares_backups || copied_in_newest_backup() < end.value(),
           "a restore would take the discarded records for a gap");
    bucket.choose_fault = nullptr;
    start_all();
  }

  std::int64_t copied_in_newest_backup() const {
    for (const auto& [key, object] : bucket.objects) {
      if (key.ends_with(".backup"))
        return broker::tier::decode_backup(object.bytes).value().progress(0).partitions(0).copied();
    }
    return INT64_MAX;
  }

  // The leader dies, or the bucket fails, around the time of the truncation.
  void disturb() {
    BrokerMachine* leader = leader_of(topic_);
    if (leader == nullptr) return;
    const auto begins = [&] {
      return replica_on(*leader, topic_)->tiers.state().rewind_to.has_value();
    };
    if (!world.run_until(begins, std::chrono::seconds(10))) return;
    world.run_for(std::chrono::milliseconds(random.below(std::uint64_t{1} << random.below(9))));
    if (random.chance(1, 3)) bucket.faults.error = io::ObjectError::Kind::kUnavailable;
    if (random.chance(2, 3)) stop(*leader, false);
    world.run_for(std::chrono::seconds(random.below(4)));
    bucket.faults.error.reset();
    start_all();
  }

  base::Offset end_at(OperatedCluster& site) {
    BrokerMachine* leader = site.leader_of(topic_);
    return leader == nullptr ? base::Offset(-1) : replica_on(*leader, topic_)->bounds().visible;
  }
  bool await_same_end() {
    return await("the mirror catching up", [this] { return end_at(*this) == end_at(standby_); });
  }

  const std::string topic_ = "returned";
  OperatedCluster standby_;
};

}  // namespace

void run_tiered_failback(World& world) { std::make_unique<TieredFailback>(world)->run(); }

}  // namespace sim
