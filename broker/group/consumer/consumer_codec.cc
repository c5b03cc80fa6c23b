#include "broker/group/consumer/consumer_codec.h"

#include <variant>

#include "broker/group/epochs/epoch_codec.h"
#include "common/wire/msg/consumer_group_current_member_assignment_key.h"
#include "common/wire/msg/consumer_group_member_metadata_key.h"
#include "common/wire/msg/consumer_group_metadata_key.h"
#include "common/wire/msg/consumer_group_regular_expression_key.h"
#include "common/wire/msg/consumer_group_target_assignment_member_key.h"
#include "common/wire/msg/consumer_group_target_assignment_metadata_key.h"

namespace broker::group {
namespace {

constexpr std::int16_t kVersion = 0;  // level 1

struct Encode {
  const ConsumerRecord& record;
  Record operator()(const ConsumerRecord::Metadata& value) const {
    return encode_epoch_record<wire::ConsumerGroupMetadataKey>(record, value, kVersion);
  }
  Record operator()(const ConsumerRecord::MemberMetadata& value) const {
    return encode_epoch_record<wire::ConsumerGroupMemberMetadataKey>(record, value, kVersion);
  }
  Record operator()(const ConsumerRecord::TargetMetadata& value) const {
    return encode_epoch_record<wire::ConsumerGroupTargetAssignmentMetadataKey>(record, value,
                                                                               kVersion);
  }
  Record operator()(const ConsumerRecord::TargetMember& value) const {
    return encode_epoch_record<wire::ConsumerGroupTargetAssignmentMemberKey>(record, value,
                                                                             kVersion);
  }
  Record operator()(const ConsumerRecord::Current& value) const {
    return encode_epoch_record<wire::ConsumerGroupCurrentMemberAssignmentKey>(record, value,
                                                                              kVersion);
  }
  Record operator()(const ConsumerRecord::Expression& value) const {
    return encode_epoch_record<wire::ConsumerGroupRegularExpressionKey>(record, value, kVersion);
  }
};

}  // namespace

Record encode_consumer(const ConsumerRecord& record) {
  return std::visit(Encode{record}, record.value);
}

std::optional<ConsumerRecord> decode_consumer(std::int16_t kind, base::BytesView key,
                                              std::optional<base::BytesView> value,
                                              bool& malformed) {
  using R = ConsumerRecord;
  switch (kind) {
    case wire::ConsumerGroupMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupMetadataKey, R::Metadata>(key, value,
                                                                                 malformed);
    case wire::ConsumerGroupMemberMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupMemberMetadataKey, R::MemberMetadata>(
          key, value, malformed);
    case wire::ConsumerGroupTargetAssignmentMetadataKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupTargetAssignmentMetadataKey,
                                 R::TargetMetadata>(key, value, malformed);
    case wire::ConsumerGroupTargetAssignmentMemberKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupTargetAssignmentMemberKey, R::TargetMember>(
          key, value, malformed);
    case wire::ConsumerGroupCurrentMemberAssignmentKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupCurrentMemberAssignmentKey, R::Current>(
          key, value, malformed);
    case wire::ConsumerGroupRegularExpressionKey::kRecordType:
      return decode_epoch_record<R, wire::ConsumerGroupRegularExpressionKey, R::Expression>(
          key, value, malformed);
    default:  // an open set: kinds of newer programs
      return std::nullopt;
  }
}

}  // namespace broker::group
