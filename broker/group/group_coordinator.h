// One shard of the group coordinator: every group whose id hashes to one partition of
// __consumer_offsets. Decides, never does: no clock, no I/O, no threads. Owned by
// GroupShard, which calls it from one executor only. Spec: docs/internals/groups.md.
//
// It owns what all groups share, and routes each request, record and deadline to the part that
// decides it: the rules of a type of group, OffsetRules or GroupLifecycle.
//
// What survives a restart is in the log: committed offsets and, per group, the last generation
// with an assignment. The rest (who waits in a rebalance, who has asked for a member id) is lost
// with the shard; clients are told UNKNOWN_MEMBER_ID or ILLEGAL_GENERATION and join again.
//
// Invariants: every token is answered exactly once; records leave in the order they must be
// appended in and the shard already reflects them; a reply that tells of a record leaves only
// after that record is committed; a generation is assigned at most once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/group/classic/classic_rules.h"
#include "broker/group/config.h"
#include "broker/group/consumer/consumer_rules.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_lifecycle.h"
#include "broker/group/group_table.h"
#include "broker/group/ids.h"
#include "broker/group/migration/classic_member_rules.h"
#include "broker/group/migration/protocol_migration.h"
#include "broker/group/offsets/offset_rules.h"
#include "broker/group/offsets/offset_store.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/share/share_rules.h"
#include "broker/group/share/share_state_rules.h"
#include "broker/group/stats.h"
#include "broker/group/streams/streams_rules.h"
#include "broker/group/turn.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/random.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/error_code.h"
#include "common/wire/msg/heartbeat_request.h"
#include "common/wire/msg/heartbeat_response.h"
#include "common/wire/msg/join_group_request.h"
#include "common/wire/msg/join_group_response.h"
#include "common/wire/msg/leave_group_request.h"
#include "common/wire/msg/leave_group_response.h"
#include "common/wire/msg/sync_group_request.h"
#include "common/wire/msg/sync_group_response.h"

namespace broker::group {

class GroupCoordinator {
 public:
  // `random` makes member ids.
  GroupCoordinator(const Config& config, base::Random random);
  // The parts refer to each other, so a coordinator cannot be copied or moved.
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  // ---- loading: records in log order, then finish_replay once, then everything else.
  // Malformed records are skipped and counted. So are those of a later release, without which the
  // state is an old one that must not be served.
  void replay(base::BytesView key, std::optional<base::BytesView> value);
  // The same within a transaction, and its end.
  void replay_pending(base::ProducerId producer, base::BytesView key,
                      std::optional<base::BytesView> value);
  void replay_end(base::ProducerId producer, bool commit);
  void finish_replay(base::Instant now, base::WallMs wall_ms, Output& out);
  std::uint64_t malformed_records() const { return malformed_records_; }
  std::uint64_t later_records() const { return later_records_; }

  // ---- requests. Each is answered through Output::reply, now or later, with the Response of its
  // kind. Appends to `out`, never reads it.
  void handle(const Call& call, const wire::JoinGroupRequest& request, Output& out);
  void handle(const Call& call, const wire::SyncGroupRequest& request, Output& out);
  void handle(const Call& call, const wire::HeartbeatRequest& request, Output& out);
  void handle(const Call& call, const wire::LeaveGroupRequest& request, Output& out);
  void handle(const Call& call, const CommitOffsets& request, Output& out);
  void handle(const Call& call, const FetchOffsets& request, Output& out);
  void handle(const Call& call, const FindRepeats& request, Output& out);
  void handle(const Call& call, const ListGroups& request, Output& out);
  void handle(const Call& call, const DescribeGroup& request, Output& out);
  void handle(const Call& call, const DeleteGroup& request, Output& out);
  void handle(const Call& call, const DeleteOffsets& request, Output& out);
  void handle(const Call& call, const StreamsHeartbeat& request, Output& out);
  void handle(const Call& call, const StreamsTopicsCreated& request, Output& out);
  void handle(const Call& call, const DescribeStreamsGroup& request, Output& out);
  void handle(const Call& call, const EndTransaction& request, Output& out);
  void handle(const Call& call, const ConsumerHeartbeat& request, Output& out);
  void handle(const Call& call, const DescribeConsumerGroup& request, Output& out);
  void handle(const Call& call, const ShareHeartbeat& request, Output& out);
  void handle(const Call& call, const DescribeShareGroup& request, Output& out);
  void handle(const Call& call, const ListSharePartitions& request, Output& out);
  void handle(const Call& call, const SubscribeShareGroup& request, Output& out);
  void handle(const Call& call, const ResetShareOffsets& request, Output& out);
  void handle(const Call& call, const DeleteShareOffsets& request, Output& out);

  // ---- the world
  // The topics as they are now, never null. Call this before step(), on_order_done(), JoinGroup,
  // SyncGroup, LeaveGroup, DeleteGroup and the requests of share groups.
  void see_topics(std::shared_ptr<const Topics> topics) { topics_ = std::move(topics); }
  // Takes the present limit of the offsets topic. A lower one is ignored until the shard is loaded
  // again, because records that are yet to be written were admitted under the higher one.
  void see_batch_limit(std::size_t bytes);
  // Everything up to `number` is committed (durable, by the topic's rule): releases replies.
  void on_committed(AppendNumber number, Output& out);
  // Everything up to `number` has taken too long to commit: whoever waits for it is told
  // COORDINATOR_NOT_AVAILABLE. The records stay: they may be committed yet.
  void give_up_waiting(AppendNumber number, Output& out);
  // Takes the result of one of Output::orders.
  void on_order_done(const OrderResult& result, base::Instant now, base::WallMs wall_ms,
                     Output& out);
  // Deadlines: call at or after wake_at().
  void step(base::Instant now, base::WallMs wall_ms, Output& out);
  std::optional<base::Instant> wake_at() const;
  // The topic is gone for good: its offsets go too.
  void on_topic_deleted(std::string_view topic, const base::Uuid& topic_id, base::WallMs wall_ms,
                        Output& out);
  // The topics of the last see_topics() may have new partitions, which share groups then take up.
  void on_partitions_created(base::Instant now, base::WallMs wall_ms, Output& out);
  // The shard ends: leadership moved (NOT_LEADER_OR_FOLLOWER) or an append failed with `error`.
  // Answers every waiting request with the coordinator's error for it; the owner then drops the
  // shard.
  void fail(wire::ErrorCode error, Output& out);

  const Stats& stats() const { return stats_; }
  // For tests and invariants: the groups by id, and a check that holds between any two calls.
  const GroupTable& groups() const { return groups_; }
  const OffsetStore& offsets() const { return offsets_.store(); }
  void check_invariants() const;

 private:
  Turn turn_of(base::Instant now, base::WallMs wall_ms, Output& out) const;
  Turn turn_of(const Call& call, Output& out) const;
  void replay(std::optional<base::ProducerId> producer, base::BytesView key,
              std::optional<base::BytesView> value);
  void on_deadline(const DeadlineKey& due, Turn& turn);
  // Returns the consumer group that serves classic requests for this ID: one with members.
  ConsumerGroup* find_active_consumer_group(std::string_view group_id);

  Config config_;
  base::Random random_;
  GroupTable groups_;
  ShardLog log_;
  Deadlines deadlines_;
  Stats stats_;
  std::shared_ptr<const Topics> topics_;
  std::uint64_t malformed_records_ = 0;
  std::uint64_t later_records_ = 0;

  // A part may use only the parts above it.
  OffsetRules offsets_;
  GroupLifecycle lifecycle_;
  ClassicRules classic_;
  ProtocolMigration migration_;
  StreamsRules streams_;
  ConsumerRules consumers_;
  ClassicMemberRules classic_members_;
  ShareStateRules share_states_;
  ShareRules shares_;
};

}  // namespace broker::group
