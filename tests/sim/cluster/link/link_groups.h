// The consumer groups of the link workload, for one link. Both commit offsets of the topic "orders"
// at the source. One only follows. The other also gets a member at the mirror, which commits later
// offsets there and leaves again. A reader of the mirror's offsets checks them all the time.
// truncated_group.h has a third group, which starts and stops with these.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/client/group_offsets.h"
#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"
#include "tests/sim/cluster/link/truncated_group.h"

namespace sim {

class LinkGroups {
 public:
  // It starts at once. The sites' clients must be shut down before it is destroyed.
  LinkGroups(Site& source, Site& target, LogWatch& watch);

  // The groups at the source commit nothing new while they are paused.
  void set_paused(bool is_paused) {
    is_paused_ = is_paused;
    truncated_.set_paused(is_paused);
  }
  bool is_idle() const { return is_paused_ && is_waiting_ && truncated_.is_idle(); }
  // A member of the second group commits at the mirror for a while.
  void visit_target();
  // Makes the reader ask again. Once has_read() returns true, it knows offsets that are newer.
  void read_again() { wanted_read_ = started_reads_ + 1; }
  bool has_read() const { return finished_read_ >= wanted_read_; }
  // Returns how the first group's offsets at the mirror differ from the source's, or "".
  std::string difference();
  std::string unreported_skip();
  // The status says after a promotion that offsets are held back. They may then stay behind, if the
  // source really has an open transaction or further records.
  void expect_repeats();
  // The offsets may stay behind, and those that the source gets from now on must not arrive.
  void on_failover();
  // Ends all checks and commits.
  void stop() {
    is_stopped_ = true;
    truncated_.stop();
  }

  // Both names are unique to the link's direction.
  const std::string following;
  const std::string moving;

 private:
  using Place = std::pair<std::string, std::int32_t>;  // A group and a partition.

  io::Task<void> commit_at_source(client::Client* kafka);
  std::optional<client::CommittedOffset> position_at_target(std::int32_t index);
  io::Task<void> consume_at_target(client::Client* kafka);
  io::Task<void> read_at_target(client::Client* kafka);
  void check(const Place& place, std::int64_t offset, std::int64_t committed_before);

  Site& source_;
  Site& target_;
  LogWatch& watch_;
  base::Random random_;
  TruncatedGroup truncated_;
  bool is_paused_ = false;
  bool is_waiting_ = false;
  bool may_repeat_ = false;
  bool is_stopped_ = false;
  std::uint64_t started_reads_ = 0;
  std::uint64_t finished_read_ = 0;
  std::uint64_t wanted_read_ = 0;
  std::map<Place, std::int64_t> at_source_;       // These offsets were sent last, and only rise.
  std::map<Place, std::set<std::int64_t>> sent_;  // to either cluster
  std::map<Place, std::int64_t> committed_at_target_;  // by the member
  // The member has committed these during a reversal, in records that both clusters have. They look
  // like offsets from before the takeover, so the link may lower them.
  std::map<Place, std::set<std::int64_t>> may_be_lowered_;
  std::optional<std::map<Place, std::int64_t>> at_failover_;
  std::set<std::string>
      skipping_;  // These groups have skipped deleted records, which needs a loss.
  std::map<Place, std::int64_t> read_;
};

}  // namespace sim
