#include "common/host/s3/open_store.h"

#include <chrono>
#include <cstdint>

namespace host {

S3Options store_options(const config::TierConfig& tier) {
  S3Options options{.bucket = {.bucket = tier.bucket,
                               .endpoint = tier.endpoint,
                               .region = tier.region,
                               .path_style = tier.path_style,
                               .account = tier.account},
                    .ca_file = tier.ca_file,
                    .access_key_file = tier.access_key_file,
                    .secret_key_file = tier.secret_key_file,
                    .request_timeout = std::chrono::milliseconds(tier.request_timeout_ms),
                    .part_bytes = static_cast<std::uint64_t>(tier.part_bytes),
                    .metadata_endpoint = tier.metadata_endpoint,
                    .proxy = tier.proxy,
                    .encryption = tier.encryption,
                    .encryption_key = tier.encryption_key};
  if (tier.provider == "gcs") options.bucket.provider = s3::Provider::kGoogle;
  if (tier.provider == "azure") options.bucket.provider = s3::Provider::kAzure;
  if (tier.checksum == "crc32c") options.checksum = UploadChecksum::kCrc32c;
  if (tier.checksum == "md5") options.checksum = UploadChecksum::kMd5;
  return options;
}

std::expected<std::unique_ptr<S3Store>, std::string> open_store(const config::TierConfig& tier,
                                                                const io::Clock& clock,
                                                                base::Diag& diag) {
  return make_s3_store(store_options(tier), clock, diag);
}

}  // namespace host
