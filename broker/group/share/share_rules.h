// The membership of share groups (KIP-932): decides heartbeats, sessions and assignments.
// GroupCoordinator owns it and routes to it. ShareStateRules initializes the subscribed partitions.
#pragma once

#include <string>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/share/share_group.h"
#include "broker/group/share/share_state_rules.h"
#include "broker/group/stats.h"
#include "broker/group/turn.h"

namespace broker::group {

class ShareRules {
 public:
  ShareRules(const Config& config, GroupTable& groups, ShardLog& log, Deadlines& deadlines,
             Stats& stats, ShareStateRules& states)
      : config_(config),
        groups_(groups),
        log_(log),
        deadlines_(deadlines),
        stats_(stats),
        states_(states) {}

  // Each of these responds through `turn`, at once or in a later turn.
  void heartbeat(const Call& call, const ShareHeartbeat& ask, Turn& turn);
  void describe(const Call& call, const DescribeShareGroup& request, Turn& turn);
  void list_partitions(const Call& call, const ListSharePartitions& request, Turn& turn);

  // Removes the member whose session has expired.
  void on_deadline(ShareGroup& group, const std::string& member_id, Turn& turn);
  // Starts the sessions of the members that were replayed.
  void resume(Turn& turn);

 private:
  // What a heartbeat changed about its member.
  struct MemberChange {
    bool has_other_topics = false;
    bool has_dropped_topics = false;
  };

  wire::Error check_heartbeat(const Call& call, const wire::ShareGroupHeartbeatRequest& request,
                              const Topics& topics) const;
  static MemberChange update_member(ShareGroup& group, const Call& call,
                                    const wire::ShareGroupHeartbeatRequest& request,
                                    std::vector<Record>& records);
  void compute_target(ShareGroup& group, std::vector<Record>& records, Turn& turn);
  base::Duration next_heartbeat_in(const ShareGroup& group, const ShareMember& member,
                                   const ShareTiming& timing, base::Instant now) const;
  void remove_member(ShareGroup& group, const std::string& member_id, Turn& turn);

  const Config& config_;
  GroupTable& groups_;
  ShardLog& log_;
  Deadlines& deadlines_;
  Stats& stats_;
  ShareStateRules& states_;
};

}  // namespace broker::group
