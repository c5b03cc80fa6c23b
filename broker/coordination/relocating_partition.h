// Does the relocation of one coordinator partition in one leader epoch. It lives on the home
// executor. This leader or the next may repeat each stage from its beginning.
//
//   read the log -> copying: append the partner's records   -> committed: done
//                -> clearing: tombstones for what has moved   -> committed: done
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/coordination/relocation_scan.h"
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
                      base::LeaderEpoch leader_epoch, RelocationScan::Location location);

  void begin(meta::Relocation stage);
  void stop();

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  base::LeaderEpoch leader_epoch() const { return leader_epoch_; }
  meta::Relocation stage() const { return stage_; }
  bool is_done() const { return done_; }
  // Returns the result of the last attempt to read the log, or success before the first.
  const LoadResult& last_load() const { return last_load_; }
  // Returns a page of the records that move out of this partition.
  wire::MoldauRelocateResponse page(const wire::MoldauRelocateRequest& request) const;

  void on_partition_event(std::uint64_t attempt, wire::ErrorCode error) override;

 private:
  void advance();
  void await_log();
  void read_log();
  void ask_partner(base::BrokerId leader, const wire::MoldauRelocateRequest& request);
  bool write_page(const wire::MoldauRelocateResponse& page);
  bool write(std::span<const MovedRecord> records);
  void retry_later(const std::string& reason);
  Reactor& home() const { return *node_.reactors.front(); }

  Node& node_;
  const std::shared_ptr<Partition> partition_;
  const base::LeaderEpoch leader_epoch_;
  const RelocationScan::Location location_;
  meta::Relocation stage_ = meta::Relocation::kBefore;
  std::uint64_t attempt_ = 0;  // Late callbacks of an earlier attempt are ignored.
  bool done_ = false;
  LoadResult last_load_;
  std::shared_ptr<const RelocationScan> scan_;  // It is null until the log is read.
  std::vector<MovedRecord> outgoing_;
  base::Timer retry_;
  base::Backoff backoff_{std::chrono::milliseconds(5), std::chrono::milliseconds(500)};
};

}  // namespace broker
