// Says how the records of one partition reach a follower. These are values.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "common/wire/msg/fetch_response.h"

namespace broker::transport {

// On every route but the first, the records are in the Fetch response.
enum class Route : std::uint8_t {
  kBucket,
  kUploadFailed,
  kDownloadFailed,
  kLowRate,
  kSameZone,
  kCatchUp,  // The follower is behind the uploads, or the leader cannot read the range for them.
  kShutdown,
};
// These are the values of the label `route`, in the order of Route.
inline constexpr std::array kRouteLabels = {
    "bucket", "upload_failed", "download_failed", "low_rate", "same_zone", "catch_up", "shutdown"};

using ObjectRange = wire::FetchResponse::MoldauObjectRange;

struct Delivery {
  Route route = Route::kBucket;
  // These hold consecutive bytes of the log. With kBucket, there are none until their upload ends.
  std::vector<ObjectRange> ranges;

  bool awaits_upload() const { return route == Route::kBucket && ranges.empty(); }
  // Returns how many bytes the follower will append.
  std::int64_t size() const {
    std::int64_t total = 0;
    for (const ObjectRange& range : ranges) total += range.length - range.skipped;
    return total;
  }
};

}  // namespace broker::transport
