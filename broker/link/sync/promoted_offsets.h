// An unclean election or a resync may shorten a mirror that is then failed over before it has its
// records again. This lowers the groups' offsets that point beyond the promotion, where they would
// skip new records. It never asks the source, which is usually gone by then.
#pragma once

#include <map>

#include "broker/link/sync/sync_host.h"
#include "common/base/ids.h"
#include "common/base/uuid.h"
#include "common/client/client.h"
#include "common/meta/image.h"

namespace broker {

class PromotedOffsets {
 public:
  // A topic that fails is tried again in the next pass. The host outlives the task. While the
  // groups are not followed, `includes_mirrors` lowers the link's own offsets before a failover.
  io::Task<client::Try<void>> pass(SyncHost& host, meta::Link link, meta::ImagePtr image,
                                   bool includes_mirrors = false);

 private:
  // These topics need nothing more until they have a later promotion or unclean election, which
  // raises the sum of those epochs.
  std::map<base::Uuid, std::int64_t> done_;
};

}  // namespace broker
