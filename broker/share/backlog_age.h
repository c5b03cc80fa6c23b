// Finds out since when the oldest unfinished record of a share partition has been due. It reads one
// batch header when that record has changed, or the batch if it may have delays, and never waits.
// It belongs to the share partition's reactor.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/share/log_source.h"
#include "broker/tier/read/tiered_reader.h"

namespace broker::share {

class BacklogAge {
 public:
  BacklogAge(tier::RemoteReader* remote, io::Executor& home, BatchCache& cache)
      : reader_(remote, home, [] {}), cache_(cache) {}

  // If the log cannot be read at once, the last result stays, and a later call goes on.
  void update(const Window& window, const LogSource& log, base::WallMs now_ms);
  bool has_backlog() const { return has_backlog_; }
  // Returns whether the whole backlog waits for an open transaction.
  bool is_uncommitted() const { return open_at_.has_value(); }
  // Returns nothing without a backlog, or if its age is unknown.
  std::optional<std::int64_t> age_ms(base::WallMs now_ms) const;

 private:
  void read(const LogSource& log, bool read_committed, base::WallMs now_ms);
  void search(const PartitionId& partition, const ReadAnswer& answer, base::WallMs now_ms);

  tier::TieredReader reader_;
  BatchCache& cache_;
  std::int32_t delay_max_ms_ = 0;
  std::optional<base::Offset> oldest_;
  base::Offset next_;                    // The log has nothing to deliver from `oldest_` to here.
  std::optional<base::Offset> open_at_;  // The search has reached an open transaction here.
  bool is_in_window_ = false;            // Any delay of `oldest_` has ended.
  bool is_found_ = false;
  bool has_backlog_ = false;
  std::optional<base::WallMs> due_ms_;
};

}  // namespace broker::share
