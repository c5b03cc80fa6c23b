// What a start does with the journal of a process that did not end cleanly.
#include <algorithm>
#include <cerrno>
#include <map>

#include "broker/log/journal.h"
#include "broker/log/segment.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// Also what the file seems to have: after a failed sync it may be in memory alone.
io::IoResult<void> write_entries(io::Disk& disk, const std::string& path,
                                 std::vector<JournalEntry>& entries) {
  const auto file = disk.open(path, io::OpenMode::kReadWrite);
  if (!file && file.error().code == ENOENT) return {};  // retention took it
  if (!file) return std::unexpected(file.error());
  std::ranges::sort(entries, {}, &JournalEntry::position);
  for (auto entry = entries.begin(); entry != entries.end();) {
    const std::uint64_t start = entry->position;
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    if (start > *size) break;  // behind damage, which the log's recovery deals with
    std::vector<base::BytesView> run;
    for (auto end = start; entry != entries.end() && entry->position == end; ++entry) {
      run.push_back(entry->bytes);
      end += entry->bytes.size();
    }
    if (auto wrote = (*file)->write_at(run, start); !wrote) return wrote;
  }
  return {};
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
  for (const auto part : {bytes.first(bytes.size() / 2), bytes.subspan(bytes.size() / 2)}) {
    const JournalHalf half = read_journal_half(part);
    if (half.damaged_frames > 0) {
      diag.warn("log", "the journal is damaged: logs may lack their newest records",
                {{"file", path}, {"frames", std::to_string(half.damaged_frames)}});
    }
    for (const auto& entry : half.entries) by_file[{entry.folder, entry.segment}].push_back(entry);
  }
  if (MUTANT("journal-is-not-replayed")) by_file.clear();
  for (auto& [file, entries] : by_file) {
    const auto log = segment_path(directory + "/" + std::string(file.first), file.second, ".log");
    if (auto wrote = write_entries(disk, log, entries); !wrote) return wrote;
  }
  auto done = disk.sync_filesystem(directory);
  if (done) done = disk.remove(path);
  return done ? disk.sync_directory(directory) : done;
}

}  // namespace broker
