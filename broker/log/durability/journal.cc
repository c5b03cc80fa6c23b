#include "broker/log/journal.h"

#include <algorithm>

#include "broker/log/full_disk.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

constexpr std::uint64_t kBlock = io::File::kBlock;
constexpr std::uint64_t kFrameMax = 2 << 20;
constexpr std::uint64_t kShareOfFreeSpace = 32;  // a journal never fills a disk

std::string_view name_in(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// The kernel may have dropped pages that it failed to write, before any sync has said so.
bool read_back(const FlushBatch::Data& data, base::MutableBytes into) {
  if (data.file->read_at(into, data.from) != into.size()) return false;
  record::BatchReader reader(into);
  while (const auto batch = reader.next()) {
    if (!batch->crc_ok()) return false;
  }
  return !reader.error();
}

// Blocks that were never written cost a change of the file's metadata when they are.
io::IoResult<void> write_zeros(io::Disk& disk, const std::string& path, std::uint64_t size) {
  const auto file = disk.open(path, io::OpenMode::kCreateEmpty);
  if (!file) return std::unexpected(file.error());
  const base::Bytes zeros(std::min<std::uint64_t>(size, 1 << 20));
  for (std::uint64_t at = 0; at < size; at += zeros.size()) {
    const auto part = base::BytesView(zeros).first(std::min(zeros.size(), size - at));
    if (auto wrote = (*file)->write_through(part, at); !wrote) return wrote;
  }
  return {};
}

}  // namespace

Journal::Journal(io::Disk& disk, std::string directory, LogHealth& health, std::uint64_t secret)
    : disk_(disk), directory_(std::move(directory)), health_(health), generation_(secret >> 1) {}

io::IoResult<void> Journal::noted(io::IoResult<void> result) {
  if (!result) health_.fail(result.error());
  return result;
}

io::IoResult<bool> Journal::write(std::span<const FlushBatch> batches, std::uint64_t era) {
  std::uint64_t size = 0;
  for (const FlushBatch& batch : batches) {
    for (const auto& data : batch.data) size += data.size - data.from;
  }
  if (size == 0) return true;
  if (size > kFrameMax) return false;
  if (read_back_.size() < size) read_back_.resize(size);
  base::MutableBytes room(read_back_);
  std::vector<JournalEntry> entries;
  for (const FlushBatch& batch : batches) {
    for (const auto& data : batch.data) {
      const base::MutableBytes bytes = room.first(data.size - data.from);
      room = room.subspan(bytes.size());
      if (!read_back(data, bytes)) return false;
      entries.push_back({name_in(batch.directory), data.segment, data.from, bytes});
    }
  }
  base::Lock lock(mutex_);
  if (!ready_ || era != era_ || health_.failed()) return false;
  return write_frame(entries);
}

bool Journal::change_halves() {
  if (must_retire_ || halves_[filling_].used == 0) return false;
  filling_ = 1 - filling_;
  must_retire_ = true;
  return true;
}

io::IoResult<bool> Journal::write_frame(std::span<const JournalEntry> entries) {
  const std::uint64_t size = journal_frame_size(entries);
  if (size > half_size_) return false;
  if (halves_[filling_].used + size > half_size_ && !change_halves()) return false;
  Half& half = halves_[filling_];
  if (half.used == 0) ++generation_;
  const std::uint64_t kept = half.used % kBlock;
  const std::uint64_t position = filling_ * half_size_ + half.used - kept;
  blocks_.resize(kept);
  append_journal_frame(blocks_, generation_, entries);
  const std::uint64_t whole = blocks_.size() / kBlock * kBlock;
  blocks_.resize((blocks_.size() + kBlock - 1) / kBlock * kBlock);
  // A write that fails may be there all the same.
  for (const JournalEntry& entry : entries) {
    if (!half.oldest_segments.contains(entry.folder))
      half.oldest_segments.emplace(entry.folder, entry.segment);
  }
  half.used += size;
  if (auto wrote = file_->write_through(blocks_, position); !wrote) {
    half.used = half_size_;  // nothing behind it would be found
    if (is_full_disk(wrote.error())) return false;
    return std::unexpected(noted(wrote).error());
  }
  blocks_.erase(blocks_.begin(), blocks_.begin() + static_cast<std::ptrdiff_t>(whole));
  return true;
}

io::IoResult<void> Journal::tend() {
  base::Lock lock(tending_);
  if (!wants_tending() || health_.failed()) return {};
  return noted(ready_ ? retire() : create());
}

io::IoResult<void> Journal::create() {
  const std::uint64_t half = std::max(allowed_ / 2 / kBlock * kBlock, kBlock);
  const auto space = disk_.space(directory_);
  lacks_space_ = !space || space->free_bytes / kShareOfFreeSpace < 2 * half;
  if (lacks_space_) return {};
  const std::string fresh = directory_ + std::string(kNewJournalFile);
  const std::string path = directory_ + std::string(kJournalFile);
  auto made = write_zeros(disk_, fresh, 2 * half);
  if (made) made = disk_.rename(fresh, path);
  if (made) made = disk_.sync_directory(directory_);
  auto file = made ? disk_.open(path, io::OpenMode::kReadWrite) : std::unexpected(made.error());
  if (!file) {
    const io::IoError& error = file.error();
    if (!is_full_disk(error) && error.code != EMFILE && error.code != ENFILE)
      return std::unexpected(error);
    lacks_space_ = true;
    for (const std::string& each : {fresh, path}) (void)disk_.remove(each);
    return {};
  }
  base::Lock lock(mutex_);
  file_ = std::move(*file);
  half_size_ = half;
  ready_ = true;
  return {};
}

// After a sync that failed, whoever saw it, the journal has the only good copy.
io::IoResult<void> Journal::sync_logs() {
  if (!health_.failed() && !MUTANT("journal-retires-unsynced"))
    (void)noted(disk_.sync_filesystem(directory_));
  if (const auto reason = health_.reason()) return std::unexpected(*reason);
  return {};
}

io::IoResult<void> Journal::retire() {
  if (!must_retire_) return {};
  if (auto synced = sync_logs(); !synced) return synced;
  {
    base::Lock lock(mutex_);
    auto wrote = file_->write_through(base::Bytes(kBlock), (1 - filling_) * half_size_);
    if (wrote) {
      halves_[1 - filling_] = {};
      must_retire_ = false;
    }
    if (wrote || !is_full_disk(wrote.error())) return wrote;
  }
  // Some file systems need space to overwrite, and topics must be deletable when there is none.
  lacks_space_ = true;
  return remove();
}

io::IoResult<void> Journal::recycle() {
  base::Lock tending(tending_);
  lacks_space_ = false;
  if (auto retired = noted(retire()); !retired) return retired;
  {
    base::Lock lock(mutex_);
    change_halves();
  }
  return noted(retire());
}

io::IoResult<void> Journal::release(std::string_view folder, base::Offset below) {
  {
    base::Lock lock(mutex_);
    ++era_;
    const bool holds = std::ranges::any_of(halves_, [&](const Half& half) {
      const auto found = half.oldest_segments.find(name_in(folder));
      return found != half.oldest_segments.end() && found->second < below;
    });
    if (!holds) return {};
  }
  return recycle();
}

io::IoResult<void> Journal::remove() {
  {
    base::Lock lock(mutex_);
    if (!ready_.exchange(false)) return {};
  }
  auto removed = sync_logs();
  if (removed) removed = disk_.remove(directory_ + std::string(kJournalFile));
  if (removed) removed = disk_.sync_directory(directory_);
  if (!removed) return removed;
  base::Lock lock(mutex_);
  file_.reset();
  halves_ = {};
  must_retire_ = false;
  return {};
}

io::IoResult<void> Journal::close() {
  base::Lock lock(tending_);
  allowed_ = 0;
  return noted(remove());
}

}  // namespace broker
