// Fills the gaps (broker/log/segments/gap.h) of this broker's replicas, one segment at a time. It
// lives on the home executor, and stores no state. A follower asks only its leader, and a leader
// asks all other replicas. See docs/decisions/0046-lost-segments.md.
//
// - If the bucket has all records of the gap, the local log starts behind them.
// - If a replica has them, they are copied into the gap.
// - If they do not fit there, this whole replica is copied again, provided that loses nothing.
// - If all replicas and the bucket lack them, the leader gives them up, except in a mirror.
// - Otherwise readers that reach the gap fail, and the repair is tried again.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/replication/replica_repairer.h"
#include "common/io/task_scope.h"
#include "common/meta/tier/loss.h"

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
    std::map<base::Offset, std::string> logged;  // This is why each gap has waited last.
    base::Backoff backoff{std::chrono::seconds(2), std::chrono::minutes(1)};
  };
  struct Attempt {
    enum class Kind : std::uint8_t { kShortened, kWaits, kFailed };
    Kind kind = Kind::kWaits;
    std::string why;
  };

  // No replica that has answered has a record of the gap below `until`.
  struct Lacking {
    base::Offset until;
    std::vector<AbortedStart> open_later;
  };

  io::Task<void> run();
  io::Task<void> repair_gaps(std::shared_ptr<Partition> partition, Job& job);
  io::Task<Attempt> attempt(std::shared_ptr<Partition> partition, Gap gap);
  io::Task<io::IoResult<void>> copy_from(base::BrokerId broker,
                                         std::shared_ptr<Partition> partition, Gap gap,
                                         ReplicaRead read);
  io::Task<Attempt> give_up(std::shared_ptr<Partition> partition, Gap gap, Lacking lacking);
  // Returns whether the metadata has the loss.
  bool record_loss(const Partition& partition, meta::LossKind kind, Gap offsets,
                   std::string message);
  io::Task<ReplicaRead> read_from(base::BrokerId broker, std::shared_ptr<Partition> partition,
                                  base::Offset from);
  std::vector<base::BrokerId> sources_of(Partition& partition) const;
  std::string why_others_may_have(Partition& partition, const Gap& gap) const;

  Node& node_;
  io::Executor& home_;
  ReplicaRepairer& replacer_;
  const RemoteEnd remote_end_;
  std::map<PartitionName, Job> jobs_;  // run() lasts as long as there are any.
  io::TaskScope scope_;
};

}  // namespace broker
