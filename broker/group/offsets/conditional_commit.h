// Makes an OffsetCommit from outside a group conditional. A cluster link uses this, so that it
// never overwrites what a consumer has committed since the link read the group's offsets. It is
// pure.
//
// The request has no generation, and its member ID lists the offset that each of its partitions is
// expected to have. The coordinator answers UNKNOWN_MEMBER_ID if an offset differs, if a
// transaction may still change one, or if the group has members. Any client may do this, because
// the condition only makes the coordinator refuse more.
//
// With kBesideMembersPrefix, the group may have members if each offset is missing or has a link's
// mark. That gives the caller nothing that joining the group would not. Earlier releases refuse it.
//
// If all its offsets are negative, it removes the stored ones, which readers cannot tell apart.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace broker::group {

inline constexpr std::string_view kConditionalCommitPrefix = "moldau-expects";
inline constexpr std::string_view kBesideMembersPrefix = "moldau-expects-followed";

// Adds the next partition to a member ID that begins with the prefix. A partition without an offset
// has a negative one.
inline void append_expected_offset(std::string& member_id, std::int64_t offset) {
  member_id += ':';
  member_id += std::to_string(std::max<std::int64_t>(offset, -1));
}

}  // namespace broker::group
