// Stands between a FetchLoop and the partition of a mirror, for one leader epoch on each side. It
// appends what the source answers. At the first thing that is not a plain append it stops for good
// and tells its owner, who decides on the home executor.
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/link/core/source_gap.h"
#include "broker/link/core/tombstone_check.h"
#include "broker/partition/partition.h"
#include "common/meta/tier/loss.h"

namespace broker {

struct FeedStop {
  enum class Kind : std::uint8_t {
    kFetchFailed,  // The source answered with `error`, or the connection failed.
    kOutOfRange,
    kHasLastCopy,  // The source starts after the mirror's end, and has lost records that are here.
    kLostLast,     // The source has lost the last records here, and goes on after them.
    kLostOpen,     // The source has lost records of an open transaction, and perhaps its marker.
    kPassesLoss,   // The source has lost records before they were copied, and that is not stored.
    kDiverged,     // The source's log differs from `diverging` on.
    kInsideBatch,  // The source's log starts inside the batch at `batch_start`.
    kNeedsEpoch,   // A batch has `epoch`, and the mirror's leader epoch is not above it.
    kCompacted,    // Records are missing although the feed was told to refuse that.
    kOpenAtGap,    // The source has a gap, before which transactions are open.
    kImpossible,   // A batch has an offset or an epoch that the source has not reached.
    kAllDeleted,   // The source starts at the mirror's end, perhaps on another branch.
    kLacksLast,    // The source does not have the mirror's last batch.
    kUncompared,   // The epochs agree, and the owner has yet to compare the last batch.
    kInvalid,
    kStorage,
    kStale,  // The partition has another role.
  };
  Kind kind = Kind::kStale;
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string why;
  EpochEnd diverging;
  base::Offset batch_start;
  base::LeaderEpoch epoch;
  SourceGap gap;
};

class MirrorFeed final : public Follower {
 public:
  // Says when the feed stops with kUncompared.
  enum class Comparison : std::uint8_t { kNever, kBeforeAppending, kBeforeAgreeing };
  struct Options {
    std::shared_ptr<Partition> partition;
    base::LeaderEpoch leader_epoch;
    base::BrokerId source_leader;
    base::LeaderEpoch source_leader_epoch;
    bool is_throttled = false;
    // Compaction at the source can move the end of an epoch beyond a divergence. With this, the
    // logs agree only if the source has a batch of the mirror's last epoch at its end or later.
    bool needs_last_batch = false;
    Comparison comparison = Comparison::kNever;
    // The feed follows the source's log start offset only this far, and its owner does the rest.
    base::Offset start_max{0};
    // These gaps are accepted in spite of refuse_compacted(). It may be null.
    std::shared_ptr<const CheckedTail> checked_tail;
    std::optional<SourceGap> gap;  // The source has told how its transactions have ended.
    std::shared_ptr<std::atomic<std::uint64_t>> mirrored_bytes;
    // It returns whether the loss of these offsets is stored, and is called on the loop's executor.
    std::function<bool(meta::LossKind, OffsetRange)> record_loss;
    // It is called at most once, on the loop's executor.
    std::function<void(FeedStop)> stopped;
  };
  explicit MirrorFeed(Options options) : options_(std::move(options)) {}

  // Any thread may call these.
  // Returns whether the source has answered a fetch, and so confirmed that the two logs agree.
  bool has_agreed() const { return has_agreed_.load(std::memory_order_acquire); }
  bool awaits_comparison() const {
    return options_.comparison != Comparison::kNever && !is_compared_.load();
  }
  void note_compared() { is_compared_.store(true); }
  base::Offset source_start() const { return base::Offset(source_start_.load()); }
  void refuse_compacted(bool refuses) { refuses_compacted_.store(refuses); }
  // The feed takes no further answer.
  void stop() { is_stopped_.store(true); }

  std::string name() const override { return options_.partition->name().to_string(); }
  FollowState follow_state() override;
  Followed take_from_leader(const LeaderAnswer& answer) override;
  void on_fetch_failed(wire::ErrorCode error, const std::string& why) override;
  bool is_committed(base::Offset end) override;
  bool await_committed(base::Offset end, io::Executor& home,
                       const std::shared_ptr<PartitionListener>& listener,
                       std::uint64_t tag) override;
  void stop_waiting(const PartitionListener* listener) override;
  // The loop never calls these, since the feed asks neither for a sync nor for a truncation.
  bool await_flushed(base::Offset end, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag) override;
  void truncate(TruncationRequest request, io::Executor& home,
                std::move_only_function<void(Followed)> done) override;

 private:
  Followed stop_for(FeedStop reason);
  // Returns nothing if the answer may be appended.
  std::optional<Followed> check_branch(const LeaderAnswer& answer);
  // Returns whether this cluster has stored the source's losses that the answer reaches.
  bool has_stored_losses(const LeaderAnswer& answer) const;
  // Returns the answer's batches with the markers that a gap before them needs, or no bytes.
  std::expected<base::Bytes, FeedStop> pass_gap(const LeaderAnswer& answer) const;

  const Options options_;
  std::atomic<bool> is_stopped_{false};
  std::atomic<bool> has_agreed_{false};
  std::atomic<bool> is_compared_{false};
  std::atomic<bool> refuses_compacted_{false};
  std::atomic<std::int64_t> source_start_{-1};
  bool looks_back_ = false;  // It fetches the mirror's last batch again.
  // A fetch from this offset has brought only batches above the source's high watermark.
  base::Offset premature_at_{-1};
};

}  // namespace broker
