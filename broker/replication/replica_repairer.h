// Repairs the damaged batches of this broker's replicas from the other replicas, one partition at a
// time. It lives on the home executor. See docs/internals/replication.md.
//
//   another replica has the same batches intact ──▶ they are overwritten in place
//   the batch's checksum confirms a correction  ──▶ it is corrected in place
//   a replica has other batches there, all of it is intact, and enough replicas stay in sync
//                                               ──▶ this replica is copied again
//   otherwise ──▶ the replica is served as it is, and the repair is tried again later
//
// The repairer stores no state. After a restart, the damage is found again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/log/directories/partition_name.h"
#include "broker/node/node.h"
#include "broker/replication/replica_read.h"
#include "common/base/backoff.h"
#include "common/base/timer_wheel.h"

namespace broker {

class ReplicaRepairer : public std::enable_shared_from_this<ReplicaRepairer> {
 public:
  explicit ReplicaRepairer(Node& node);
  ~ReplicaRepairer();

  // Schedules a check of the partition's offsets in [from, until).
  void check(const PartitionName& name, base::Offset from, base::Offset until);
  // The replica has a gap that cannot be filled in place. It is copied again if the others in sync
  // are intact wherever it has records.
  void replace_for_gap(const PartitionName& name);
  // `done` is called once no work is running.
  void stop(std::move_only_function<void()> done);

 private:
  struct Job {
    std::map<base::Offset, base::Offset> ranges;  // maps the start of each range to its end
    bool replaces_for_gap = false;
    base::Instant due;
    base::Backoff backoff{std::chrono::seconds(1), std::chrono::hours(1)};
    std::string logged_error;  // the last reason for which it failed
  };
  struct Run;
  using Step = void (ReplicaRepairer::*)();

  void arm();
  void begin();
  void blocking(std::move_only_function<void(Run&)> work, Step then);
  void read(base::BrokerId broker, base::Offset from, Step then);
  void scan();
  void on_scanned();
  void ask_next();
  void on_offer();
  void on_offer_applied();
  void on_restored();
  void skip_broker(base::BrokerId broker, const std::string& why);
  void replace_if_needed();
  void verify_sources();
  std::vector<base::BrokerId> sources_of_copy() const;
  void verify_next();
  void on_verified_part();
  void end();

  Node& node_;
  io::Executor& home_;
  std::map<PartitionName, Job> jobs_;
  std::shared_ptr<Run> run_;  // null between two runs
  base::Timer timer_;
  bool is_blocking_ = false;
  bool stopping_ = false;
  std::move_only_function<void()> on_stopped_;
};

}  // namespace broker
