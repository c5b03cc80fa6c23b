// The journal of one log directory holds copies of small appends to any of its logs, and makes them
// durable with one write. See docs/decisions/0022-journal.md.
//
// One half of the file is filled while the other is retired. To retire a half, the journal syncs
// the file system, which makes the logs durable, and marks the half empty. An entry must stay true
// for as long as it could be replayed, so a caller must call release() before it truncates,
// replaces or renames a segment.
//
// The class is thread-safe. Calls block unless they say otherwise, and run no callbacks. Any
// failure other than a full disk takes the log directory offline.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/log/directories/log_health.h"
#include "broker/log/durability/flush_batch.h"
#include "broker/log/durability/journal_format.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace broker {

inline constexpr std::string_view kJournalFile = "/.moldau-journal";
inline constexpr std::string_view kNewJournalFile = "/.moldau-journal.new";
inline constexpr std::string_view kDamagedJournalFile = "/.moldau-journal-damaged";

// Writes the entries that the previous process left in the journal to their segments, syncs those,
// and removes the journal. This must run before anything reads the logs.
io::IoResult<void> replay_journal(io::Disk& disk, const std::string& directory, base::Diag& diag);

class Journal {
 public:
  // The most bytes that one log may add to one journal write. Above this size, a sync of the log's
  // file is cheaper than writing the bytes twice.
  static constexpr std::uint64_t kAppendMax = 64 << 10;
  // The most bytes of all logs in one write.
  static constexpr std::uint64_t kFrameMax = 2 << 20;

  // `secret` must be random, so that clients cannot make records look like frames.
  Journal(io::Disk& disk, std::string directory, LogHealth& health, std::uint64_t secret);

  // These do not block.
  void allow(std::uint64_t bytes) { allowed_ = bytes; }  // sets the size of the file to create
  bool is_allowed() const { return allowed_ > 0; }
  bool is_ready() const { return ready_; }
  bool needs_maintenance() const {
    return ready_ ? must_retire_.load() : is_allowed() && !lacks_space_;
  }
  // The caller reads this before it takes batches from their logs, and passes it to prepare().
  std::uint64_t release_count() const { return release_count_; }

  // The caller writes these bytes with write() or File::write_through(), and then calls finish().
  struct Frame {
    std::shared_ptr<io::File> file;
    base::Bytes sectors;  // This is empty if the batches are durable already.
    std::uint64_t position = 0;
    std::uint64_t generation = 0;
    // Retiring a half overwrites its first block, so such a frame must go through write().
    bool is_in_first_block = false;
  };
  // Prepares the write that makes batches from Log::take_unjournaled() durable. If this returns
  // nothing, the caller must sync their files instead. Only one frame may be in flight.
  std::optional<Frame> prepare(std::span<const FlushBatch> batches, std::uint64_t releases_seen);
  // Takes the result of the write. If this returns false, the caller must sync the files instead.
  io::IoResult<bool> finish(std::uint64_t generation, const io::IoResult<void>& wrote);

  // The others block.
  io::IoResult<void> write(const Frame& frame);
  // Creates the file, or retires a half that is full.
  io::IoResult<void> maintain();
  // Retires the entries of the log at the path `folder`, if any is for a segment that begins below
  // `below`. Afterwards prepare() declines all batches that were taken before this call.
  io::IoResult<void> release(std::string_view folder, base::Offset below = base::Offset(INT64_MAX));
  // Retires all entries. If the disk had no space for the file, maintain() tries again.
  io::IoResult<void> recycle();
  // Retires all entries and removes the file.
  io::IoResult<void> close();

 private:
  struct Half {
    std::uint64_t used = 0;
    std::map<std::string, base::Offset, std::less<>> oldest_segments;  // by folder
  };
  std::optional<Frame> add_frame(std::span<const JournalEntry> entries) MOLDAU_REQUIRES(mutex_);
  void check_invariants() const MOLDAU_REQUIRES(mutex_);
  bool switch_halves() MOLDAU_REQUIRES(mutex_);
  io::IoResult<void> create() MOLDAU_REQUIRES(maintenance_mutex_);
  io::IoResult<void> retire() MOLDAU_REQUIRES(maintenance_mutex_);
  io::IoResult<void> remove() MOLDAU_REQUIRES(maintenance_mutex_);
  io::IoResult<void> mark_empty(io::File& file, std::uint64_t position, std::uint64_t generation);
  io::IoResult<void> sync_logs();
  io::IoResult<void> fail_directory_on_error(io::IoResult<void> result);

  io::Disk& disk_;
  const std::string directory_;
  LogHealth& health_;
  std::atomic<std::uint64_t> allowed_{0};
  std::atomic<std::uint64_t> release_count_{0};  // grows with each release()
  std::atomic<bool> ready_{false};
  std::atomic<bool> must_retire_{false};  // the inactive half is not empty
  std::atomic<bool> lacks_space_{false};
  base::Bytes read_back_;  // the buffer of prepare()

  base::Mutex maintenance_mutex_;  // is locked before the others
  base::Mutex first_block_mutex_;  // is held while the first block of a half is written
  std::optional<std::uint64_t> retired_generation_ MOLDAU_GUARDED_BY(first_block_mutex_);
  base::Mutex mutex_;  // is never held across a blocking call, because reactors take it
  std::shared_ptr<io::File> file_ MOLDAU_GUARDED_BY(mutex_);
  std::uint64_t half_size_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::array<Half, 2> halves_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t active_half_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::uint64_t generation_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t sector_size_ MOLDAU_GUARDED_BY(mutex_) = io::File::kBlock;
  // These are the bytes in use of the sector in which the last frame ends.
  base::Bytes last_sector_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
