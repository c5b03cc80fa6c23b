#include "broker/log/durability/journal.h"

#include <algorithm>

#include "broker/log/durability/journal_halves.h"
#include "broker/log/full_disk.h"
#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

constexpr std::uint64_t kBlock = io::File::kBlock;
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

// This writes every block, because the first write to a block also changes the file's metadata.
io::IoResult<void> write_empty_journal(io::Disk& disk, const std::string& path, std::uint64_t size,
                                       std::uint64_t generation) {
  CHECK(size > 0 && size % (2 * kBlock) == 0);
  const auto file = disk.open(path, io::OpenMode::kCreateEmpty);
  if (!file) return std::unexpected(file.error());
  constexpr std::uint64_t kStep = 1 << 20;
  for (std::uint64_t at = 0; at < size; at += kStep) {
    base::Bytes part(std::min(kStep, size - at));
    for (const std::uint64_t half : {std::uint64_t{0}, size / 2}) {
      if (half < at || half >= at + part.size()) continue;
      mark_journal_half_empty(base::MutableBytes(part).subspan(half - at, kBlock), generation);
    }
    if (auto wrote = (*file)->write_through(part, at); !wrote) return wrote;
  }
  return {};
}

}  // namespace

Journal::Journal(io::Disk& disk, std::string directory, LogHealth& health, std::uint64_t secret)
    : disk_(disk),
      directory_(std::move(directory)),
      health_(health),
      generation_(initial_journal_generation(secret)) {}

io::IoResult<void> Journal::fail_directory_on_error(io::IoResult<void> result) {
  if (!result) health_.fail(result.error());
  return result;
}

std::optional<Journal::Frame> Journal::prepare(std::span<const FlushBatch> batches,
                                               std::uint64_t releases_seen) {
  std::uint64_t size = 0;
  for (const FlushBatch& batch : batches) {
    CHECK(batch.for_journal);
    for (const auto& data : batch.data) {
      CHECK(data.from < data.size && data.size - data.from <= kAppendMax);
      size += data.size - data.from;
    }
  }
  if (size == 0) return Frame{};
  if (size > kFrameMax) return std::nullopt;
  if (read_back_.size() < size) read_back_.resize(size);
  base::MutableBytes room(read_back_);
  std::vector<JournalEntry> entries;
  for (const FlushBatch& batch : batches) {
    for (const auto& data : batch.data) {
      const base::MutableBytes bytes = room.first(data.size - data.from);
      room = room.subspan(bytes.size());
      if (!read_back(data, bytes)) return std::nullopt;
      entries.push_back({.folder = name_in(batch.directory),
                         .segment = data.segment,
                         .position = data.from,
                         .bytes = bytes});
    }
  }
  base::Lock lock(mutex_);
  if (!ready_ || releases_seen != release_count_ || health_.failed()) return std::nullopt;
  return add_frame(entries);
}

// These hold after any failure too, and depend on nothing that was read from the disk.
void Journal::check_invariants() const {
  CHECK(half_size_ % kBlock == 0);
  if (ready_ || must_retire_) CHECK(file_ != nullptr && half_size_ > 0);
  for (const Half& half : halves_) {
    CHECK(half.used <= half_size_);
    // release() relies on the folders to know whether a half has to be retired.
    CHECK((half.used == 0) == half.oldest_segments.empty());
  }
  // Frames that are not retired are never overwritten, and never forgotten.
  CHECK(must_retire_ == (halves_[1 - active_half_].used > 0));
  // The next write repeats the part of its first sector that is in use.
  CHECK(last_sector_.size() >= halves_[active_half_].used % sector_size_);
}

bool Journal::switch_halves() {
  check_invariants();
  if (must_retire_ || halves_[active_half_].used == 0) return false;
  active_half_ = 1 - active_half_;
  must_retire_ = true;
  return true;
}

std::optional<Journal::Frame> Journal::add_frame(std::span<const JournalEntry> entries) {
  CHECK(ready_ && !entries.empty());
  check_invariants();
  const std::uint64_t size = journal_frame_size(entries);
  if (size > half_size_) return std::nullopt;
  if (halves_[active_half_].used + size > half_size_ && !switch_halves()) return std::nullopt;
  Half& half = halves_[active_half_];
  if (half.used == 0) ++generation_;
  const std::uint64_t kept = half.used % sector_size_;
  Frame frame{.file = file_,
              .position = active_half_ * half_size_ + half.used - kept,
              .generation = generation_,
              .is_in_first_block = half.used < kBlock};
  base::Bytes& sectors = frame.sectors;
  sectors.reserve(kept + size + sector_size_);
  sectors.assign(last_sector_.begin(), last_sector_.begin() + static_cast<std::ptrdiff_t>(kept));
  append_journal_frame(sectors, generation_, entries);
  last_sector_.assign(sectors.end() - static_cast<std::ptrdiff_t>(sectors.size() % sector_size_),
                      sectors.end());
  sectors.resize((sectors.size() + sector_size_ - 1) / sector_size_ * sector_size_);
  // The write is aligned, as direct I/O requires, and stays inside the active half.
  CHECK(frame.position % sector_size_ == 0);
  CHECK(frame.position + sectors.size() <= (active_half_ + 1) * half_size_);
  // A write that fails may still have reached the disk, so its entries are recorded first.
  for (const JournalEntry& entry : entries) {
    if (!half.oldest_segments.contains(entry.folder))
      half.oldest_segments.emplace(entry.folder, entry.segment);
  }
  half.used += size;
  return frame;
}

// The half may have been retired since the frame was prepared. Its sync has then made the batches
// durable, and the frame would replace the mark. Behind the first block, a late frame is harmless.
io::IoResult<void> Journal::write(const Frame& frame) {
  base::Lock lock(first_block_mutex_);
  if (retired_generation_ == frame.generation) return {};
  return frame.file->write_through(frame.sectors, frame.position);
}

io::IoResult<bool> Journal::finish(std::uint64_t generation, const io::IoResult<void>& wrote) {
  if (wrote) return true;
  {
    base::Lock lock(mutex_);
    // A replay would not find later frames in this half.
    if (Half& half = halves_[active_half_]; generation == generation_ && half.used > 0)
      half.used = half_size_;
  }
  if (is_full_disk(wrote.error())) return false;
  io::IoError error = wrote.error();
  if (!error.what.contains(kJournalFile))
    error.what = directory_ + std::string(kJournalFile) + ": " + error.what;
  health_.fail(error);
  return std::unexpected(error);
}

io::IoResult<void> Journal::maintain() {
  base::Lock lock(maintenance_mutex_);
  if (!needs_maintenance() || health_.failed()) return {};
  return fail_directory_on_error(ready_ ? retire() : create());
}

io::IoResult<void> Journal::create() {
  CHECK(!ready_);
  const std::uint64_t half = std::max(allowed_ / 2 / kBlock * kBlock, kBlock);
  const auto space = disk_.space(directory_);
  lacks_space_ = !space || space->free_bytes / kShareOfFreeSpace < 2 * half;
  if (lacks_space_) return {};
  const std::string fresh = directory_ + std::string(kNewJournalFile);
  const std::string path = directory_ + std::string(kJournalFile);
  std::uint64_t generation = 0;
  {
    base::Lock lock(mutex_);
    generation = generation_;
  }
  auto made = write_empty_journal(disk_, fresh, 2 * half, generation);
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
  const std::size_t sector_size = (*file)->sector_size();
  base::Lock lock(mutex_);
  // A removal that fails takes the directory offline, so no file is created after one.
  CHECK(file_ == nullptr && halves_[0].used == 0 && halves_[1].used == 0);
  file_ = std::move(*file);
  half_size_ = half;
  sector_size_ = sector_size;
  ready_ = true;
  check_invariants();
  return {};
}

// After any failed sync in the directory, the journal has the only good copy and must be kept.
io::IoResult<void> Journal::sync_logs() {
  if (!health_.failed() && !MUTANT("journal-retires-unsynced"))
    (void)fail_directory_on_error(disk_.sync_filesystem(directory_));
  if (const auto reason = health_.reason()) return std::unexpected(*reason);
  return {};
}

io::IoResult<void> Journal::mark_empty(io::File& file, std::uint64_t position,
                                       std::uint64_t generation) {
  base::Bytes block(kBlock);
  mark_journal_half_empty(block, generation);
  base::Lock lock(first_block_mutex_);
  retired_generation_ = generation;
  return file.write_through(block, position);
}

io::IoResult<void> Journal::retire() {
  if (!must_retire_) return {};
  if (auto synced = sync_logs(); !synced) return synced;
  base::Lock lock(mutex_);
  // The halves cannot have switched during the sync, so it covered all of the inactive half.
  CHECK(must_retire_);
  check_invariants();
  const std::uint64_t generation = halves_[active_half_].used == 0 ? generation_ : generation_ - 1;
  const std::uint64_t position = (1 - active_half_) * half_size_;
  const std::shared_ptr<io::File> file = file_;
  lock.unlock();
  const auto wrote = mark_empty(*file, position, generation);
  if (wrote) {
    lock.lock();
    halves_[1 - active_half_] = {};
    must_retire_ = false;
    return {};
  }
  if (!is_full_disk(wrote.error())) return wrote;
  // Some file systems need space to overwrite, and topics must be deletable when there is none.
  lacks_space_ = true;
  return remove();
}

io::IoResult<void> Journal::recycle() {
  base::Lock maintenance(maintenance_mutex_);
  lacks_space_ = false;
  if (auto retired = fail_directory_on_error(retire()); !retired) return retired;
  {
    base::Lock lock(mutex_);
    switch_halves();
  }
  return fail_directory_on_error(retire());
}

io::IoResult<void> Journal::release(std::string_view folder, base::Offset below) {
  {
    base::Lock lock(mutex_);
    check_invariants();
    ++release_count_;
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
  base::Lock lock(maintenance_mutex_);
  allowed_ = 0;
  return fail_directory_on_error(remove());
}

}  // namespace broker
