#include "common/io/reserve_disk.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "common/base/random.h"

namespace io {
namespace {

// Each piece is allocated separately, because btrfs frees an extent only as a whole.
constexpr std::uint64_t kPieces = 32;

bool lacks_space(const IoResult<void>& result) {
  return !result && (result.error().code == ENOSPC || result.error().code == EDQUOT);
}

IoResult<void> allocate(File& file, std::uint64_t position, std::uint64_t length) {
  auto reserved = file.reserve(position, length);
  if (reserved) return file.truncate(position + length);
  if (lacks_space(reserved)) return reserved;
  // A file system that compresses would store zeros in no space at all.
  base::Random random(position);
  base::Bytes noise(length);
  for (std::byte& byte : noise) byte = static_cast<std::byte>(random.next());
  return file.write_at(base::BytesView(noise), position);
}

class ReserveFile final : public File {
 public:
  ReserveFile(std::shared_ptr<File> file, ReserveDisk& disk)
      : file_(std::move(file)), disk_(disk) {}

  IoResult<void> write_at(std::span<const base::BytesView> parts, std::uint64_t position) override {
    return disk_.with_reserve([&] { return file_->write_at(parts, position); });
  }
  IoResult<void> truncate(std::uint64_t size) override {
    return disk_.with_reserve([&] { return file_->truncate(size); });
  }
  // The write is complete, so what it did not need can be taken back.
  IoResult<void> sync_data() override {
    auto synced = file_->sync_data();
    if (synced) disk_.refill();
    return synced;
  }
  IoResult<std::size_t> read_at(base::MutableBytes out, std::uint64_t position) const override {
    return file_->read_at(out, position);
  }
  IoResult<std::size_t> read_cached_at(base::MutableBytes out,
                                       std::uint64_t position) const override {
    return file_->read_cached_at(out, position);
  }
  void prefetch(std::uint64_t position, std::uint64_t length) const override {
    file_->prefetch(position, length);
  }
  IoResult<void> reserve(std::uint64_t position, std::uint64_t length) override {
    return file_->reserve(position, length);
  }
  IoResult<std::uint64_t> size() const override { return file_->size(); }
  int native_handle() const override { return file_->native_handle(); }

 private:
  const std::shared_ptr<File> file_;
  ReserveDisk& disk_;
};

}  // namespace

ReserveDisk::ReserveDisk(Disk& disk, const std::string& directory, std::function<void()> on_full)
    : disk_(disk), path_(directory + "/.moldau-reserve"), on_full_(std::move(on_full)) {}

std::uint64_t ReserveDisk::piece_bytes() const {
  return std::max<std::uint64_t>(wanted_ / kPieces, 1);
}

void ReserveDisk::hold(std::uint64_t bytes) {
  if (bytes == 0) return;
  wanted_ = bytes;
  if (const auto file = disk_.open(path_, OpenMode::kReadWrite)) {
    held_ = (*file)->size().value_or(0);
    // A copy of the directory may have holes in place of the blocks.
    for (std::uint64_t at = 0; at + piece_bytes() <= std::min(held_.load(), bytes);
         at += piece_bytes()) {
      if (!(*file)->reserve(at, piece_bytes())) break;
    }
  }
  refill();
}

bool ReserveDisk::refill() {
  if (wanted_ == 0) return true;
  const base::Lock lock(mutex_);
  // Somebody who needs space may have removed or truncated the file.
  if (const auto held = disk_.open(path_, OpenMode::kRead); held && held_ >= wanted_) {
    if ((*held)->size().value_or(0) >= wanted_) return true;
  }
  const auto file = disk_.open(path_, OpenMode::kCreate);
  if (!file) return !lacks_space(std::unexpected(file.error()));
  const std::uint64_t piece = piece_bytes();
  std::uint64_t size = held_ = (*file)->size().value_or(0);
  IoResult<void> took;
  while (size < wanted_ + piece && (took = allocate(**file, size, piece))) size += piece;
  const bool grew = size > held_ + piece;
  if (grew) held_ = size - piece;
  (void)(*file)->truncate(held_);
  // After a loss of power another process might get the space first.
  if (grew && (*file)->sync_data()) (void)disk_.sync_directory(path_.substr(0, path_.rfind('/')));
  return !lacks_space(took);
}

bool ReserveDisk::release(std::uint64_t bytes) {
  const base::Lock lock(mutex_);
  if (held_ == 0) return false;
  held_ -= std::min(bytes, held_.load());
  if (held_ > 0) {
    const auto file = disk_.open(path_, OpenMode::kReadWrite);
    if (file && (*file)->truncate(held_)) return true;
  }
  // This frees an inode too, and btrfs removes a file when it has no space to truncate it.
  held_ = 0;
  return disk_.remove(path_).has_value();
}

IoResult<void> ReserveDisk::with_reserve(const std::function<IoResult<void>()>& work) {
  auto result = work();
  for (std::uint64_t pieces = 1; lacks_space(result) && wanted_ > 0 && pieces <= kPieces;
       pieces *= 2) {
    on_full_();
    if (!release(pieces * piece_bytes())) break;
    result = work();
  }
  return result;
}

IoResult<std::shared_ptr<File>> ReserveDisk::open(const std::string& path, OpenMode mode) {
  if (wanted_ == 0) return disk_.open(path, mode);
  std::shared_ptr<File> file;
  const auto opened = with_reserve([&]() -> IoResult<void> {
    auto inner = disk_.open(path, mode);
    if (!inner) return std::unexpected(inner.error());
    file = std::move(*inner);
    return {};
  });
  if (!opened) return std::unexpected(opened.error());
  return std::make_shared<ReserveFile>(std::move(file), *this);
}

}  // namespace io
