// A leader that loses its oldest records raises its log start offset. A mirror deletes what lies
// below that offset, although it may have the last copy of those records. A link is therefore told
// the earlier offset until somebody acknowledges the loss. Until then, it is also told of the
// losses that it has yet to pass, and of transactions whose outcome is lost. It is pure.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/log/segments/gap.h"
#include "common/meta/image.h"
#include "common/meta/tier/loss.h"

namespace broker::api {

class LostStarts {
 public:
  explicit LostStarts(meta::ImagePtr image);

  bool is_empty() const { return losses_.empty() && aborts_.empty(); }
  // Returns where the partition's log would start without its unacknowledged losses.
  base::Offset start_for_link(const base::Uuid& topic_id, std::int32_t partition,
                              base::Offset start) const;
  // Returns the partition's unacknowledged losses that end after `from`.
  std::vector<Gap> after(const base::Uuid& topic_id, std::int32_t partition,
                         base::Offset from) const;
  // Returns its unacknowledged losses of the kind kAborted. Their markers may come much later.
  std::vector<Gap> aborted(const base::Uuid& topic_id, std::int32_t partition) const;

 private:
  meta::ImagePtr image_;
  std::vector<const meta::Loss*> losses_;  // Those that begin at the highest offsets come first.
  std::vector<const meta::Loss*> aborts_;
};

}  // namespace broker::api
