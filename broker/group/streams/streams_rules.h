// The Streams rebalance protocol (KIP-1071): decides the requests and deadlines of Streams groups.
// GroupCoordinator owns it and routes to it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/migration/protocol_migration.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/stats.h"
#include "broker/group/streams/streams_beat.h"
#include "broker/group/streams/streams_group.h"
#include "broker/group/turn.h"

namespace broker::group {

class StreamsRules {
 public:
  StreamsRules(const Config& config, GroupTable& groups, ShardLog& log, Deadlines& deadlines,
               Stats& stats, ProtocolMigration& migration)
      : config_(config),
        groups_(groups),
        log_(log),
        deadlines_(deadlines),
        stats_(stats),
        migration_(migration) {}

  // Each of these responds through `turn`, at once or in a later turn.
  void heartbeat(const Call& call, const StreamsHeartbeat& ask, Turn& turn);
  void describe(const Call& call, const DescribeStreamsGroup& request, Turn& turn);
  void on_topics_created(const Call& call, const StreamsTopicsCreated& result, Turn& turn);

  // Removes the member that missed a deadline.
  void on_deadline(StreamsGroup& group, const std::string& member_id, Turn& turn);
  // Starts the deadlines of the members that were replayed.
  void resume(Turn& turn);

 private:
  // streams_admission.cc refuses heartbeats before anything has changed.
  std::optional<StreamsRefusal> refusal_to_join(const StreamsBeat& beat) const;
  std::optional<StreamsRefusal> refusal_to_stay(const StreamsBeat& beat);
  std::optional<StreamsRefusal> refusal_by_size(const StreamsBeat& beat,
                                                const StreamsMember* known) const;
  void refresh_topology(StreamsGroup& group, const Topics& topics) const;

  // streams_heartbeat.cc has the steps of a heartbeat, in their order.
  StreamsGroup& group_to_join(StreamsBeat& beat);
  void raise_epoch(StreamsGroup& group, StreamsBeat& beat);
  void make_target(StreamsGroup& group, StreamsBeat& beat);
  void reconcile(StreamsGroup& group, StreamsBeat& beat);
  void respond(StreamsGroup& group, StreamsBeat& beat);
  static void change(StreamsGroup& group, std::string member_id, StreamsRecord::Value value,
                     std::vector<Record>& records);

  // streams_membership.cc adds, replaces and removes members.
  void update_member(StreamsGroup& group, StreamsBeat& beat);
  void take_over(StreamsGroup& group, StreamsMember member, StreamsBeat& beat);
  void leave(StreamsGroup& group, StreamsBeat& beat);
  void remove_member(StreamsGroup& group, const std::string& member_id,
                     std::vector<Record>& records);
  void drop_member(StreamsGroup& group, std::string member_id, std::vector<Record>& records);
  void schedule_revocation(const StreamsGroup& group, const StreamsMember& member, Turn& turn);

  const Config& config_;
  GroupTable& groups_;
  ShardLog& log_;
  Deadlines& deadlines_;
  Stats& stats_;
  ProtocolMigration& migration_;
  OrderNumber last_order_{};
};

}  // namespace broker::group
