// Replays the journal at startup, after an unclean shutdown.
#include <algorithm>
#include <cerrno>
#include <map>

#include "broker/log/durability/failed_sync.h"
#include "broker/log/durability/journal.h"
#include "broker/log/durability/journal_halves.h"
#include "broker/log/durability/sync_scope.h"
#include "broker/log/full_disk.h"
#include "broker/log/segments/segment.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// Writes only the bytes that the file lacks. On btrfs, overwriting the others would need space.
io::IoResult<void> write_missing(io::File& file, std::span<const base::BytesView> run,
                                 std::uint64_t position) {
  for (const base::BytesView bytes : run) {
    base::Bytes there(bytes.size());
    if (file.read_at(there, position) != bytes.size() || !std::ranges::equal(there, bytes)) {
      if (auto wrote = file.write_at(bytes, position); !wrote) return wrote;
    }
    position += bytes.size();
  }
  return {};
}

struct Replay {
  bool after_failed_sync = false;
  bool syncs_file = false;  // no sync of the file system covers it
};

// This also writes bytes that the file seems to have, because after a failed sync they may exist
// only in the page cache.
io::IoResult<void> write_entries(io::Disk& disk, const std::string& path,
                                 std::vector<JournalEntry>& entries, Replay replay) {
  const auto file = disk.open(path, io::OpenMode::kReadWrite);
  if (!file && file.error().code == ENOENT) return {};  // retention has deleted the segment
  if (!file) return std::unexpected(file.error());
  std::ranges::sort(entries, {}, &JournalEntry::position);
  for (auto entry = entries.begin(); entry != entries.end();) {
    const std::uint64_t start = entry->position;
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    if (start > *size) break;  // the log's recovery deals with the gap
    std::vector<base::BytesView> run;
    for (auto end = start; entry != entries.end() && entry->position == end; ++entry) {
      run.push_back(entry->bytes);
      end += entry->bytes.size();
    }
    auto wrote = (*file)->write_at(run, start);
    if (!wrote && is_full_disk(wrote.error()) && !replay.after_failed_sync) {
      wrote = write_missing(**file, run, start);
    }
    if (!wrote) return wrote;
  }
  if (!replay.syncs_file) return {};
  return as_sync_result((*file)->sync_data());
}

}  // namespace

io::IoResult<void> replay_journal(io::Disk& disk, const std::string& directory, base::Diag& diag) {
  if (const std::string fresh = directory + std::string(kNewJournalFile); disk.exists(fresh)) {
    if (auto removed = disk.remove(fresh); !removed) return removed;
  }
  const std::string path = directory + std::string(kJournalFile);
  const auto text = disk.read_file(path);
  if (!text && text.error().code == ENOENT) return {};
  if (!text) return std::unexpected(text.error());
  const base::BytesView bytes = base::as_bytes(*text);
  std::map<std::pair<std::string_view, base::Offset>, std::vector<JournalEntry>> by_file;
  bool is_damaged = false;
  for (const JournalHalf& half : read_journal(bytes)) {
    if (half.damaged_frames > 0) {
      is_damaged = true;
      diag.warn("log", "the journal is damaged: logs may lack their newest records",
                {{"file", path}, {"frames", std::to_string(half.damaged_frames)}});
    }
    for (const auto& entry : half.entries) by_file[{entry.folder, entry.segment}].push_back(entry);
  }
  if (MUTANT("journal-is-not-replayed")) by_file.clear();
  SyncScope scope(disk, directory);
  const bool marked = has_failed_sync_mark(disk, directory);
  for (auto& [file, entries] : by_file) {
    const auto log = segment_path(directory + "/" + std::string(file.first), file.second, ".log");
    const Replay replay{.after_failed_sync = marked, .syncs_file = !scope.examine(log)};
    auto wrote = write_entries(disk, log, entries, replay);
    if (!wrote && is_full_disk(wrote.error())) {
      wrote.error().what += "; free " + std::to_string(bytes.size()) +
                            " bytes on this disk and keep " + path +
                            ", which holds acknowledged records";
    }
    if (!wrote) return wrote;
  }
  auto done = scope.sync();
  if (!done) return done;
  // A damaged journal stays under another name, so that an interrupted start still knows of it.
  done = is_damaged ? disk.rename(path, directory + std::string(kDamagedJournalFile))
                    : disk.remove(path);
  if (!done) return done;
  return as_sync_result(disk.sync_directory(directory));
}

}  // namespace broker
