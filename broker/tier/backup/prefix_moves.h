// The changes of a cluster's prefix that a person asks for with a config. They run on the home
// executor, and any number of brokers may try them at the same time. `calls` and `claim` outlive
// the tasks.
#pragma once

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/prefix_claim.h"

namespace broker::tier {

// Returns whether moldau.s3.moved.from names the location of `bucket`.
bool is_moved_from(const meta::Bucket& bucket, const config::TierConfig& config);
// Records the configured location, which must have a copy of the objects, with this session.
io::Task<Try<void>> move_to_copy(BucketCalls& calls, meta::Bucket bucket, base::Uuid session);

// Takes the next step of moldau.s3.take.over.generation for a cluster that is superseded or a
// clone. Without that config, the error tells the cluster's state and the value to set.
io::Task<Try<void>> take_prefix_back(BucketCalls& calls, PrefixClaim& claim, meta::Bucket bucket);

}  // namespace broker::tier
