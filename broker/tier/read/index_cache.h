// Keeps the parsed indexes of the remote segments that are being read in memory, and downloads each
// once for all who ask. Any thread may use it, and no call blocks.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "broker/tier/core/keys.h"
#include "broker/tier/read/downloads.h"
#include "broker/tier/read/remote_wait.h"
#include "broker/tier/read/segment_index.h"
#include "common/base/mutex.h"

namespace broker::tier {

// Says who wants something of a segment. Nobody waits for what is read ahead.
struct SegmentAsk {
  const PartitionKeys& keys;
  const RemoteSegment& segment;
  RemoteWait& wait;
  bool is_ahead = false;
  base::LeaderEpoch leader_epoch_max{INT32_MAX};  // No batch of the segment has a later one.

  base::Instant now() const { return wait.home().now(); }
  std::unexpected<Missing> retry_at(base::Instant time, Missing missing = {}) const;
  std::unexpected<Missing> wait_in(RemoteWaiters& waiters) const;
};

class IndexCache final : public std::enable_shared_from_this<IndexCache> {
 public:
  using Index = std::shared_ptr<const SegmentIndex>;

  IndexCache(std::shared_ptr<Downloads> downloads, std::uint64_t chunk_bytes);

  Remote<Index> find(const SegmentAsk& ask, IndexPart part);
  // Drops the offset index, which may be what makes the segment's records look damaged.
  void forget_offsets(const std::string& key, const RemoteSegment& segment);
  void sweep(base::Instant now);

 private:
  // The size is that of the segment, which an unclean election can shorten.
  using Name = std::tuple<std::string, std::uint64_t, IndexPart>;
  struct Entry {
    Name name;
    Remote<Index> index;    // is null while it is being downloaded
    base::Instant used_at;  // After a failure, this is the time of the failure.
    std::uint64_t bytes = 0;
    RemoteWaiters waiters;

    bool is_loading() const { return index && *index == nullptr; }
  };
  using Entries = std::list<Entry>;

  void download(const SegmentAsk& ask, const Name& name);
  void finish(const Name& name, Remote<Index> index, base::Instant now);
  void trim_locked(base::Instant now) MOLDAU_REQUIRES(mutex_);
  Entries::iterator erase_locked(Entries::iterator entry) MOLDAU_REQUIRES(mutex_);

  const std::shared_ptr<Downloads> downloads_;
  const std::uint64_t chunk_bytes_;
  const Index empty_ = std::make_shared<SegmentIndex>();
  base::Mutex mutex_;
  Entries entries_ MOLDAU_GUARDED_BY(mutex_);  // The least recently used is first.
  std::map<Name, Entries::iterator> by_name_ MOLDAU_GUARDED_BY(mutex_);
  std::uint64_t bytes_ MOLDAU_GUARDED_BY(mutex_) = 0;
};

}  // namespace broker::tier
