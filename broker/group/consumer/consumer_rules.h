// The consumer rebalance protocol (KIP-848): decides the requests and deadlines of consumer groups.
// GroupCoordinator owns it and routes to it. It changes only groups of type ConsumerGroup, and
// leaves every change of type to ProtocolMigration.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/consumer/consumer_beat.h"
#include "broker/group/consumer/consumer_group.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/migration/protocol_migration.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/stats.h"
#include "broker/group/turn.h"
#include "common/base/random.h"

namespace broker::group {

class ConsumerRules {
 public:
  ConsumerRules(const Config& config, base::Random& random, GroupTable& groups, ShardLog& log,
                Deadlines& deadlines, Stats& stats, ProtocolMigration& migration)
      : config_(config),
        random_(random),
        groups_(groups),
        log_(log),
        deadlines_(deadlines),
        stats_(stats),
        migration_(migration) {}

  // Each of these responds through `turn`, at once or in a later turn.
  void heartbeat(const Call& call, const ConsumerHeartbeat& ask, Turn& turn);
  void describe(const Call& call, const DescribeConsumerGroup& request, Turn& turn);
  // Removes the member that missed a deadline.
  void on_deadline(ConsumerGroup& group, const std::string& member_id, Turn& turn);

  // Starts the deadlines of the members that were replayed.
  void resume(Turn& turn);

  // ClassicMemberRules translates the requests of classic members into the following steps.
  // Returns whether the record of the member fits a batch. `known` is null for a new member.
  bool fits_member(const Beat& beat, const ConsumerMember* known) const;
  // Updates the member, the group epoch, the target and the member's assignment, in this order.
  // The caller appends `beat.records`.
  void decide(ConsumerGroup& group, Beat& beat);
  // Returns the group's last append. `group` is destroyed if it becomes a classic group.
  AppendNumber remove_members(ConsumerGroup& group, const std::vector<std::string>& member_ids,
                              Turn& turn);

 private:
  // consumer_heartbeat.cc
  std::optional<BeatRefusal> refusal_to_join(Beat& beat);
  ConsumerGroup& group_to_join(Beat& beat);
  static void change(ConsumerGroup& group, std::string name, ConsumerRecord::Value value,
                     std::vector<Record>& records);
  void take_member(ConsumerGroup& group, Beat& beat);
  void take_over(ConsumerGroup& group, ConsumerMember member, Beat& beat);
  void reconcile(ConsumerGroup& group, Beat& beat);
  base::Duration next_beat_in(const ConsumerGroup& group, const ConsumerMember& member,
                              const ConsumerHeartbeat& ask, base::Instant now) const;

  // consumer_target.cc
  void resolve_expressions(ConsumerGroup& group, Beat& beat);
  void raise_epoch(ConsumerGroup& group, Beat& beat);
  void make_target(ConsumerGroup& group, Beat& beat);

  // consumer_members.cc
  void leave(const Call& call, const wire::ConsumerGroupHeartbeatRequest& request, Turn& turn);
  void drop_member(ConsumerGroup& group, const std::string& member_id,
                   std::vector<Record>& records);
  void resume(const ConsumerGroup& group, Turn& turn);

  const Config& config_;
  base::Random& random_;
  GroupTable& groups_;
  ShardLog& log_;
  Deadlines& deadlines_;
  Stats& stats_;
  ProtocolMigration& migration_;
};

}  // namespace broker::group
