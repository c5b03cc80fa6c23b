// Reads and stores the notices and losses of core/repeated_records.h for one client's request. Any
// reactor may make one.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "broker/link/core/repeated_records.h"
#include "broker/membership/loss_reports.h"

namespace broker {

class RepeatNotices {
 public:
  // The reports and the reader's texts outlive it.
  RepeatNotices(LossReports& reports, meta::ImagePtr image, RepeatingReader reader,
                base::WallMs now)
      : reports_(reports), image_(std::move(image)), reader_(reader), now_(now) {}

  // Returns whether the reader's group may still be repeating records of the topic.
  bool applies_to(const meta::Topic& topic);
  // Returns whether the reader may get its offset, and stores a notice otherwise. Unless that
  // offset `is_set_back`, it only extends the group's notice to this client.
  bool store(const meta::Topic& topic, bool is_set_back);
  // Returns whether the reader goes on at `log_start` instead of `from`, and reports that.
  bool passes(const meta::Topic& topic, std::int32_t partition, base::Offset from,
              base::Offset log_start);

 private:
  const std::vector<meta::Loss>& losses_in(const meta::Topic& topic);

  LossReports& reports_;
  const meta::ImagePtr image_;
  const RepeatingReader reader_;
  const base::WallMs now_;
  std::map<base::Uuid, std::vector<meta::Loss>> losses_;
};

}  // namespace broker
