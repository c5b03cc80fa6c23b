// A share partition's view of the log of its partition. It reads batches for a
// Selection, never blocks, and wakes its owner when there is more to read. It belongs to the
// owner's reactor.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/share/batch_cache.h"
#include "broker/share/core/selection.h"
#include "broker/tier/read/tiered_reader.h"
#include "common/base/timer_wheel.h"

namespace broker::share {

class LogSource final : public PartitionListener, public std::enable_shared_from_this<LogSource> {
 public:
  struct Found {
    std::vector<Acquired> records;
    std::int64_t record_count = 0;
    io::FileSlice batches;
    bool is_isolated = false;
    bool is_cut = false;     // The log has more, for which there was no room.
    bool has_moved = false;  // Records were archived or deferred.
  };

  struct EpochLookup {
    base::Offset epoch_end;  // The log's records from here on have a later epoch than was asked.
    base::Offset log_end;
    base::LeaderEpoch last_record_epoch;  // It is as in share_state::State.
  };

  // `wake` is never called from within a call of the owner. `remote` is null without a bucket.
  LogSource(std::shared_ptr<Partition> partition, tier::RemoteReader* remote, io::Executor& home,
            BatchCache& cache, std::function<void()> wake);

  const std::shared_ptr<Partition>& partition() const { return partition_; }
  base::LeaderEpoch leader_epoch() const { return leader_epoch_; }
  // These are as of the last refresh().
  const Partition::Bounds& bounds() const { return bounds_; }
  base::Offset visible_end() const {
    return read_committed_ ? bounds_.last_stable : bounds_.visible;
  }
  // Returns whether this broker still leads the partition in the same epoch.
  bool refresh(bool read_committed);

  // Looks up where `epoch` ends, and the epoch of the record before `end`. The result is empty
  // while the log is being cut, and after the leader epoch has changed.
  std::optional<EpochLookup> look_up_epochs(base::LeaderEpoch epoch, base::Offset end) const;

  // Returns whether find() may have something.
  bool may_have(const Window& window) const;
  // Returns whether the window's next record was asked of the bucket long ago, and not read since.
  bool is_overdue(const Window& window) const;
  // Returns an error if that download is still under way.
  wire::Error download_problem(const Window& window) const;
  // The log is being read into the page cache, or records from the bucket are expected soon.
  bool is_warming() const { return is_warming_ || download_patience_.is_set(); }
  // Looks for records that the window can deliver, and archives what it passes on the way.
  // Records that the bucket does not return hold up no local ones behind them.
  std::expected<Found, wire::Error> find(Window& window, const Allowance& allowance, Now now);
  base::Bytes excerpt(const Found& found) {
    return cache_.excerpt(id(), found.batches, found.records);
  }

  // Wakes the owner when the log has more than it had at the last refresh().
  void listen();
  void stop_listening();
  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;

 private:
  PartitionId id() const { return {partition_->topic_id(), partition_->index()}; }
  bool may_have_at(std::optional<base::Offset> offset) const;
  std::expected<Found, wire::Error> find_at(base::Offset from, Window& window,
                                            const Allowance& allowance, Now now);
  wire::Error scan(const ReadAnswer& answer, Selection& selection, bool reads_delays);
  io::IoResult<void> show_batches(SliceReader& batches, Selection& selection, bool reads_delays);
  void await_download(base::Offset offset);
  void warm(io::FileSlice slice);
  wire::Error unreadable(base::Offset offset, std::string_view why) const;

  const std::shared_ptr<Partition> partition_;
  io::Executor& home_;
  BatchCache& cache_;
  const std::function<void()> wake_;
  Partition::Bounds bounds_;
  const base::LeaderEpoch leader_epoch_;
  bool read_committed_ = false;
  bool is_lost_ = false;
  bool is_listening_ = false;
  bool is_warming_ = false;
  // The log has no whole batch here, because compaction removed the last ones.
  std::optional<Span> empty_;
  tier::TieredReader reader_;
  std::optional<base::Offset> downloading_;  // It waits for this offset from the bucket.
  // Until this fires, requests that have nothing else wait for the download, however short their
  // own wait is. It fires once for an offset, so a bucket that is down holds nobody for long.
  base::Timer download_patience_;
  struct Awaited {
    base::Offset offset;
    base::Instant until;
  };
  std::optional<Awaited> awaited_;
};

}  // namespace broker::share
