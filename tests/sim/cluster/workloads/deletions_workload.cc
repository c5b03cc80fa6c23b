// What was deleted stays deleted: records, although replicas miss the deletion or forget it, and
// replicas that were moved or deleted while their broker was down.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "common/wire/msg/alter_partition_reassignments_request.h"
#include "common/wire/msg/alter_partition_reassignments_response.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"
#include "common/wire/msg/delete_topics_request.h"
#include "common/wire/msg/delete_topics_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

class DeletionsRun : private OperatedCluster {
 public:
  explicit DeletionsRun(World& at) : OperatedCluster(at) {}

  void run() {
    using Fault = void (DeletionsRun::*)();
    static constexpr Fault kFaults[] = {&DeletionsRun::freeze_followers, &DeletionsRun::cut_power,
                                        &DeletionsRun::take_over, &DeletionsRun::keep_broker_down,
                                        &DeletionsRun::delete_damaged};
    for (const auto& each : cluster.brokers)
      each->given["moldau.stray.retention.ms"] = {"5000", "the workload"};
    cluster.start();
    for (int round = 0; round < 3 && !world.failed(); ++round) {
      topic_ = "topic" + std::to_string(round);
      if (!admin.create({.name = topic_})) return;
      write(topic_);
      settle(topic_);
      if (world.failed()) return;
      (this->*kFaults[random.below(std::size(kFaults))])();
      start_all();
      world.run_until([&] { return cluster.everybody_serves(); }, std::chrono::seconds(30));
    }
  }

 private:
  static constexpr std::int64_t kDeletedBelow = 15;

  // Returns whether the leader answers with success.
  bool delete_records(const BrokerMachine& leader) {
    const wire::DeleteRecordsRequest request{.topics = {{topic_, {{0, kDeletedBelow}}}},
                                             .timeout_ms = 1800};
    const auto deleted = std::make_shared<bool>(false);
    asked = &leader;
    admin.insist<wire::DeleteRecordsResponse>(request, 2, [deleted](const auto& answer) {
      *deleted = answer.topics.at(0).partitions.at(0).error_code == wire::ErrorCode::kNone;
      return true;
    });
    asked = nullptr;
    return *deleted;
  }

  void expect_deleted(const std::string& fault) {
    if (!world.run_until([&] { return leader_of(topic_) != nullptr; }, std::chrono::seconds(30))) {
      return cluster.facts.no_progress("nobody leads after " + fault);
    }
    expect(replica_on(*leader_of(topic_), topic_)->bounds().start.value() >= kDeletedBelow,
           "deleted records are back after " + fault);
  }

  void freeze_followers() {
    BrokerMachine& leader = *leader_of(topic_);
    for (const auto& each : cluster.brokers) {
      if (each.get() != &leader) each->freeze();
    }
    world.run_for(std::chrono::seconds(6));
    const bool deleted = delete_records(leader);
    leader.crash(false);
    for (const auto& each : cluster.brokers) each->thaw();
    if (deleted) expect_deleted("an eligible replica was elected");
  }

  // The followers' disks are slow, and lose power as soon as the deletion is answered.
  void cut_power() {
    BrokerMachine& leader = *leader_of(topic_);
    for (const auto& each : cluster.brokers) {
      if (each.get() != &leader) each->stall_disks(std::chrono::milliseconds(200));
    }
    const bool deleted = delete_records(leader);
    stop(leader, false);
    for (const auto& each : cluster.brokers) each->crash(true);
    if (!deleted) return;
    for (const auto& each : cluster.brokers) {
      if (each.get() != &leader) each->start();
    }
    expect_deleted("a loss of power");
  }

  // A copied partition directory comes without its topic ID and without the checkpoints.
  void take_over() {
    expect(delete_records(*leader_of(topic_)), "a healthy cluster does not delete records");
    stop_all(any_broker(), true);
    for (const auto& each : cluster.brokers) {
      for (const std::string& file : each->disk.files()) {
        const bool stays_behind = file.ends_with("/" + topic_ + "-0/partition.metadata") ||
                                  file.ends_with("/log-start-offset-checkpoint");
        if (stays_behind) remove_manually(each->disk, file);
      }
    }
    start_all();
    world.run_for(std::chrono::milliseconds(random.between(0, 60)));
    for (const auto& each : cluster.brokers) each->crash(random.chance(1, 2));
    start_all();
    expect_deleted("a takeover that was interrupted");
  }

  // Assigns the partition to all brokers but `without`, which may be null.
  bool reassign(const BrokerMachine* without) {
    std::vector<std::int32_t> others;
    for (const auto& each : cluster.brokers) {
      if (each.get() != without) others.push_back(each->id());
    }
    wire::AlterPartitionReassignmentsRequest request{.timeout_ms = 1500};
    auto& topic = request.topics.emplace_back();
    topic.name = topic_;
    topic.partitions.emplace_back().replicas = others;
    return admin.insist<wire::AlterPartitionReassignmentsResponse>(
        request, 0, [](const auto& answer) { return answer.error_code == wire::ErrorCode::kNone; });
  }

  bool compact_topic() {
    wire::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 2;
    resource.resource_name = topic_;
    resource.configs.push_back({.name = "cleanup.policy", .value = "compact"});
    return admin.insist<wire::IncrementalAlterConfigsResponse>(request, 1, [](const auto& answer) {
      return answer.responses.at(0).error_code == wire::ErrorCode::kNone;
    });
  }

  bool delete_topic() {
    return admin.insist<wire::DeleteTopicsResponse>(
        wire::DeleteTopicsRequest{.topic_names = {topic_}, .timeout_ms = 1500}, 4,
        [](const auto& answer) {
          const wire::ErrorCode code = answer.responses.at(0).error_code;
          return code == wire::ErrorCode::kNone ||
                 code == wire::ErrorCode::kUnknownTopicOrPartition;
        });
  }

  void keep_broker_down() {
    BrokerMachine& broker = any_broker();
    stop(broker, random.chance(1, 2));
    const bool moves = random.chance(2, 3);
    expect(moves ? reassign(&broker) : delete_topic(), "the admin is refused");
    const bool moves_back = moves && random.chance(1, 2);
    if (moves_back) expect(compact_topic() && reassign(nullptr), "the admin is refused");
    broker.start();
    world.run_until([&] { return broker.serving(); }, std::chrono::seconds(30));
    const std::string name = "/" + topic_ + "-0";
    expect(moves_back || files_with(broker.disk, name + "/").empty(),
           "a stray replica keeps its name");
    expect(!files_with(broker.disk, name + ".").empty(), "a stray replica is removed at once");
    world.run_for(std::chrono::seconds(10));
    expect(files_with(broker.disk, name + ".").empty(), "a stray replica is never removed");
  }

  // The replica cannot be opened, and waits for a leader to copy from.
  void delete_damaged() {
    BrokerMachine& broker = any_broker();
    stop_all(broker, true);
    const std::string name = "/" + topic_ + "-0";
    remove_manually(broker.disk, files_with(broker.disk, name + "/", ".log").back());
    broker.start();
    world.run_until([&] { return broker.serving(); }, std::chrono::seconds(30));
    asked = &broker;
    expect(delete_topic(), "the admin is refused");
    asked = nullptr;
    world.run_for(std::chrono::seconds(1));
    expect(files_with(broker.disk, name).empty(), "a deleted topic keeps its damaged replica");
  }

  std::string topic_;
};

}  // namespace

void run_deletions(World& world) { std::make_unique<DeletionsRun>(world)->run(); }

}  // namespace sim
