// The losses that say what a backup has and the cluster lacks. Until somebody acknowledges them,
// nothing is deleted that a restore of that backup needs. It is pure.
#pragma once

#include <cstdint>
#include <string>

#include "broker/tier/core/backup.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {

// Returns a loss of the whole cluster for which holds_deletions() is true until it is acknowledged.
meta::Loss holding_loss(const std::string& message);
bool holds_deletions(const meta::Loss& loss);
bool holds_deletions(const meta::Image& image);

// Returns a short sentence about the metadata that differs, after a space, or an empty text.
std::string describe_differences(const proto::BackupMetadata& saved,
                                 const proto::BackupMetadata& present);

// Returns whether the cluster that wrote `backup` has continued the whole history of this earlier
// generation, so that their offsets name the same records.
bool continues_generation(const proto::Backup& backup, std::int64_t generation);

// Removes the copied offsets of the topics that are being resynced in `image`, or have been since
// the backup's metadata. Their manifests may be cut, which a restore would take for a gap.
void forget_resynced_copies(const meta::Image& image, proto::Backup& backup);

}  // namespace broker::tier
