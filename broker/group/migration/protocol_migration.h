// Converts groups between the classic and the consumer protocol (KIP-848), as
// group.consumer.migration.policy allows. GroupCoordinator owns it. A group with members is
// converted in one append, so the log never has half of each type.
//
// A conversion replaces the group in the table, which destroys the old object.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "broker/group/classic/classic_rules.h"
#include "broker/group/config.h"
#include "broker/group/consumer/consumer_group.h"
#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/offsets/offset_store.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/topics.h"
#include "broker/group/turn.h"

namespace broker::group {

// The consumer group that a classic group will become, with the records of the conversion.
struct Upgrade {
  ConsumerGroup group;
  std::vector<Record> records;
};

class ProtocolMigration {
 public:
  ProtocolMigration(const Config& config, GroupTable& groups, const OffsetStore& store,
                    ShardLog& log, Deadlines& deadlines, ClassicRules& classic)
      : config_(config),
        groups_(groups),
        store_(store),
        log_(log),
        deadlines_(deadlines),
        classic_(classic) {}

  // Changes nothing. `current` is a classic group with members. The error is the message for the
  // member that wanted to join.
  std::expected<Upgrade, std::string> plan_upgrade(const Group& current, const Topics& topics,
                                                   base::WallMs wall_ms) const;
  ConsumerGroup& upgrade(Upgrade plan, Turn& turn);
  // Converts the group if only classic members are left, with `records` in the same append. The
  // members rebalance unless `is_settled`. Returns null if it changed nothing.
  const Group* downgrade(const ConsumerGroup& group, const std::vector<Record>& records,
                         bool is_settled, Turn& turn);

  // Prepares the replacement of an empty classic group, if there is one. The caller appends
  // `records`.
  void end_empty_classic(const std::string& group_id, std::vector<Record>& records);
  // Replaces an empty group of another type with an empty classic group.
  void convert_empty_to_classic(Group& group, Turn& turn);

 private:
  const Config& config_;
  GroupTable& groups_;
  const OffsetStore& store_;
  ShardLog& log_;
  Deadlines& deadlines_;
  ClassicRules& classic_;
};

// Classic members name topics, and consumer groups use IDs. Unknown topics are left out.
Partitions with_ids(const NamedPartitions& partitions, const Topics& topics);
NamedPartitions with_names(const Partitions& partitions, const Topics& topics);

}  // namespace broker::group
