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
  // Returns whether a gap with a known end reaches above `offset`.
  bool has_gap_above(base::Offset offset, bool counts_given_up) const;
  // A gap stays the same one when the log's start moves into it.
  void set_log_start(base::Offset start) { log_start_ = start; }
  // It replaces the open gaps that were reported with the same words.
  void add_gap(const OffsetRange& gap, const std::string& why);
  struct OpenGap {
    OffsetRange offsets;
    std::string why;  // This is a sentence.
  };
  // Makes these the partition's open gaps, and withdraws its others. One that was given up is
  // withdrawn only if `is_listed` says that the manifest still has its records.
  void set_gaps(const std::vector<OpenGap>& gaps,
                const std::function<bool(const meta::Loss&)>& is_listed = nullptr);
  // Returns whether somebody has given up the gap that was reported with these words.
  bool is_given_up(const OffsetRange& gap, const std::string& why) const;
  // Returns true once it is recorded that the manifest loses its records from `from` on.
  bool record_cut(const Manifest& manifest, base::Offset from);
  // Does the same for a transaction in these offsets whose outcome is unknown.
  bool record_abort(const OffsetRange& range);
  void record_drop(const OffsetRange& range);
  // The replica that began to lead in `epoch` may have lacked the records from `from` on.
  void record_unclean_election(base::LeaderEpoch epoch, base::Offset from);

 private:
  meta::Loss loss_of(meta::LossKind kind, const OffsetRange& range, std::string message) const;
  meta::Loss gap_of(const OffsetRange& range, const std::string& why) const;

  LossHost& host_;
  const std::string topic_;
  const base::Uuid topic_id_;
  const std::int32_t partition_;
  base::Offset log_start_{0};
};

}  // namespace broker::tier
