// Fills the gaps (broker/log/segments/gap.h) of this broker's replicas, one segment at a time. It
// lives on the home executor, and stores no state. A follower asks only its leader, and a leader
// asks all other replicas. See docs/decisions/0046-lost-segments.md.
//
//   the bucket has the gap's first records     ──▶ the local log starts behind them
//   a replica has them                         ──▶ they are copied into the gap
//   a replica has them, but they do not fit    ──▶ this replica is copied again, if that loses
//   nothing all replicas and the bucket lack them      ──▶ the leader gives them up otherwise ──▶
//   readers that reach the gap fail, and the repair is tried again
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/replication/replica_repairer.h"
#include "common/io/task_scope.h"

namespace broker {

class GapRepairer {
 public:
  // This returns where a leader's records in the bucket end, or nothing while that is unknown.
  using RemoteEnd = std::function<std::optional<base::Offset>(const Partition&)>;
  GapRepairer(Node& node, ReplicaRepairer& replacer, RemoteEnd remote_end);

  // The repair goes on until the partition's log has no gap.
  void repair(const PartitionName& name);
  void stop() { scope_.cancel(); }

 private:
  struct Job {
    base::Instant due;
    std::string logged;  // This is the last reason for which the repair has waited.
    base::Backoff backoff{std::chrono::seconds(2), std::chrono::minutes(1)};
  };
  struct Attempt {
    enum class Kind : std::uint8_t { kShortened, kWaits, kFailed };
    Kind kind = Kind::kWaits;
    std::string why;
  };

  io::Task<void> run();
  io::Task<Attempt> attempt(std::shared_ptr<Partition> partition, Gap gap);
  io::Task<io::IoResult<void>> copy_from(base::BrokerId broker,
                                         std::shared_ptr<Partition> partition, Gap gap,
                                         ReplicaRead read);
  io::Task<Attempt> give_up(std::shared_ptr<Partition> partition, Gap gap, base::Offset until);
  io::Task<ReplicaRead> read_from(base::BrokerId broker, std::shared_ptr<Partition> partition,
                                  base::Offset from);
  std::vector<base::BrokerId> sources_of(Partition& partition) const;
  std::string why_bucket_may_have(Partition& partition, const Gap& gap) const;

  Node& node_;
  io::Executor& home_;
  ReplicaRepairer& replacer_;
  const RemoteEnd remote_end_;
  std::map<PartitionName, Job> jobs_;  // run() lasts as long as there are any.
  io::TaskScope scope_;
};

}  // namespace broker
