// Makes the object store that the configs name, for any provider.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "common/base/diag.h"
#include "common/config/tier_config.h"
#include "common/host/s3/s3_store.h"
#include "common/io/clock.h"

namespace host {

S3Options store_options(const config::TierConfig& tier);

// `tier` has a bucket. The rules of make_s3_store() apply.
std::expected<std::unique_ptr<S3Store>, std::string> open_store(const config::TierConfig& tier,
                                                                const io::Clock& clock,
                                                                base::Diag& diag);

}  // namespace host
