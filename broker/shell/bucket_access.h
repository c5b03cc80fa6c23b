// Makes the broker's object store from its configs, and checks the bucket at the start.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "common/base/diag.h"
#include "common/config/broker_config.h"
#include "common/host/s3/s3_store.h"
#include "common/io/clock.h"
#include "common/io/disk.h"

namespace broker::shell {

// Returns null if the broker has no bucket. It blocks for a few seconds at most, and starts no
// thread. A wrong bucket, key, region or clock is an error only for a broker that has no data yet.
// Any other broker logs it, so that a revoked key cannot keep it from serving its local data.
// It only lists, because nothing may be written before the cluster is known to own the prefix.
std::expected<std::unique_ptr<host::S3Store>, std::string> open_bucket(
    const config::BrokerConfig& config, const io::Disk& disk, const io::Clock& clock,
    base::Diag& diag);

// Gives the lanes of the store the numbers of threads that are in force.
void set_bucket_threads(host::S3Store& store, const config::BrokerLayers& layers);

}  // namespace broker::shell
