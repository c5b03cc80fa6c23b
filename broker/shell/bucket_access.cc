#include "broker/shell/bucket_access.h"

#include <algorithm>

#include "common/config/tier_config.h"
#include "common/host/s3/open_store.h"

namespace broker::shell {

std::expected<std::unique_ptr<host::S3Store>, std::string> open_bucket(
    const config::BrokerConfig& config, const io::Disk& disk, const io::Clock& clock,
    base::Diag& diag) {
  const config::TierConfig& tier = *config.tier;
  if (!tier.has_bucket()) return nullptr;
  auto store = host::open_store(tier, clock, diag);
  if (!store) return std::unexpected("cannot use the bucket " + tier.bucket + ": " + store.error());
  set_bucket_threads(**store, {.given = &config.given});
  const io::ObjectResult<void> checked = (*store)->check(tier.prefix);
  const bool has_data = std::ranges::any_of(config.log_dirs, [&](const std::string& directory) {
    return disk.exists(directory + "/meta.properties");
  });
  if (checked) {
    diag.info("s3", "the bucket is reachable", (*store)->describe());
  } else if (checked.error().kind == io::ObjectError::Kind::kUnavailable) {
    diag.warn("s3", "the bucket is not reachable; the broker starts and keeps trying",
              {{"error", checked.error().message}});
  } else if (has_data) {
    diag.error("s3", "the bucket cannot be used; the broker starts to serve its local data",
               {{"error", checked.error().message}});
  } else {
    return std::unexpected(checked.error().message);
  }
  return store;
}

void set_bucket_threads(host::S3Store& store, const config::BrokerLayers& layers) {
  const config::TierLimits limits = config::TierLimits::resolve(layers);
  store.allow_threads(io::ObjectLane::kRead, static_cast<std::size_t>(limits.reader_threads));
  store.allow_threads(io::ObjectLane::kUpload, static_cast<std::size_t>(limits.copier_threads));
}

}  // namespace broker::shell
