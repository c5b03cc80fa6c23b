// The relocation's work on one partition of coordinators, for one leader epoch. Lives on the home
// executor. Each stage may be done again from its beginning, by this leader or the next.
//
//   read the log -> copying: append what leaves the partner   -> committed: through
//                -> clearing: tombstones for what has left us -> committed: through
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/coordination/leavers.h"
#include "broker/node/node.h"
#include "broker/partition/partition.h"
#include "common/base/backoff.h"
#include "common/base/timer_wheel.h"
#include "common/wire/msg/moldau_relocate_request.h"

namespace broker {

class RelocatingPartition final : public PartitionListener,
                                  public std::enable_shared_from_this<RelocatingPartition> {
 public:
  RelocatingPartition(Node& node, std::shared_ptr<Partition> partition,
                      base::LeaderEpoch leader_epoch, Leavers::Place place);

  void begin(meta::Relocation stage);
  void stop();

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  base::LeaderEpoch leader_epoch() const { return leader_epoch_; }
  meta::Relocation stage() const { return stage_; }
  bool is_through() const { return through_; }
  // Of what leaves this partition.
  wire::MoldauRelocateResponse page(const wire::MoldauRelocateRequest& request) const;

  void on_partition_event(std::uint64_t attempt, wire::ErrorCode error) override;

 private:
  void work();
  void await_log();
  void read_log();
  void ask_partner(base::BrokerId leader, const wire::MoldauRelocateRequest& request);
  bool take_page(const wire::MoldauRelocateResponse& page);
  bool write(std::span<const MovedRecord> records);
  void try_later(const std::string& why);
  Reactor& home() const { return *node_.reactors.front(); }

  Node& node_;
  const std::shared_ptr<Partition> partition_;
  const base::LeaderEpoch leader_epoch_;
  const Leavers::Place place_;
  meta::Relocation stage_ = meta::Relocation::kBefore;
  std::uint64_t attempt_ = 0;  // what comes late for an earlier one is dropped
  bool through_ = false;
  std::shared_ptr<const Leavers> leavers_;  // null until the log is read
  std::vector<MovedRecord> leaving_;
  base::Timer retry_;
  base::Backoff backoff_{std::chrono::milliseconds(5), std::chrono::milliseconds(500)};
};

}  // namespace broker
