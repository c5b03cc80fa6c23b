#include "broker/group/streams/streams_record.h"

#include "broker/group/epochs/epoch_codec.h"
#include "common/wire/msg/streams_group_current_member_assignment_key.h"
#include "common/wire/msg/streams_group_member_metadata_key.h"
#include "common/wire/msg/streams_group_metadata_key.h"
#include "common/wire/msg/streams_group_target_assignment_member_key.h"
#include "common/wire/msg/streams_group_target_assignment_metadata_key.h"
#include "common/wire/msg/streams_group_topology_key.h"

namespace broker::group {
namespace {

constexpr std::int16_t kStreamsValueVersion = 0;  // level 8

struct EncodeStreamsValue {
  const StreamsRecord& record;
  Record operator()(const StreamsRecord::Metadata& value) const {
    return encode_epoch_record<wire::StreamsGroupMetadataKey>(record, value, kStreamsValueVersion);
  }
  Record operator()(const StreamsRecord::MemberMetadata& value) const {
    return encode_epoch_record<wire::StreamsGroupMemberMetadataKey>(record, value,
                                                                    kStreamsValueVersion);
  }
  Record operator()(const StreamsRecord::TargetMetadata& value) const {
    return encode_epoch_record<wire::StreamsGroupTargetAssignmentMetadataKey>(record, value,
                                                                              kStreamsValueVersion);
  }
  Record operator()(const StreamsRecord::TargetMember& value) const {
    return encode_epoch_record<wire::StreamsGroupTargetAssignmentMemberKey>(record, value,
                                                                            kStreamsValueVersion);
  }
  Record operator()(const StreamsRecord::Current& value) const {
    return encode_epoch_record<wire::StreamsGroupCurrentMemberAssignmentKey>(record, value,
                                                                             kStreamsValueVersion);
  }
  Record operator()(const StreamsRecord::StoredTopology& value) const {
    return encode_epoch_record<wire::StreamsGroupTopologyKey>(record, value, kStreamsValueVersion);
  }
};

}  // namespace

bool StreamsRecord::is_tombstone() const {
  return std::visit([](const auto& each) { return !each.has_value(); }, value);
}

bool StreamsRecord::ends_group() const {
  const auto* metadata = std::get_if<Metadata>(&value);
  return metadata != nullptr && !metadata->has_value();
}

Record encode_streams(const StreamsRecord& record) {
  return std::visit(EncodeStreamsValue{record}, record.value);
}

std::optional<StreamsRecord> decode_streams(std::int16_t kind, base::BytesView key,
                                            std::optional<base::BytesView> value, bool& malformed) {
  using R = StreamsRecord;
  using MemberKey = wire::StreamsGroupMemberMetadataKey;
  using TargetKey = wire::StreamsGroupTargetAssignmentMetadataKey;
  using TargetMemberKey = wire::StreamsGroupTargetAssignmentMemberKey;
  using CurrentKey = wire::StreamsGroupCurrentMemberAssignmentKey;
  using TopologyKey = wire::StreamsGroupTopologyKey;
  switch (kind) {
    case wire::StreamsGroupMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::StreamsGroupMetadataKey, R::Metadata>(key, value,
                                                                                malformed);
    case MemberKey::kRecordType:
      return decode_epoch_record<R, MemberKey, R::MemberMetadata>(key, value, malformed);
    case TargetKey::kRecordType:
      return decode_epoch_record<R, TargetKey, R::TargetMetadata>(key, value, malformed);
    case TargetMemberKey::kRecordType:
      return decode_epoch_record<R, TargetMemberKey, R::TargetMember>(key, value, malformed);
    case CurrentKey::kRecordType:
      return decode_epoch_record<R, CurrentKey, R::Current>(key, value, malformed);
    case TopologyKey::kRecordType:
      return decode_epoch_record<R, TopologyKey, R::StoredTopology>(key, value, malformed);
    default:
      return std::nullopt;
  }
}

}  // namespace broker::group
