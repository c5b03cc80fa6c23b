// Tracks whether a link's groups may be ahead of their results, so that a failover can report that
// without the source or the link's coordinator. It is pure.
#pragma once

#include <vector>

#include "common/meta/image.h"
#include "proto/link.pb.h"

namespace controller::cluster {

// Each returns the link as a decision leaves it. A new or resynced mirror lacks results for which
// offsets may have been copied already, and a new partition lacks its groups' offsets.
meta::Link link_after_sync(meta::Link link, const proto::SyncLinkRequest& request,
                           bool adds_partitions, const meta::Image& image);
// The groups that an update adds lack their offsets too.
meta::Link link_after_update(meta::Link link, const meta::Link& before, const meta::Image& image);
meta::Link link_after_mirror_changes(meta::Link link, const std::vector<proto::Record>& changes,
                                     const meta::Image& image);

// Earlier feature versions have not stored whether all groups have their first offsets.
void begin_tracking_first_offsets(std::int16_t level, const meta::Image& image,
                                  std::vector<proto::Record>& out);

}  // namespace controller::cluster
