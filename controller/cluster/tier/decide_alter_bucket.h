// Decides what brokers ask about the cluster's bucket: changes of its record, and the topics, users
// and configs that a restore brings back. It is pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "controller/cluster/decide.h"
#include "controller/cluster/verdict.h"
#include "proto/tier.pb.h"

namespace controller::cluster {

// The leader epochs of a restored topic begin this far above those in the backup, so that they are
// also above those of the elections after the backup.
inline constexpr std::int32_t kRestoreEpochMargin = 1000;

// INVALID_REQUEST says that repeating the request cannot help.
Decision<proto::AlterBucketReply> alter_bucket(const proto::AlterBucketRequest& request,
                                               const meta::Image& image, base::Random& random);

// Adds the records for what the cluster lacks of `metadata`.
Verdict<void> restore_metadata(const proto::BackupMetadata& metadata, const meta::Image& image,
                               base::Random& random, std::vector<proto::Record>& out);

// Returns a refusal if a restore is under way, because a new topic could take the name of one that
// is yet to be restored. The restore itself needs the internal topics.
Verdict<void> check_not_restoring(std::string_view topic, const meta::Image& image);

}  // namespace controller::cluster
