// Reads the records of a partition that are only in the bucket (docs/internals/remote-reads.md).
// Tiering owns it. Any reactor may use it, and no call blocks: what is not in the cache is
// downloaded, and the caller's RemoteWait says when to ask again.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
#include "broker/tier/read/remote_wait.h"
#include "broker/tier/read/stats.h"
#include "common/base/diag.h"
#include "common/base/timer_wheel.h"
#include "common/config/tier_config.h"
#include "common/io/disk.h"

namespace io {
class ObjectStore;
}

namespace broker::tier {

class ChunkCache;
class Downloads;
class IndexCache;
struct Manifest;
struct RemoteSegment;

class RemoteReader {
 public:
  // Returns null while the manifest is not loaded, or why that will last. Any thread calls it.
  using FindManifest = std::function<Remote<std::shared_ptr<const Manifest>>(const Partition&)>;
  // Hears of a read that has failed, and not because of an outage. Any thread calls it.
  using OnFailure = std::function<void(const Partition&, const std::string& why)>;
  struct CacheLocation {
    std::string name;  // No other broker of any cluster has the same.
    // If there are any, the cache is in one of these, and not in the config's `cache_dir`.
    std::vector<std::string> log_directories;
  };
  struct Services {
    io::ObjectStore& store;
    io::Disk& disk;
    base::Diag& diag;
    io::Executor& home;  // starts and stops the reader
    FindManifest find_manifest;
    OnFailure on_failure;  // It may be empty.
  };
  RemoteReader(Services services, const config::TierConfig& config, const CacheLocation& location,
               const config::TierLimits& limits);
  ~RemoteReader();
  RemoteReader(const RemoteReader&) = delete;
  RemoteReader& operator=(const RemoteReader&) = delete;

  void start();
  bool is_started() const { return sweep_timer_.is_set(); }
  void stop() { sweep_timer_.cancel(); }
  void configure(const config::TierLimits& limits);
  config::TierLimits limits() const;
  ReadStats& stats() const;

  // Completes an answer of Partition::read() that has `remote` set, with `slice` and `aborted` or
  // with `cold`. It sets none of them if the request has no room for a batch.
  Remote<void> read(Partition& partition, const ReadRequest& request, ReadAnswer& answer,
                    RemoteWait& wait);

  // Returns the largest timestamp of the segments that end above `from`, or -1.
  Remote<base::WallMs> largest_timestamp(const Partition& partition, base::Offset from,
                                         RemoteWait& wait);
  // Returns the next batches in [from, end) that may have a record at or after `timestamp`. The
  // slice is empty if there are none. Otherwise the search goes on at its `end_bound`.
  Remote<LogSlice> read_for_search(const Partition& partition, base::WallMs timestamp,
                                   base::Offset from, base::Offset end, bool may_block,
                                   RemoteWait& wait);

 private:
  struct Source;

  Remote<Source> source_of(const Partition& partition, base::Offset offset, RemoteWait& wait);
  Remote<LogSlice> read_slice(const Source& source, ReadSpec spec, base::Offset ahead_end);
  void read_ahead(const Source& source, const RemoteSegment& first, std::uint64_t position,
                  std::uint64_t bytes, base::Offset end);
  Remote<std::vector<AbortedTxn>> aborted_in(const Source& source, Partition& partition,
                                             base::Offset start, base::Offset end);
  std::unexpected<Missing> failed(const Partition& partition, Missing missing) const;
  void sweep();

  io::Executor& home_;
  const FindManifest find_manifest_;
  const OnFailure on_failure_;
  const std::string prefix_;
  const std::uint64_t chunk_bytes_;
  const std::uint64_t ahead_bytes_;
  const std::shared_ptr<Downloads> downloads_;
  const std::shared_ptr<IndexCache> indexes_;
  const std::shared_ptr<ChunkCache> chunks_;
  base::Timer sweep_timer_;
};

}  // namespace broker::tier
