// A group of the link workload that reads the topic with unclean elections at the source. It stops
// for good once the source has lost a record that it has read. A reader checks that the offset with
// which a consumer would start at the other cluster skips no record.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

class TruncatedGroup {
 public:
  // It starts at once. The sites' clients must be shut down before it is destroyed.
  TruncatedGroup(Site& source, Site& target, LogWatch& watch);

  void set_paused(bool is_paused) { is_paused_ = is_paused; }
  bool is_idle() const { return !is_committing_; }
  void stop() { is_stopped_ = true; }

 private:
  io::Task<void> commit_at_source(client::Client* kafka);
  io::Task<void> read_at_target(client::Client* kafka);
  // Returns null unless all brokers that coordinate groups know of the last unclean election.
  const meta::Topic* truncated_topic();

  const std::string name_;
  Site& source_;
  Site& target_;
  LogWatch& watch_;
  base::Random random_;
  const bool has_epochs_;
  bool is_paused_ = false;
  bool is_committing_ = false;
  bool is_stopped_ = false;
  const KnownBatch* last_read_ = nullptr;
};

}  // namespace sim
