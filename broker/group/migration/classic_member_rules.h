// Serves classic members of a consumer group, which has them during an online migration. To them it
// is a classic group whose coordinator does the leader's work. JoinGroup is a full heartbeat,
// SyncGroup returns what the member owns, and Heartbeat tells it when to join again. Its epoch is
// its generation.
//
// GroupCoordinator owns it and routes to it. join() and leave() can convert the group to a classic
// one, which destroys `group`.
#pragma once

#include <string>
#include <string_view>

#include "broker/group/classic/classic_requests.h"
#include "broker/group/config.h"
#include "broker/group/consumer/consumer_beat.h"
#include "broker/group/consumer/consumer_group.h"
#include "broker/group/consumer/consumer_rules.h"
#include "broker/group/deadlines.h"
#include "broker/group/migration/protocol_migration.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/turn.h"
#include "common/base/random.h"
#include "common/wire/msg/heartbeat_request.h"

namespace broker::group {

class ClassicMemberRules {
 public:
  ClassicMemberRules(const Config& config, base::Random& random, ShardLog& log,
                     Deadlines& deadlines, ConsumerRules& consumers, ProtocolMigration& migration)
      : config_(config),
        random_(random),
        log_(log),
        deadlines_(deadlines),
        consumers_(consumers),
        migration_(migration) {}

  // Each of these responds through `turn`, at once or in a later turn.
  void join(ConsumerGroup& group, Joining& joining, Turn& turn);
  void sync(ConsumerGroup& group, const Call& call, const wire::SyncGroupRequest& request,
            Turn& turn);
  void heartbeat(ConsumerGroup& group, const Call& call, const wire::HeartbeatRequest& request,
                 Turn& turn);
  // An administrator may remove members of either protocol with LeaveGroup.
  void leave(ConsumerGroup& group, const Call& call, const wire::LeaveGroupRequest& request,
             Turn& turn);

 private:
  std::string new_member_id(const ConsumerGroup& group, std::string_view prefix);
  void answer_joined(ConsumerGroup& group, Beat& beat, const Joining& joining,
                     bool replaces_consumer);
  wire::ErrorCode heartbeat_result(ConsumerGroup& group, const wire::HeartbeatRequest& request,
                                   Turn& turn);
  void ask_to_join(const ConsumerGroup& group, const ConsumerMember& member, Turn& turn);

  const Config& config_;
  base::Random& random_;
  ShardLog& log_;
  Deadlines& deadlines_;
  ConsumerRules& consumers_;
  ProtocolMigration& migration_;
};

}  // namespace broker::group
