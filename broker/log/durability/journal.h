// The journal of one log directory: copies of small appends to any of its logs, durable by one
// write. docs/decisions/0022-journal.md.
//
// One half of the file is filled while the other is retired: the file system is synced, so the logs
// have it all, and the half is marked empty. Invariant: what an entry says of a file stays true for
// as long as the entry could be replayed. So whoever cuts, replaces or renames calls release()
// first.
//
// Thread-safe. Calls block unless they say otherwise, and call nobody back. A failure, but for a
// full disk, takes the directory out of service.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/log/flush_batch.h"
#include "broker/log/journal_format.h"
#include "broker/log/log_health.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace broker {

inline constexpr std::string_view kJournalFile = "/.moldau-journal";
inline constexpr std::string_view kNewJournalFile = "/.moldau-journal.new";

// Brings what the process before left in a journal into the logs' files, durably, and removes it.
// Before anything else looks at them.
io::IoResult<void> replay_journal(io::Disk& disk, const std::string& directory, base::Diag& diag);

class Journal {
 public:
  // Of one log in one write. Syncing its file is cheaper than writing more twice.
  static constexpr std::uint64_t kAppendMax = 64 << 10;

  // `secret` is random: records cannot be made to look like frames.
  Journal(io::Disk& disk, std::string directory, LogHealth& health, std::uint64_t secret);

  // These do not block.
  void allow(std::uint64_t bytes) { allowed_ = bytes; }  // there may be a file of this size
  bool is_allowed() const { return allowed_ > 0; }
  bool is_ready() const { return ready_; }
  bool wants_tending() const {
    return ready_ ? must_retire_.load() : is_allowed() && !lacks_space_;
  }
  // To be read before batches are taken from their logs.
  std::uint64_t era() const { return era_; }

  // Makes batches of Log::take_unjournaled() durable. False: none of them, their files have to be
  // synced. One caller at a time.
  io::IoResult<bool> write(std::span<const FlushBatch> batches, std::uint64_t era);
  // Makes the file, or retires a half that is full.
  io::IoResult<void> tend();
  // Afterwards nothing is or gets in it that was taken from the log in `folder` (a path), of
  // segments that begin below `below`.
  io::IoResult<void> release(std::string_view folder, base::Offset below = base::Offset(INT64_MAX));
  // Retires all that is in it. A disk that had no space for the file is tried again.
  io::IoResult<void> recycle();
  // Retires all and removes the file.
  io::IoResult<void> close();

 private:
  struct Half {
    std::uint64_t used = 0;
    std::map<std::string, base::Offset, std::less<>> oldest_segments;  // by folder
  };
  io::IoResult<bool> write_frame(std::span<const JournalEntry> entries) MOLDAU_REQUIRES(mutex_);
  bool change_halves() MOLDAU_REQUIRES(mutex_);
  io::IoResult<void> create() MOLDAU_REQUIRES(tending_);
  io::IoResult<void> retire() MOLDAU_REQUIRES(tending_);
  io::IoResult<void> remove() MOLDAU_REQUIRES(tending_);
  io::IoResult<void> sync_logs();
  io::IoResult<void> noted(io::IoResult<void> result);

  io::Disk& disk_;
  const std::string directory_;
  LogHealth& health_;
  std::atomic<std::uint64_t> allowed_{0};
  std::atomic<std::uint64_t> era_{0};  // grows with each release()
  std::atomic<bool> ready_{false};
  std::atomic<bool> must_retire_{false};  // the half that is not being filled is not empty
  std::atomic<bool> lacks_space_{false};
  base::Bytes read_back_;  // of write()

  base::Mutex tending_;  // taken first
  base::Mutex mutex_;    // held while the file is written
  std::shared_ptr<io::File> file_ MOLDAU_GUARDED_BY(mutex_);
  std::uint64_t half_size_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::array<Half, 2> halves_ MOLDAU_GUARDED_BY(mutex_);
  std::size_t filling_ MOLDAU_GUARDED_BY(mutex_) = 0;
  std::uint64_t generation_ MOLDAU_GUARDED_BY(mutex_);
  base::Bytes blocks_
      MOLDAU_GUARDED_BY(mutex_);  // begins with the block in which the last frame ends
};

}  // namespace broker
