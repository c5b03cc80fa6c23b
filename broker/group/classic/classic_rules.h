// The classic rebalance protocol: decides the requests and deadlines of classic groups.
// GroupCoordinator owns it and routes to it. It changes only groups of type ClassicGroup.
//
// A generation is assigned at most once. A member gets its assignment only after the record with
// that assignment is committed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/group/classic/classic_group.h"
#include "broker/group/classic/classic_requests.h"
#include "broker/group/config.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/stats.h"
#include "broker/group/turn.h"
#include "common/base/random.h"
#include "common/wire/msg/heartbeat_request.h"

namespace broker::group {

class ClassicRules {
 public:
  ClassicRules(const Config& config, base::Random& random, GroupTable& groups, ShardLog& log,
               Deadlines& deadlines, Stats& stats)
      : config_(config),
        random_(random),
        groups_(groups),
        log_(log),
        deadlines_(deadlines),
        stats_(stats) {}

  // Each of these responds through `turn`, at once or in a later turn. For join(), the ID must not
  // belong to a group of another type.
  void join(Joining& joining, Turn& turn);
  void sync(const Call& call, const wire::SyncGroupRequest& request, Turn& turn);
  void heartbeat(const Call& call, const wire::HeartbeatRequest& request, Turn& turn);
  void leave(const Call& call, const wire::LeaveGroupRequest& request, Turn& turn);
  void describe(const Call& call, const DescribeGroup& request, Turn& turn);

  // An accepted commit of a classic member counts as a heartbeat.
  void on_commit(const CommitOffsets& request, Turn& turn);
  void on_session_deadline(ClassicGroup& group, const std::string& member_id, Turn& turn);
  void on_join_deadline(ClassicGroup& group, Turn& turn);
  void on_sync_deadline(ClassicGroup& group, Turn& turn);

  // Starts the sessions of the groups that were replayed.
  void resume(Turn& turn);
  // Starts the sessions of one Stable group that was replayed or converted.
  void resume(ClassicGroup& group, Turn& turn);
  // Responds with `error` to every JoinGroup and SyncGroup that waits in the group.
  static void fail_waiting(ClassicGroup& group, wire::ErrorCode error, Turn& turn);

 private:
  // classic_rules.cc
  static void answer_join(ClassicGroup& group, Member& member, wire::JoinGroupResponse response,
                          Turn& turn);
  static bool answer_sync(Member& member, wire::SyncGroupResponse response, Turn& turn);
  bool fits_saved(const ClassicGroup& group) const;
  void save(ClassicGroup& group, Turn& turn);
  void forget_if_unused(const ClassicGroup& group);

  // join.cc
  ClassicGroup* group_to_join(const Joining& joining, Turn& turn);
  bool accepts(const ClassicGroup& group, std::string_view member_id) const;
  void turn_away(ClassicGroup& group, const std::string& member_id, Turn& turn);
  void join_new(ClassicGroup& group, Joining& joining, Turn& turn);
  void join_known(ClassicGroup& group, Joining& joining, Turn& turn);
  void rejoin(ClassicGroup& group, Member& member, Joining& joining, Turn& turn);
  void add_and_rebalance(ClassicGroup& group, Joining& joining, std::string member_id, Turn& turn);
  void replace_static(ClassicGroup& group, Joining& joining, const std::string& old_id, Turn& turn);
  void answer_replaced(ClassicGroup& group, Member& member, const Joining& joining,
                       const std::optional<std::string>& old_leader, Turn& turn);
  void update_member(ClassicGroup& group, Member& member, Joining& joining, Turn& turn);
  std::string new_member_id(const ClassicGroup& group, std::string_view prefix);

  // rebalance.cc
  void prepare_rebalance(ClassicGroup& group, Turn& turn);
  void rebalance_or_complete(ClassicGroup& group, Turn& turn);
  void maybe_complete_join(ClassicGroup& group, Turn& turn);
  void complete_join(ClassicGroup& group, Turn& turn);
  base::Duration delay_of_first(const ClassicGroup& group, base::Instant now) const;
  void begin_generation(ClassicGroup& group, Turn& turn);
  wire::JoinGroupResponse current_generation(const ClassicGroup& group, const Member& member) const;
  void remove_member(ClassicGroup& group, const std::string& member_id, Turn& turn);
  void touch_session(ClassicGroup& group, const Member& member, base::Instant now);
  void drop_assignments(ClassicGroup& group, wire::ErrorCode error, Turn& turn);

  // sync.cc
  void assign(ClassicGroup& group, const wire::SyncGroupRequest& request, Turn& turn);
  void stop_waiting_for_sync(ClassicGroup& group, const std::string& member_id);

  // membership.cc
  wire::ErrorCode remove_leaver(ClassicGroup& group, std::string_view member_id,
                                const std::optional<std::string>& instance_id, Turn& turn);

  const Config& config_;
  base::Random& random_;
  GroupTable& groups_;
  ShardLog& log_;
  Deadlines& deadlines_;
  Stats& stats_;
};

}  // namespace broker::group
