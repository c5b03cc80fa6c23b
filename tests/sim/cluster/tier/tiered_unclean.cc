// The workloads `tiered-unclean` and `tiered-snapshots`. The consumer fails the run if it gets an
// aborted record.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "common/text/when.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/share/txn_writer.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"
#include "tests/sim/sim_clock.h"

namespace sim {
namespace {

class TieredUnclean : private TieredCluster {
 public:
  explicit TieredUnclean(World& at) : TieredCluster(at, {.controllers = 1}) {}

  void run(bool has_snapshots) {
    cluster.start();
    // Nothing is uploaded, so the bucket does not have the marker either.
    if (!create_tiered(topic_,
                       {{"local.retention.ms", "-2"},
                        {"remote.log.copy.disable", "true"},
                        {"moldau.durability", random.chance(1, 2) ? "fsync" : "replicated"}}))
      return;
    settle(topic_);
    writer_ = std::make_unique<TxnWriter>(cluster, topic_, 0);
    writer_->deletes_records = false;
    writer_->keeps_epoch = random.chance(2, 3);
    world.run_for(std::chrono::seconds(2));
    if (!open_transaction()) return;
    if (has_snapshots) return return_to_snapshots();
    BrokerMachine& outdated = any_broker();
    if (random.chance(1, 3)) return lose_completion(outdated, random.chance(1, 2));
    stop(outdated, false);
    const bool commits = random.chance(1, 3);
    writer_->end_paused(commits);
    await("the marker", [this] {
      return writer_->is_done() && leader_of(topic_) != nullptr &&
             !has_open_transaction(*leader_of(topic_));
    });
    world.run_for(std::chrono::seconds(5));  // The coordinator completes the transaction.
    if (writer_->keeps_epoch && random.chance(2, 3)) {
      writer_->add_early();  // The next coordinator then leaves the lost marker to the leader.
      await("the next transaction", [this] { return writer_->is_done(); });
    }
    if (!leave_only(outdated)) return;
    forget_from(topic_, 0);
    commits ? abort_after_lost_commit(outdated) : go_on_with(outdated, random.chance(1, 3));
  }

 private:
  bool open_transaction() {
    writer_->pauses_in_transaction = true;
    if (writer_->is_done()) writer_->resume();
    return await("an open transaction", [this] { return writer_->is_done(); });
  }

  // All volumes go back into a transaction that the producer has aborted since.
  void return_to_snapshots() {
    world.run_for(std::chrono::seconds(2));
    std::vector<DiskBackup> snapshots;
    snapshots.reserve(cluster.brokers.size());
    for (const auto& broker : cluster.brokers) snapshots.push_back(back_up(broker->disk));
    writer_->end_paused(false);
    await("the abort", [this] { return writer_->is_done(); });
    // Only the operator can know that the next request commits another transaction.
    const bool is_declared = random.chance(1, 2);
    if (is_declared && !open_transaction()) return;
    const std::string now = text::format_when(SimClock(world).wall_ms());
    for (std::size_t i = 0; i < snapshots.size(); ++i) {
      BrokerMachine& broker = *cluster.brokers[i];
      broker.crash(false);
      restore(broker.disk, snapshots[i]);
      if (is_declared) broker.given["moldau.transaction.fence.before"] = {now};
    }
    cluster.forget_leaders();
    forget_from(topic_, 0);
    start_all();
    settle(topic_);
    if (is_declared) {
      writer_->end_paused(true);
      await("the end of the commit", [this] { return writer_->is_done(); });
    }
    writer_->resume();
    await("the producer finishing", [this] { return writer_->is_done(); });
    read_all(topic_, true);
    const meta::Image& image = watch.image();
    expect(!(is_declared || writer_->keeps_epoch) ||
               !meta::losses_of(image, image.topic(topic_)->id, 0).empty(),
           "no loss names the aborted transaction");
  }

  bool leave_only(BrokerMachine& outdated) {
    for (const auto& broker : cluster.brokers) {
      if (broker->up()) stop(*broker, true);
    }
    outdated.start();
    return await("the replica opening", [&] { return replica_on(outdated, topic_) != nullptr; });
  }

  void elect(const std::string& topic) {
    alter(topic, {{"unclean.leader.election.enable", "true"}});
    await("the election in " + topic, [&] { return leader_of(topic) != nullptr; });
  }

  // The elected coordinator has a prepared commit. It completes that, and commits nothing later.
  void lose_completion(BrokerMachine& outdated, bool has_later_transaction) {
    BrokerMachine& other = *cluster.brokers[cluster.brokers[0].get() == &outdated ? 1 : 0];
    settle(state_topic_);
    alter(topic_, {{"min.insync.replicas", "3"}, {"moldau.durability", "fsync"}});
    stop(other, false);
    world.run_for(std::chrono::seconds(5));
    writer_->end_paused(true);
    if (!await("the commit", [this] { return writer_->is_done(); })) return;
    stop(outdated, false);
    other.start();
    if (has_later_transaction) {
      alter(topic_, {{"min.insync.replicas", "2"}});
      if (!open_transaction()) return;
    }
    world.run_for(std::chrono::seconds(5));
    if (!leave_only(outdated)) return;
    elect(state_topic_);
    start_all();
    settle(topic_);
    world.run_for(std::chrono::seconds(10));
    expect(has_open_transaction(outdated) == has_later_transaction,
           "the coordinator has not ended just its own transaction");
    const meta::Image& image = watch.image();
    expect(!image.losses().empty() && meta::losses_of(image, image.topic(topic_)->id, 0).empty(),
           "the losses are not those of the coordinators");
    if (!has_later_transaction) read_all(topic_, true);
  }

  void abort_after_lost_commit(BrokerMachine& outdated) {
    const bool was_open = has_open_transaction(outdated);
    elect(topic_);
    start_all();
    settle(topic_);
    if (!open_transaction()) return;
    writer_->end_paused(false);
    await("the abort", [&] { return writer_->is_done() && !has_open_transaction(outdated); });
    world.run_for(std::chrono::seconds(2));
    expect(watch.image().losses().size() == (was_open ? 2 : 1),
           "no loss names the committed records");
  }

  void go_on_with(BrokerMachine& outdated, bool has_unclean_coordinator) {
    const bool was_open = has_open_transaction(outdated);
    alter(topic_, {{"unclean.leader.election.enable", "true"}});
    if (has_unclean_coordinator) elect(state_topic_);
    await("the election", [this] { return leader_of(topic_) != nullptr; });
    start_all();
    settle(topic_);
    // Without the controller nothing can be reported, so nothing may be given up.
    const bool loses_controller = was_open && writer_->keeps_epoch && !has_unclean_coordinator;
    const base::Offset end = replica_on(outdated, topic_)->bounds().end;
    if (loses_controller) cluster.controllers[0]->crash(false);
    writer_->resume();
    if (loses_controller) {
      world.run_for(std::chrono::seconds(2));
      expect(replica_on(outdated, topic_)->bounds().end == end,
             "the log has grown before the report");
      cluster.controllers[0]->start();
    }
    await("the producer finishing", [this] { return writer_->is_done(); });
    read_all(topic_, true);
    const meta::Image& image = watch.image();
    const auto losses = meta::losses_of(image, image.topic(topic_)->id, 0);
    expect((image.losses().size() > losses.size()) == has_unclean_coordinator,
           "the coordinator's loss is wrong");
    expect(losses.size() == (was_open ? 2 : 1),
           "the losses are not those of the election and of the open transaction");
    for (const meta::Loss* loss : losses)
      expect(!was_open || loss->start < end, "a loss does not name the open transaction");
  }

  bool has_open_transaction(BrokerMachine& broker) const {
    const auto is_open = [](const broker::Log& log) {
      return !log.producers().with_open_transactions().empty();
    };
    return replica_on(broker, topic_)->try_log(is_open).value_or(false);
  }

  const std::string topic_ = "interrupted";
  const std::string state_topic_ = "__transaction_state";
  std::unique_ptr<TxnWriter> writer_;
};

}  // namespace

void run_tiered_unclean(World& world) { std::make_unique<TieredUnclean>(world)->run(false); }
void run_tiered_snapshots(World& world) { std::make_unique<TieredUnclean>(world)->run(true); }

}  // namespace sim
