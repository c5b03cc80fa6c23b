#include "controller/cluster/health/metadata_usage.h"

#include <string>

#include "common/meta/footprint/holders.h"
#include "common/meta/reportable_text.h"

namespace controller::cluster {
namespace {

constexpr std::int64_t kNearlyFullPercent = 80;  // The alert MoldauMetadataNearlyFull has the same.
constexpr std::size_t kHoldersNamed = 3;
constexpr std::size_t kHolderNameBytesMax = 255;

}  // namespace

void add_metadata_usage(proto::ClusterHealthReply& health, const meta::Image& image,
                        std::span<const Capacity> capacities) {
  for (const Capacity& each : capacities) {
    const std::int64_t percent = 100 * (image.footprint().*each.used) / each.bytes_max;
    if (percent < kNearlyFullPercent) continue;
    std::string largest;
    for (const meta::Holder& holder : meta::largest_holders(image, each.used, kHoldersNamed)) {
      largest += (largest.empty() ? "'" : ", '") +
                 meta::reportable_text(holder.name, kHolderNameBytesMax) + "' (" +
                 std::to_string(holder.bytes) + " bytes)";
    }
    auto* notice = health.add_notices();
    notice->set_count(1);
    notice->set_broker_id(-1);
    notice->set_message("The cluster's " + std::string(each.name) + " take " +
                        std::to_string(percent) + "% of their " +
                        std::to_string(each.bytes_max >> 20) +
                        " MiB of metadata, beyond which new ones are refused. Delete those that "
                        "are no longer needed. The largest holders are " +
                        largest + ".");
  }
}

}  // namespace controller::cluster
