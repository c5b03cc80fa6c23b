// The replicas of test_replicas.h for a tiered topic, whose segments hold two records each.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "broker/log/segments/local_start.h"
#include "broker/partition/test_replicas.h"

namespace broker::test {

class TieredReplicas : public Replicas {
 public:
  TieredReplicas() : Replicas(1) {
    config->remote_storage_enable = true;
    config->segment_bytes = 150;
    config->retention_ms = config->retention_bytes = -1;
    config->local_retention_ms = config->local_retention_bytes = -1;
    config->remote_upload_max_ms = -1;
    apply_config();
  }
  void apply_config() {
    for (auto& each : all) each->partition->set_config(config, log_config(*config));
  }
  // The leader appends records whose values are their offsets, and the ISR commits them.
  void commit(int count) {
    for (int i = 0; i < count; ++i) {
      append(leader(), std::to_string(leader().partition->bounds().end.value()));
    }
    replicate();
  }
  void replicate() {
    flush(leader());
    for (int round = 0; round < 2; ++round) {
      for (const base::BrokerId id : role.set.isr) catch_up(at(id));
    }
    world.run_for(1s);  // Indexes and snapshots are written.
  }
  void set_copied(std::int64_t offset) {
    ASSERT_TRUE(leader().partition->tiers.set_copied(role.set.leader_epoch, base::Offset(offset)));
    replicate();
  }
  // Frees every segment that the replica believes to be copied.
  static void free_copied(Replica& replica) {
    replica.partition->with_log([&](Log& log) {
      if (const auto write = log.prepare_local_start(log.end_offset())) {
        ASSERT_TRUE(write->run(replica.disk));
      }
      ASSERT_TRUE(log.take_removals().rename_all(replica.disk));
    });
  }
  void shrink_isr(int without) {
    std::erase(role.set.isr, base::BrokerId(without));
    ++role.set.partition_epoch;
    announce();
  }
  void elect_uncleanly(int id) {
    elect(id);
    role.set.isr = {base::BrokerId(id)};
    role.protected_from = role.set.leader_epoch;
    announce();
  }
};

}  // namespace broker::test
