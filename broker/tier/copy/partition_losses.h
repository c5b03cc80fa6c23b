// The losses of one tiered partition, as its leader sees them. This is the only place in which the
// copier learns that it may go on without some records. It lives on the home executor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/core/manifest_history.h"
#include "common/meta/tier/loss.h"

namespace broker::tier {

// The functions are those of LossReports.
class LossHost {
 public:
  virtual ~LossHost() = default;
  virtual bool record_loss(meta::Loss loss) = 0;
  virtual std::vector<meta::Loss> losses_of(const base::Uuid& topic_id,
                                            std::int32_t partition) const = 0;
  virtual void close_gaps(const base::Uuid& topic_id, std::int32_t partition,
                          const std::function<bool(const meta::Loss&)>& is_closed) = 0;
};

class PartitionLosses {
 public:
  PartitionLosses(LossHost& host, std::string topic, const base::Uuid& topic_id,
                  std::int32_t partition);

  // Returns the end of the records from `from` on that were dropped or given up, or else `from`.
  base::Offset given_up_end(base::Offset from) const;
  // Returns the highest known end of the gaps above `from`, or nothing until all are given up.
  std::optional<base::Offset> end_of_gaps(base::Offset from) const;
  void add_gap(const OffsetRange& gap, const std::string& why) {
    host_.record_loss(gap_of(gap, why));
  }
  // Makes these the partition's open gaps, and withdraws its others. `why` is a sentence.
  void set_gaps(const std::vector<OffsetRange>& gaps, const std::string& why);
  // Returns whether somebody has given up the gap that was reported with these words.
  bool is_given_up(const OffsetRange& gap, const std::string& why) const;
  // Returns true once it is recorded that the manifest loses its records from `from` on.
  bool record_cut(const Manifest& manifest, base::Offset from);
  void record_drop(const OffsetRange& range);

 private:
  meta::Loss loss_of(meta::LossKind kind, const OffsetRange& range, std::string message) const;
  meta::Loss gap_of(const OffsetRange& range, const std::string& why) const;

  LossHost& host_;
  const std::string topic_;
  const base::Uuid topic_id_;
  const std::int32_t partition_;
};

}  // namespace broker::tier
