#include "broker/group/share/share_codec.h"

#include <variant>

#include "broker/group/epochs/epoch_codec.h"
#include "common/wire/msg/share_group_current_member_assignment_key.h"
#include "common/wire/msg/share_group_member_metadata_key.h"
#include "common/wire/msg/share_group_metadata_key.h"
#include "common/wire/msg/share_group_state_partition_metadata_key.h"
#include "common/wire/msg/share_group_target_assignment_member_key.h"
#include "common/wire/msg/share_group_target_assignment_metadata_key.h"

namespace broker::group {
namespace {

constexpr std::int16_t kShareVersion = 0;  // level 8

struct EncodeShareValue {
  const ShareRecord& record;

  Record operator()(const ShareRecord::Metadata& value) const {
    return encode_epoch_record<wire::ShareGroupMetadataKey>(record, value, kShareVersion);
  }
  Record operator()(const ShareRecord::MemberMetadata& value) const {
    return encode_epoch_record<wire::ShareGroupMemberMetadataKey>(record, value, kShareVersion);
  }
  Record operator()(const ShareRecord::TargetMetadata& value) const {
    return encode_epoch_record<wire::ShareGroupTargetAssignmentMetadataKey>(record, value,
                                                                            kShareVersion);
  }
  Record operator()(const ShareRecord::TargetMember& value) const {
    return encode_epoch_record<wire::ShareGroupTargetAssignmentMemberKey>(record, value,
                                                                          kShareVersion);
  }
  Record operator()(const ShareRecord::Current& value) const {
    return encode_epoch_record<wire::ShareGroupCurrentMemberAssignmentKey>(record, value,
                                                                           kShareVersion);
  }
  Record operator()(const ShareRecord::StateMetadata& value) const {
    return encode_epoch_record<wire::ShareGroupStatePartitionMetadataKey>(record, value,
                                                                          kShareVersion);
  }
};

}  // namespace

Record encode_share(const ShareRecord& record) {
  return std::visit(EncodeShareValue{record}, record.value);
}

std::optional<ShareRecord> decode_share(std::int16_t kind, base::BytesView key,
                                        std::optional<base::BytesView> value, bool& malformed) {
  using R = ShareRecord;
  switch (kind) {
    case wire::ShareGroupMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupMetadataKey, R::Metadata>(key, value,
                                                                              malformed);
    case wire::ShareGroupMemberMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupMemberMetadataKey, R::MemberMetadata>(
          key, value, malformed);
    case wire::ShareGroupTargetAssignmentMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupTargetAssignmentMetadataKey, R::TargetMetadata>(
          key, value, malformed);
    case wire::ShareGroupTargetAssignmentMemberKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupTargetAssignmentMemberKey, R::TargetMember>(
          key, value, malformed);
    case wire::ShareGroupCurrentMemberAssignmentKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupCurrentMemberAssignmentKey, R::Current>(
          key, value, malformed);
    case wire::ShareGroupStatePartitionMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ShareGroupStatePartitionMetadataKey, R::StateMetadata>(
          key, value, malformed);
    default:  // The kinds are an open set.
      return std::nullopt;
  }
}

}  // namespace broker::group
