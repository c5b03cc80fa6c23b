// The settings the group coordinator obeys, under Kafka's names and defaults.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/consumer/consumer_assignor.h"
#include "broker/group/streams/streams_settings.h"
#include "common/base/time.h"

namespace broker::group {

// group.consumer.migration.policy: whether groups with members change their protocol.
enum class Migration { kDisabled, kUpgrade, kDowngrade, kBidirectional };

// How long the members that were replayed have to send a heartbeat, which renews their sessions.
struct ReplayedSessions {
  base::Duration default_timeout = std::chrono::seconds(45);
  std::map<std::string, base::Duration> timeout_by_group;  // These groups have their own config.

  base::Duration timeout_of(const std::string& group_id) const {
    const auto found = timeout_by_group.find(group_id);
    return found == timeout_by_group.end() ? default_timeout : found->second;
  }
};

struct Config {
  base::Duration session_timeout_min = std::chrono::seconds(6);   // group.min.session.timeout.ms
  base::Duration session_timeout_max = std::chrono::minutes(30);  // group.max.session.timeout.ms
  base::Duration initial_rebalance_delay =
      std::chrono::seconds(3);  // group.initial.rebalance.delay.ms
  // moldau.group.initial.quiet.ms: a new group begins earlier than that when nobody has come for
  // this long. Nothing: it does not.
  std::optional<base::Duration> initial_quiet;
  std::int32_t group_size_max = 2'147'483'647;                    // group.max.size
  std::int32_t offset_metadata_bytes_max = 4'096;                 // offset.metadata.max.bytes
  base::Duration offsets_retention = std::chrono::hours(24 * 7);  // offsets.retention.minutes
  base::Duration offsets_retention_check =
      std::chrono::minutes(10);  // offsets.retention.check.interval.ms
  // Groups of the consumer protocol.
  base::Duration consumer_session_timeout =
      std::chrono::seconds(45);  // group.consumer.session.timeout.ms
  // Without this, replayed members get consumer_session_timeout.
  std::optional<ReplayedSessions> consumer_sessions;
  base::Duration consumer_heartbeat_interval =
      std::chrono::seconds(5);  // group.consumer.heartbeat.interval.ms
  // group.consumer.assignment.interval.ms: the shortest time between two targets of one group.
  base::Duration consumer_assignment_interval{};
  // While a group moves its members come sooner, so that each step of it does not take an interval:
  // all of them for a moment after the group epoch rose, then those who have not arrived. Of more
  // members than so many each comes later: 2,000 heartbeats a second in all.
  base::Duration consumer_hurried_interval = std::chrono::milliseconds(500);
  std::int64_t consumer_hurried_members = 1'000;
  base::Duration consumer_hurry_of_all = std::chrono::seconds(2);
  base::Duration consumer_hurry_of_late = std::chrono::seconds(30);
  std::int32_t consumer_group_size_max = 2'147'483'647;  // group.consumer.max.size
  // group.consumer.assignors, never empty: the first is for groups whose members name none.
  std::vector<Assignor> consumer_assignors = {Assignor::kUniform, Assignor::kRange};
  Migration migration = Migration::kBidirectional;
  bool may_upgrade() const {  // classic groups to consumer groups
    return migration == Migration::kUpgrade || migration == Migration::kBidirectional;
  }
  bool may_downgrade() const {
    return migration == Migration::kDowngrade || migration == Migration::kBidirectional;
  }
  // Share groups.
  ReplayedSessions share_sessions;
  std::int32_t share_group_size_max = 200;  // group.share.max.size
  // group.share.initialize.retry.interval.ms is the longest pause before a failed order is
  // repeated, and the time between two checks that the state of a group's partitions still exists.
  base::Duration share_initialize_retry = std::chrono::seconds(30);
  // These settings apply to a heartbeat of a Streams group that does not bring the group's own.
  StreamsSettings streams;
  ReplayedSessions streams_sessions;
  // This tells whether streams.version was on when the shard began to load.
  bool has_streams_groups = true;
  std::int32_t streams_group_size_max = 2'147'483'647;  // group.streams.max.size
  // A change of the cluster's topics is looked at by one expression no sooner after the last.
  base::Duration expression_refresh_min = std::chrono::seconds(10);
  // max.message.bytes of __consumer_offsets: no batch of ours may be larger.
  std::size_t batch_bytes_max = 1'048'588;
  // The cluster, if it signs the ids of its topics: an id that it has not signed is another
  // cluster's.
  std::optional<base::Uuid> id_signer;
  // A member that waits in its first JoinGroup cannot send heartbeats, and its broken connection
  // cannot be seen: after this long without a rebalance it is dropped and has to ask again.
  base::Duration new_member_join_timeout = std::chrono::minutes(5);
};

}  // namespace broker::group
