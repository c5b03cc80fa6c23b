// One share group (KIP-932): its members, their assignments, and the partitions that have a state
// at the share coordinator. What is stored changes only through records, both live and in replay.
// ShareRules and ShareStateRules make the decisions.
//
// Several members may have the same partition, so a member takes its target at once. Only
// initialized partitions are assigned.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/group/epochs/epoch_group.h"
#include "broker/group/share/shared_topics.h"
#include "broker/group/topics.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/msg/share_group_current_member_assignment_value.h"
#include "common/wire/msg/share_group_member_metadata_value.h"
#include "common/wire/msg/share_group_metadata_value.h"
#include "common/wire/msg/share_group_state_partition_metadata_value.h"
#include "common/wire/msg/share_group_target_assignment_member_value.h"
#include "common/wire/msg/share_group_target_assignment_metadata_value.h"

namespace broker::group {

struct ShareMember {
  static constexpr std::optional<std::string> instance_id{};  // There are no static members.

  std::string id;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  std::set<std::string, std::less<>> topics;

  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = -1;
  Partitions assigned;

  friend bool operator==(const ShareMember&, const ShareMember&) = default;
};

// One record of a share group. `name` is a member ID or empty. An absent value is a tombstone.
struct ShareRecord {
  using Metadata = std::optional<wire::ShareGroupMetadataValue>;
  using MemberMetadata = std::optional<wire::ShareGroupMemberMetadataValue>;
  using TargetMetadata = std::optional<wire::ShareGroupTargetAssignmentMetadataValue>;
  using TargetMember = std::optional<wire::ShareGroupTargetAssignmentMemberValue>;
  using Current = std::optional<wire::ShareGroupCurrentMemberAssignmentValue>;
  using StateMetadata = std::optional<wire::ShareGroupStatePartitionMetadataValue>;
  using Value =
      std::variant<Metadata, MemberMetadata, TargetMetadata, TargetMember, Current, StateMetadata>;

  std::string group_id;
  std::string name;
  Value value;

  bool is_tombstone() const;
  bool ends_group() const;
};

class ShareGroup final : public EpochGroup<ShareMember, Partitions> {
 public:
  static constexpr GroupType kType = GroupType::kShare;

  explicit ShareGroup(std::string group_id);

  GroupType type() const override { return kType; }
  std::string_view type_name() const override { return "share"; }
  std::string_view state_name() const override { return is_empty() ? "Empty" : "Stable"; }
  std::string protocol_type_name() const override { return "share"; }

  // A share group has no committed offsets.
  wire::ErrorCode check_commit(const Call& call, const CommitOffsets& request) const override;
  wire::ErrorCode check_fetch(const FetchOffsets& request) const override;
  wire::ErrorCode check_offset_delete() const override;
  std::optional<base::WallMs> retention_start(base::WallMs commit_ms) const override;

  bool is_subscribed_to(std::string_view topic) const override;
  std::vector<Record> tombstones() const override;
  void cancel_deadlines(Deadlines& deadlines) const override;
  void check_invariants() const override;

  // Applies any record except the tombstone that ends the group.
  void apply(const ShareRecord& record);
  // Applies a record, and adds it to `records` for the caller to append.
  void change(std::string name, ShareRecord::Value value, std::vector<Record>& records);
  void raise_epoch(std::vector<Record>& records);

  std::set<std::string_view> subscribed_topics() const;
  // Compares what the records of the groups determine.
  bool operator==(const ShareGroup& other) const;

  SharedTopics shared_topics;

  // The remaining fields are not stored. They pace the orders for the share coordinator.
  std::uint64_t topics_version_seen = 0;
  std::optional<base::Instant> state_verified_at;
  std::uint32_t state_failures = 0;  // It counts the orders that failed in a row.

 private:
  void apply_member(const std::string& member_id, const ShareRecord::MemberMetadata& value);
  void apply_current(const std::string& member_id, const ShareRecord::Current& value);
  void apply_state(const ShareRecord::StateMetadata& value);

  std::map<std::string, std::size_t, std::less<>> subscriber_counts_;  // The key is a topic's name.
};

ShareRecord::MemberMetadata member_metadata_of(const ShareMember& member);
ShareRecord::StateMetadata state_metadata_of(const SharedTopics& topics, std::int16_t level);

// Returns the partitions in the form of the wire, where `Topic` has a topic ID and its partitions.
template <class Topic>
std::vector<Topic> by_topic_id(const Partitions& partitions) {
  std::vector<Topic> topics;
  for (const PartitionId& at : partitions) {
    if (topics.empty() || topics.back().topic_id != at.topic_id) {
      topics.emplace_back().topic_id = at.topic_id;
    }
    topics.back().partitions.push_back(at.partition);
  }
  return topics;
}

}  // namespace broker::group
