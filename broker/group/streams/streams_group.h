// One Streams group (KIP-1071): its topology, its members, the tasks that each is to have and the
// tasks that each has now. What is stored changes only through `apply`, both live and in replay.
// StreamsRules makes the decisions.
//
// No task is active on two members, including members that are revoking it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/epochs/epoch_group.h"
#include "broker/group/streams/group_topology.h"
#include "broker/group/streams/reported_offsets.h"
#include "broker/group/streams/streams_member.h"
#include "broker/group/streams/streams_record.h"
#include "broker/group/streams/task_holders.h"
#include "common/base/time.h"

namespace broker::group {

class StreamsGroup final : public EpochGroup<StreamsMember, TaskAssignment> {
 public:
  static constexpr GroupType kType = GroupType::kStreams;
  // A group begins in this epoch with an empty target, so that no member is told epoch 0.
  static constexpr std::int32_t kFirstEpoch = 1;
  static constexpr std::int32_t kNotValidated = -1;
  using AssignmentConfigs = std::vector<wire::StreamsGroupMetadataValue::LastAssignmentConfig>;

  explicit StreamsGroup(std::string group_id);

  GroupType type() const override { return kType; }
  std::string_view type_name() const override { return "streams"; }
  std::string_view state_name() const override;
  std::string protocol_type_name() const override { return "streams"; }

  wire::ErrorCode check_commit(const Call& call, const CommitOffsets& request) const override;
  wire::ErrorCode check_fetch(const FetchOffsets& request) const override;
  wire::ErrorCode check_offset_delete() const override { return wire::ErrorCode::kNone; }
  bool is_subscribed_to(std::string_view topic) const override;
  std::optional<base::WallMs> retention_start(base::WallMs commit_ms) const override {
    return commit_ms;
  }
  std::vector<Record> tombstones() const override;
  void cancel_deadlines(Deadlines& deadlines) const override;
  void cancel_member_deadlines(const std::string& member_id, Deadlines& deadlines) const;
  void check_invariants() const override;

  // Applies any record except the tombstone that ends the group.
  void apply(const StreamsRecord& record);
  // Returns the group's own record as it is.
  wire::StreamsGroupMetadataValue metadata_record() const;

  const TaskHolders& holders() const { return holders_; }
  // Returns whether a member other than `except_id` is there and has not left as a static member.
  bool has_running_member(std::string_view except_id = {}) const;

  // Compares what the records of the groups determine.
  bool operator==(const StreamsGroup& other) const;

  std::optional<GroupTopology> topology;
  // This is the topology's epoch while the cluster has all its topics with the right partitions.
  std::int32_t validated_topology_epoch = kNotValidated;
  // The group epoch was last raised with these configs.
  AssignmentConfigs assignment_configs;

  // The remaining fields are not stored.
  ReportedOffsets reported_offsets;
  std::optional<base::Instant> initial_delay_until;
  std::optional<std::string> shutdown_requested_by;
  // This changes with the table that tells which endpoint serves which partitions.
  std::int32_t endpoints_epoch = 0;
  // This is the table of that epoch and the present topology, once a member has needed it.
  std::optional<std::vector<wire::StreamsGroupHeartbeatResponse::EndpointToPartitions>>
      endpoint_table;
  // This tells when each member was last sent the table.
  std::map<std::string, base::Instant, std::less<>> endpoints_sent_at;

 private:
  void apply_metadata(const wire::StreamsGroupMetadataValue& value);
  void apply_member(const std::string& member_id, const StreamsRecord::MemberMetadata& value);
  void apply_current(const std::string& member_id, const StreamsRecord::Current& value);
  void apply_target(const std::string& member_id, const StreamsRecord::TargetMember& value);
  StreamsMember& find_or_add(const std::string& member_id);
  void raise_endpoints_epoch();
  bool has_owned_since(const StreamsMember& member, const TopicPartition& at,
                       std::int32_t since_epoch) const;

  TaskHolders holders_;
};

}  // namespace broker::group
