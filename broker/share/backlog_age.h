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
  void update(const Window& window, const LogSource& log);
  bool has_backlog() const { return has_backlog_; }
  // Returns nothing without a backlog, or if its age is unknown.
  std::optional<std::int64_t> age_ms(base::WallMs now_ms) const;

 private:
  void search(const PartitionId& partition, const ReadAnswer& answer);

  tier::TieredReader reader_;
  BatchCache& cache_;
  std::int32_t delay_max_ms_ = 0;
  std::optional<base::Offset> oldest_;
  base::Offset next_;  // The log has nothing to deliver from `oldest_` to here.
  bool is_found_ = false;
  bool has_backlog_ = false;
  std::optional<base::WallMs> due_ms_;
};

}  // namespace broker::share
