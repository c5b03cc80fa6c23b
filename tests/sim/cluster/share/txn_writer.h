// A transactional producer that writes to one partition of a cluster and deletes its old records.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/cluster/clients/keepers.h"
#include "tests/sim/cluster/clients/leader_client.h"
#include "tests/sim/cluster/cluster.h"

namespace sim {

// It commits some transactions and aborts others, and a new epoch aborts those in which a request
// fails. The partition's history learns of a value only when its commit is requested, so a consumer
// that gets an open or aborted one fails the run with a value that "was never sent".
class TxnWriter : public Keeper {
 public:
  // It starts at once.
  TxnWriter(Cluster& cluster, const std::string& topic, std::int32_t partition,
            const std::string& name_suffix = "");

  // It stops between two transactions, once it has both committed and aborted one.
  void finish() { is_finishing_ = true; }
  bool is_done() const { return is_done_; }
  // After it is done, it commits and aborts at least one more each.
  void resume() {
    has_committed_ = has_aborted_ = false;
    begin();
  }
  // It adds the partition to its next transaction, and is done again until resume().
  void add_early() {
    is_done_ = false;
    has_added_early_ = true;
    add_partition();
  }
  // It is done again afterwards.
  void end_paused(bool commit) {
    commits_ = commit;
    is_done_ = pauses_in_transaction = false;
    is_finishing_ = has_committed_ = has_aborted_ = true;
    end();
  }

  bool deletes_records = true;
  // With this, it uses version 1 of the protocol, and repeats a refused batch as librdkafka does.
  bool keeps_epoch = false;
  // With this, it is done after the next batch, and end_paused() ends that transaction.
  bool pauses_in_transaction = false;

 private:
  void ask() override;
  void init();
  void begin();
  void add_partition();
  void produce();
  void delete_records(std::int64_t end);
  void go_on();
  void end();
  void give_up();

  const std::string topic_;
  const std::int32_t partition_;
  PartitionHistory& history_;
  LeaderClient leader_;
  std::int64_t producer_id_ = -1;  // It is -1 while the producer needs a new epoch.
  std::int16_t epoch_ = -1;
  std::int32_t sequence_ = 0;
  std::map<std::int64_t, Value> written_;  // These are the open transaction's values by offset.
  bool is_adding_ = false;
  bool has_added_early_ = false;
  bool commits_ = false;
  bool has_committed_ = false;
  bool has_aborted_ = false;
  bool is_finishing_ = false;
  bool is_done_ = false;
};

}  // namespace sim
