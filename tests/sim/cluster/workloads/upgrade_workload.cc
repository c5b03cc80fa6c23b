// One cluster has nodes that support only the first feature version and nodes that support all.
// Then the newest is finalized, and groups and transactions move while machines crash.
#include "broker/coordination/group_shard.h"
#include "broker/coordination/txn_shard.h"
#include "broker/group/partition_of.h"
#include "common/meta/apply.h"
#include "common/wire/msg/update_features_request.h"
#include "common/wire/msg/update_features_response.h"
#include "proto/levels.pb.h"
#include "tests/sim/cluster/clients/insistent_admin.h"
#include "tests/sim/cluster/clients/txn_keeper.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class UpgradeRun {
 public:
  explicit UpgradeRun(World& world)
      : world_(world),
        random_(world.random("upgrade")),
        partitions_(random_.chance(1, 2) ? 3 : 5),
        cluster_(world, {.brokers = 3}),
        admin_(cluster_, [this] { return cluster_.brokers[random_.below(3)]->host(); }) {
    for (auto& each : cluster_.controllers) each->level_max = base::kFirstLevel;
    for (auto& each : cluster_.brokers) {
      each->level_max = base::kFirstLevel;
      each->coordinator_partitions = partitions_;
    }
    for (int i = 0; i < 2; ++i) {
      add<IdKeeper>();
      add<OffsetKeeper>();
      add<MemberKeeper>();
    }
    for (int i = 0; i < 6; ++i) add<TxnKeeper>(i % 2 == 0);
  }

  void run() {
    cluster_.start();
    world_.run_until([this] { return cluster_.everybody_serves(); }, seconds(30));
    if (!admin_.create({.name = "kept"})) return;
    for (auto& each : keepers_) each->start();
    if (!confirm_again(cluster_.facts, keepers_, 1, "at first")) return;
    if (random_.chance(1, 3)) {
      roll(base::kLevelMax);
      roll(base::kFirstLevel);
    }
    roll(base::kLevelMax);
    if (!confirm_again(cluster_.facts, keepers_, 1, "after the roll")) return;
    check_records_are_old();
    if (random_.chance(1, 3)) check_damage_blocks_upgrade();
    if (world_.failed()) return;
    if (!finalize([](const auto& answer) { return answer.error_code == wire::ErrorCode::kNone; })) {
      return cluster_.facts.no_progress("the level is not finalized");
    }
    for (auto faults = random_.below(4); faults > 0; --faults) {
      world_.run_for(milliseconds(random_.between(0, 60)));
      restart(random_.below(kMachines), base::kLevelMax, /*in_order=*/false);
    }
    if (confirm_again(cluster_.facts, keepers_, 3, "after finalizing") && settles()) check_places();
  }

 private:
  static constexpr std::size_t kMachines = 6;  // The brokers come first, then the controllers.

  template <class Kind>
  void add(auto... more) {
    // With long names, the records that move fill several pages.
    const std::string name =
        std::to_string(random_.next()) + std::string(random_.chance(1, 8) ? 5000 : 0, '.');
    keepers_.push_back(
        std::make_unique<Kind>(cluster_.facts, name, cluster_.broker_hosts(), more...));
  }

  bool settles() {
    const auto whole = [this] {
      return cluster_.everybody_serves() &&
             std::ranges::all_of(meta::kCoordinatorTopics, [&](auto name) {
               return cluster_.fully_replicated(std::string(name));
             });
    };
    if (!world_.run_until(whole, seconds(30)))
      cluster_.facts.no_progress("not all replicas are in sync");
    return !world_.failed();
  }

  void restart(std::size_t machine, std::int16_t level, bool in_order) {
    const auto again = [&](auto& it) {
      it.crash(!in_order && random_.chance(1, 2));
      world_.run_for(milliseconds(random_.between(1, 150)));
      it.level_max = level;
      it.start();
    };
    if (machine >= 3) return again(*cluster_.controllers[machine - 3]);
    BrokerMachine& broker = *cluster_.brokers[machine];
    if (in_order) {
      broker.stop();
      world_.run_until([&] { return !broker.up(); }, seconds(30));
    }
    again(broker);
  }

  // The nodes are upgraded in random order. The last old one blocks the feature version, and the
  // error names it.
  void roll(std::int16_t level) {
    std::vector<std::size_t> left = {0, 1, 2, 3, 4, 5};
    while (!left.empty() && settles()) {
      std::swap(left.back(), left[random_.below(left.size())]);
      if (left.size() == 1 && level > base::kFirstLevel) check_refused(left.back());
      restart(left.back(), level, /*in_order=*/true);
      left.pop_back();
      world_.run_for(milliseconds(200));
    }
  }

  bool finalize(std::function<bool(const wire::UpdateFeaturesResponse&)> good) {
    wire::UpdateFeaturesRequest request;
    request.feature_updates.push_back(
        {.feature = std::string(base::kLevelFeature), .max_version_level = base::kLevelMax});
    return admin_.insist<wire::UpdateFeaturesResponse>(request, 2, std::move(good));
  }

  void check_refused(std::size_t old) {
    const std::string why = (old < 3 ? "broker " : "controller ") + std::to_string(old % 3 + 1) +
                            " supports feature versions up to 1";
    if (!finalize([why](const auto& answer) {
          return answer.error_message.value_or("").contains(why);
        })) {
      cluster_.facts.wrong("finalizing is not refused with: " + why);
    }
  }

  // A batch of a coordinator partition is damaged on every replica, and its next leader cannot load
  // it. Then the followers get theirs back, and the leader repairs its own from them.
  void check_damage_blocks_upgrade() {
    const std::string topic(meta::kCoordinatorTopics[random_.below(2)]);
    const auto index =
        static_cast<std::int32_t>(random_.below(static_cast<std::uint64_t>(partitions_)));
    const std::string partition = topic + "-" + std::to_string(index);
    const auto leader = [&] {
      return static_cast<std::size_t>(cluster_.image()->partition(topic, index)->leader.value() -
                                      1);
    };
    const auto is_stored = [&](const auto& machine) {
      const auto table = machine->broker()->node().partitions->snapshot();
      return table->find(topic, index)->bounds().durable > base::Offset(0);
    };
    if (!settles() || !std::ranges::all_of(cluster_.brokers, is_stored)) return;
    for (auto& each : cluster_.brokers) flip_in_batch(each->disk, partition, base::Offset(0));
    restart(leader(), base::kLevelMax, /*in_order=*/true);
    const std::string why = partition + " cannot be loaded";
    if (!settles() || !finalize([why](const auto& answer) {
          return answer.error_message.value_or("").contains(why);
        })) {
      return cluster_.facts.wrong("finalizing is not refused with: " + why);
    }
    SimDisk& damaged = cluster_.brokers[leader()]->disk;
    for (auto& each : cluster_.brokers) {
      if (&each->disk != &damaged) flip_in_batch(each->disk, partition, base::Offset(0));
    }
    for (int i = 0; i < 60 && !is_intact(damaged, partition); ++i) world_.run_for(seconds(1));
    if (!is_intact(damaged, partition)) cluster_.facts.no_progress(partition + " is not repaired");
  }

  void check_records_are_old() {
    if (settles() && proto::level_of(meta::to_snapshot(*cluster_.image())) > base::kFirstLevel) {
      cluster_.facts.wrong("the metadata has records of a level that is not finalized");
    }
  }

  // Every ID must be in the partition that Kafka would choose, and in no other.
  void check_places() {
    for (auto& machine : cluster_.brokers) {
      for (std::int32_t index = 0; index < partitions_; ++index) {
        broker::group::GroupCoordinator groups({}, base::Random(1));
        broker::txn::TxnCoordinator transactions({});
        const auto& table = *machine->broker()->node().partitions;
        load<broker::GroupKind>(*table.find(broker::kOffsetsTopic, index), groups);
        load<broker::TxnKind>(*table.find(broker::kTransactionsTopic, index), transactions);
        for (const auto& [id, group] : groups.groups()) check_place(id, index);
        for (const auto& [id, transaction] : transactions.transactions()) check_place(id, index);
      }
    }
  }
  template <class Kind>
  void load(broker::Partition& partition, typename Kind::Core& core) {
    if (!partition.bounds().is_leader) return;
    const auto read = broker::load_batches(
        partition, [&](const auto& batch) { return Kind::replay(core, batch); });
    if (!read) cluster_.facts.wrong(read.error());
  }
  void check_place(const std::string& id, std::int32_t index) {
    if (broker::group::partition_of(id, partitions_) != index)
      cluster_.facts.wrong(id + " is left in partition " + std::to_string(index));
  }

  World& world_;
  base::Random random_;
  const std::int32_t partitions_;
  Cluster cluster_;
  InsistentAdmin admin_;
  std::vector<std::unique_ptr<Keeper>> keepers_;
};

}  // namespace

void run_upgrade(World& world) { std::make_unique<UpgradeRun>(world)->run(); }

}  // namespace sim
