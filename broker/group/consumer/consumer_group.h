// One group of the consumer protocol (KIP-848): what its members subscribe to, what each is to own
// and what each owns now. Plain data that changes by its records only, live and in replay alike;
// the rules are in consumer_reconcile.h and in ConsumerRules.
// Members of the classic protocol may be among the members (`classic`), after an online migration:
// to them a member's epoch is their generation.
//

// Invariants: no partition is held by two members (owned, or still being given back); every static
// member's instance id maps to it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "broker/group/epochs/epoch_group.h"
#include "broker/group/topics.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/msg/consumer_group_current_member_assignment_value.h"
#include "common/wire/msg/consumer_group_member_metadata_value.h"
#include "common/wire/msg/consumer_group_metadata_value.h"
#include "common/wire/msg/consumer_group_regular_expression_value.h"
#include "common/wire/msg/consumer_group_target_assignment_member_value.h"
#include "common/wire/msg/consumer_group_target_assignment_metadata_value.h"

namespace broker::group {

// With the member epoch in which each was given.
using OwnedPartitions = std::map<PartitionId, std::int32_t>;

// Kafka's numbers.
enum class ConsumerMemberState : std::int8_t {
  kStable = 0,      // has reached the target
  kUnrevoked = 1,   // has to give partitions back first
  kUnreleased = 2,  // waits for partitions that others have to give back
};

struct ConsumerMember {
  // Of a member that speaks the classic protocol: what it said in JoinGroup.
  using Classic = wire::ConsumerGroupMemberMetadataValue::ClassicMemberMetadata;

  std::string id;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  std::set<std::string, std::less<>> topics;
  std::optional<std::string> expression;  // never empty
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<Classic> classic;

  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = -1;
  ConsumerMemberState state = ConsumerMemberState::kStable;
  OwnedPartitions owned;
  OwnedPartitions revoking;  // still held until the member says otherwise

  friend bool operator==(const ConsumerMember&, const ConsumerMember&) = default;
};

// A regular expression that members subscribe by, and the topics it stood for.
struct ResolvedExpression {
  std::set<std::string, std::less<>> topics;
  std::int64_t version = 0;  // of the cluster's topics
  base::WallMs at_ms = 0;
  friend bool operator==(const ResolvedExpression&, const ResolvedExpression&) = default;
};

// One record of the group: what it is of (`name`: a member id or an expression; else empty), and
// its value. No value: a tombstone.
struct ConsumerRecord {
  template <class Value>
  using Maybe = std::optional<Value>;
  using Metadata = Maybe<wire::ConsumerGroupMetadataValue>;
  using MemberMetadata = Maybe<wire::ConsumerGroupMemberMetadataValue>;
  using TargetMetadata = Maybe<wire::ConsumerGroupTargetAssignmentMetadataValue>;
  using TargetMember = Maybe<wire::ConsumerGroupTargetAssignmentMemberValue>;
  using Current = Maybe<wire::ConsumerGroupCurrentMemberAssignmentValue>;
  using Expression = Maybe<wire::ConsumerGroupRegularExpressionValue>;
  using Value =
      std::variant<Metadata, MemberMetadata, TargetMetadata, TargetMember, Current, Expression>;

  std::string group_id;
  std::string name;
  Value value;

  bool is_tombstone() const;
  // The group's own record, with which the group ends.
  bool ends_group() const;
};

class ConsumerGroup final : public EpochGroup<ConsumerMember, Partitions> {
 public:
  static constexpr GroupType kType = GroupType::kConsumer;

  explicit ConsumerGroup(std::string group_id) : EpochGroup(std::move(group_id)) {}

  GroupType type() const override { return kType; }
  std::string_view type_name() const override { return "consumer"; }
  std::string_view state_name() const override;
  std::string protocol_type_name() const override { return "consumer"; }

  wire::ErrorCode check_commit(const Call& call, const CommitOffsets& request) const override;
  wire::ErrorCode check_fetch(const FetchOffsets& request) const override;
  wire::ErrorCode check_offset_delete() const override;
  bool is_subscribed_to(std::string_view topic) const override;
  std::optional<base::WallMs> retention_start(base::WallMs commit_ms) const override;
  std::vector<Record> tombstones() const override;
  void cancel_deadlines(Deadlines& deadlines) const override;
  void check_invariants() const override;
  void cancel_member_deadlines(const std::string& member_id, Deadlines& deadlines) const;

  std::map<std::string, ResolvedExpression, std::less<>> expressions;

  // Which version of the topics was looked at last, by expression. Not in the log, and of no matter
  // to equality.
  struct Looked {
    std::uint64_t version = 0;
    base::Instant at{};
  };
  std::map<std::string, Looked, std::less<>> looked;

  // How many members name each topic and each expression, and how many have a rack.
  struct Wishes {
    std::map<std::string, std::int32_t, std::less<>> topics;
    std::map<std::string, std::int32_t, std::less<>> expressions;
    std::int32_t racks = 0;
    friend bool operator==(const Wishes&, const Wishes&) = default;
  };
  const Wishes& wishes() const { return wishes_; }

  // Changes what the record says.
  void apply(const ConsumerRecord& record);

  // Whether some member owns it or still has to give it back.
  bool is_held(const PartitionId& partition) const { return held_.contains(partition); }
  // Names and what the member's expression stands for.
  std::set<std::string, std::less<>> topics_of(const ConsumerMember& member) const;

  bool uses_expression(std::string_view expression) const;
  // Whether there are members and all of them speak the classic protocol.
  bool is_all_classic() const;
  // Whether a classic member with these protocols could be among the classic ones that are there.
  bool supports_classic(const std::vector<std::string>& protocols) const;
  // Whether somebody else still holds what the member is to have.
  bool waits_for_others(const ConsumerMember& member) const;

  // The assignor most members ask for; nothing when none does.
  std::optional<std::string> preferred_assignor() const;

  // Compares what the records of the groups determine.
  bool operator==(const ConsumerGroup& other) const;

 private:
  ConsumerMember& make_member(const std::string& member_id);
  void set_held(const ConsumerMember& member, int by);
  void count_wishes(const ConsumerMember& member, int by);
  void apply_member(const std::string& member_id, const ConsumerRecord::MemberMetadata& value);
  void apply_current(const std::string& member_id, const ConsumerRecord::Current& value);

  // How many members hold it: one at most, but for moments of a replay of a compacted log.
  std::map<PartitionId, std::int32_t> held_;
  Wishes wishes_;
};

// ---- the records that say what a value is

ConsumerRecord::MemberMetadata member_metadata_of(const ConsumerMember& member);
ConsumerRecord::Current current_of(const ConsumerMember& member);
ConsumerRecord::TargetMember target_of(const Partitions& partitions);

}  // namespace broker::group
