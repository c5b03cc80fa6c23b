// The records of a Streams group in __consumer_offsets, in Kafka's format (keys 17 and 19 to 23).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "broker/group/requests.h"
#include "common/base/bytes.h"
#include "common/wire/msg/streams_group_current_member_assignment_value.h"
#include "common/wire/msg/streams_group_member_metadata_value.h"
#include "common/wire/msg/streams_group_metadata_value.h"
#include "common/wire/msg/streams_group_target_assignment_member_value.h"
#include "common/wire/msg/streams_group_target_assignment_metadata_value.h"
#include "common/wire/msg/streams_group_topology_value.h"

namespace broker::group {

struct StreamsRecord {
  // A missing value is a tombstone.
  using Metadata = std::optional<wire::StreamsGroupMetadataValue>;
  using MemberMetadata = std::optional<wire::StreamsGroupMemberMetadataValue>;
  using TargetMetadata = std::optional<wire::StreamsGroupTargetAssignmentMetadataValue>;
  using TargetMember = std::optional<wire::StreamsGroupTargetAssignmentMemberValue>;
  using Current = std::optional<wire::StreamsGroupCurrentMemberAssignmentValue>;
  using StoredTopology = std::optional<wire::StreamsGroupTopologyValue>;
  using Value =
      std::variant<Metadata, MemberMetadata, TargetMetadata, TargetMember, Current, StoredTopology>;

  std::string group_id;
  std::string name;  // This is the member ID in the records of a member, and otherwise empty.
  Value value;

  bool is_tombstone() const;
  // Returns whether this is the tombstone of the group's own record.
  bool ends_group() const;
};

Record encode_streams(const StreamsRecord& record);
// Returns nothing for another kind of record or a later version. Damage also sets `malformed`.
std::optional<StreamsRecord> decode_streams(std::int16_t kind, base::BytesView key,
                                            std::optional<base::BytesView> value, bool& malformed);

}  // namespace broker::group
