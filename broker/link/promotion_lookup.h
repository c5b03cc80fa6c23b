// Finds the offsets at which former mirrors were promoted, before OffsetFetch returns an offset
// that a link has committed. A mirror that has lost records may be failed over before it has them
// again. New records then take their offsets, and a group that starts beyond the promotion would
// skip them. The link lowers the stored offsets too, but only later, and not at all once it is
// deleted.
#pragma once

#include <atomic>
#include <functional>
#include <set>

#include "broker/link/core/promotion_query.h"
#include "broker/link/lookup_peers.h"
#include "common/client/record.h"

namespace broker {

class PromotionLookup {
 public:
  // The result lacks the partitions whose leader has not answered in the epoch that the image has.
  using Done = std::move_only_function<void(const PromotionOffsets&)>;

  PromotionLookup(Node& node, base::Random random, io::Net* in_process);

  // This must be called on `reactor`, with partitions of the image. It calls `done` there, from
  // within or after at most three seconds.
  void run(Reactor& reactor, const meta::Image& image, std::set<client::TopicPartition> partitions,
           Done done);

 private:
  struct Round;

  void one_done(Round& round, base::Instant now);

  Node& node_;
  LookupPeers peers_;
  std::atomic<base::Instant> next_warning_{};
};

}  // namespace broker
