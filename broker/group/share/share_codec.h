// Kafka's record format of __consumer_offsets for share groups, which are the kinds 10 to 15.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/group/requests.h"
#include "broker/group/share/share_group.h"
#include "common/base/bytes.h"

namespace broker::group {

Record encode_share(const ShareRecord& record);

// Returns nothing for another kind or a later version, and also sets `malformed` for damage.
std::optional<ShareRecord> decode_share(std::int16_t kind, base::BytesView key,
                                        std::optional<base::BytesView> value, bool& malformed);

}  // namespace broker::group
