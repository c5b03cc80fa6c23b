// Reads what a segment's .rsm-manifest and .indexes say about it. This code is pure, and accepts
// any input. Its errors complete "The object cannot be used because".
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/core/manifest.h"

namespace broker::tier::audit {

struct SegmentDescription {
  RemoteSegment entry;     // Its `copied_ms` is the time at which the upload began.
  bool is_merged = false;  // It took its place among earlier segments, and was not appended.
  // These reach from the log start offset at the time of the upload to the segment's end.
  std::vector<RemoteEpoch> epochs;
  std::uint64_t last_indexed_position = 0;
};

// Reads an .rsm-manifest. The result lacks what only the indexes know, and their checksums.
std::expected<SegmentDescription, std::string> parse_description(std::string_view json);
// Adds the rest from the .indexes object.
std::expected<void, std::string> add_indexes(SegmentDescription& description,
                                             std::string_view object);
// Succeeds if a reader would accept this .indexes object for the entry.
std::expected<void, std::string> check_indexes(const RemoteSegment& entry, std::string_view object);

}  // namespace broker::tier::audit
