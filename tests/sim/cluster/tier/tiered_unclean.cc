// The workload `tiered-unclean`. The consumer fails the run if it gets an aborted record.
#include <memory>
#include <string>

#include "broker/partition/partition.h"
#include "tests/sim/cluster/share/txn_writer.h"
#include "tests/sim/cluster/tier/tiered_cluster.h"
#include "tests/sim/cluster/tier/tiered_workloads.h"

namespace sim {
namespace {

class TieredUnclean : private TieredCluster {
 public:
  explicit TieredUnclean(World& at) : TieredCluster(at, {.controllers = 1}) {}

  void run() {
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
    BrokerMachine& outdated = any_broker();
    if (!await("an open transaction", [&] { return has_open_transaction(outdated); })) return;
    stop(outdated, false);
    writer_->finish();
    await("the producer pausing", [this] { return writer_->is_done(); });
    for (const auto& broker : cluster.brokers) {
      if (broker->up()) stop(*broker, true);
    }
    forget_from(topic_, 0);
    outdated.start();
    if (!await("the replica opening", [&] { return replica_on(outdated, topic_) != nullptr; }))
      return;
    const bool was_open = has_open_transaction(outdated);
    alter(topic_, {{"unclean.leader.election.enable", "true"}});
    await("the abort",
          [&] { return leader_of(topic_) != nullptr && !has_open_transaction(outdated); });
    start_all();
    settle(topic_);
    writer_->resume();
    await("the producer finishing", [this] { return writer_->is_done(); });
    read_all(topic_, true);
    expect(watch.image().losses().size() == (was_open ? 2 : 1),
           "the losses are not those of the election and of the open transaction");
  }

 private:
  bool has_open_transaction(BrokerMachine& broker) const {
    const auto is_open = [](const broker::Log& log) {
      return !log.producers().with_open_transactions().empty();
    };
    return replica_on(broker, topic_)->try_log(is_open).value_or(false);
  }

  const std::string topic_ = "interrupted";
  std::unique_ptr<TxnWriter> writer_;
};

}  // namespace

void run_tiered_unclean(World& world) { std::make_unique<TieredUnclean>(world)->run(); }

}  // namespace sim
