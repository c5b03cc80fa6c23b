// Gives each tiered partition that this broker leads a PartitionCopier, and decides whose step runs
// next. It also applies total retention and the upload quota. Tiering owns it on the home executor,
// and destroying it ends all its work.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "broker/node/node.h"
#include "broker/tier/copy/partition_copier.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"

namespace broker::tier {

class Copier final : private CopyHost {
 public:
  struct Parts {
    Node& node;
    io::ObjectStore& store;
    const Ownership& ownership;
    ManifestTable& table;
    CopyStats& stats;
  };
  Copier(Parts parts, base::Random random);

  // The partitions have taken the roles that `image` gives them.
  void on_change(const meta::Image& image, const meta::Delta& delta);
  // A client waits for this partition's manifest.
  void want(const PartitionId& id);
  // Looks at all partitions soon, because the broker may write again.
  void wake();

 private:
  // Steps wait in separate queues, so that uploads do not delay loads. Earlier queues go first.
  enum Queue : std::uint8_t { kWanted, kLoads, kWrites, kUploads, kAudits, kMerges, kQueueCount };
  struct Led {
    std::unique_ptr<PartitionCopier> copier;
    std::uint64_t serial = 0;  // tells apart the copiers of one partition
    std::optional<Queue> waits_in;
    std::optional<Queue> runs_in;
  };
  using LedById = std::map<PartitionId, Led>;

  void start_again(const meta::Image& image);
  void follow(const meta::Topic& topic, std::int32_t index);
  LedById::iterator forget(LedById::iterator at);
  void look_from(PartitionId first);
  void want_audits(base::WallMs now);
  io::Task<void> review();
  static Queue queue_of(const PartitionCopier& copier, PartitionCopier::Step step);
  void consider(const PartitionId& id, Led& led);
  bool has_room(Queue queue) const;
  void dispatch();
  void on_step_done(const PartitionId& id, std::uint64_t serial);
  void flush_starts();
  void soon(io::Executor::Work work) { home_.post(scope_.guard(std::move(work))); }

  const meta::Bucket* bucket() const override { return bucket_ ? &*bucket_ : nullptr; }
  std::int16_t level() const override { return node_.image()->level(); }
  bool record_loss(meta::Loss loss) override;
  std::vector<meta::Loss> losses_of(const base::Uuid& topic_id,
                                    std::int32_t partition) const override;
  void close_gaps(const base::Uuid& topic_id, std::int32_t partition,
                  const std::function<bool(const meta::Loss&)>& is_closed) override;
  void move_start(std::shared_ptr<Partition> partition, base::Offset start) override;
  void raise_epoch(const Partition& partition, base::LeaderEpoch at_least) override;
  void suspect_damage(const Partition& partition) override;
  base::Duration take_quota(std::uint64_t bytes) override;
  void report_failure(const std::string& partition, const std::string& why) override;

  Node& node_;
  io::Executor& home_;
  base::Random random_;
  Garbage garbage_;
  const CopyServices services_;
  std::optional<meta::Bucket> bucket_;
  config::TierLimits limits_;

  LedById led_;
  std::uint64_t last_serial_ = 0;
  // A partition takes its role, and may refuse a client, a moment before on_change() comes.
  std::set<PartitionId> early_wants_;
  std::array<std::deque<PartitionId>, kQueueCount> queues_;
  std::array<std::size_t, kQueueCount> running_{};
  std::map<PartitionId, std::pair<std::shared_ptr<Partition>, base::Offset>> starts_;  // to move
  bool is_moving_starts_ = false;
  bool is_reviewing_ = false;
  base::Instant review_at_ = base::Instant::min();
  base::WallMs reads_seen_ms_ = 0;
  base::Instant quota_free_at_ = base::Instant::min();
  base::Instant warn_at_ = base::Instant::min();
  std::uint64_t unlogged_failures_ = 0;
  bool is_looking_ = false;  // A pass over all partitions is under way, and sets the timer.
  base::Timer tick_;
  io::TaskScope scope_;
};

}  // namespace broker::tier
