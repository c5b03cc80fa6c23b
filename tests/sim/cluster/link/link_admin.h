// The administrator of one cluster link. It reads the link's status, fails the run if a problem has
// no cause, and resolves the others as the manual says. Its calls run the world until they are
// done.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "common/meta/link.h"
#include "tests/sim/cluster/link/link_commands.h"
#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

class LinkAdmin : public LinkCommands {
 public:
  LinkAdmin(Site& source, Site& target, LogWatch& watch, meta::Link link);

  // Reads the status once, and resolves what it reports. Returns what keeps the link from having
  // caught up according to its status, or "".
  std::string attend();
  // Does that about twice a second for so long.
  void attend_for(base::Duration span);
  // Returns the kind with which the status lists the name as skipped, or "".
  std::string skipped_as(const std::string& name);
  // Returns whether the status has the warning of a promotion that groups may repeat records.
  bool holds_offsets();
  // The source's topic with this ID may be gone from now on.
  void expect_deletion(const base::Uuid& id) { deleted_at_source_.insert(id); }
  // The compacted topic keeps its tombstones so briefly that a mirror may miss some.
  void expect_missed_tombstones() { may_miss_tombstones_ = true; }

  // Fails the run if Node/VerifyLink finds a difference. Returns why it did not finish, or "".
  std::string verify();

 private:
  void check_cause(const meta::Topic& topic, const proto::MirrorPartitionStatus& status);
  void check_no_mirror_vanished();
  bool starts_later_than_source(const std::string& partition);

  Site& source_;
  LogWatch& watch_;
  std::set<base::Uuid> mirrors_;  // It has seen these and has not deleted them.
  std::set<base::Uuid> deleted_here_;
  std::set<base::Uuid> deleted_at_source_;
  bool may_miss_tombstones_ = false;
};

}  // namespace sim
