#include "broker/log/segments/local_start.h"

#include <cerrno>
#include <cstdint>

#include "broker/log/text_lines.h"

namespace broker {
namespace {

std::string local_start_path(const std::string& directory) {
  return directory + "/" + std::string(kLocalStartFile);
}

}  // namespace

io::IoResult<LocalStart> read_local_start(io::Disk& disk, const std::string& directory) {
  const std::string path = local_start_path(directory);
  const auto text = disk.read_file(path);
  if (!text && text.error().code == ENOENT) return LocalStart{};
  if (!text) return std::unexpected(text.error());
  TextLines lines(*text);
  const auto version = lines.next_number<int>();
  const auto start = lines.next_number<std::int64_t>();
  const auto local_start = lines.next_number<std::int64_t>();
  if (version != 0 || !start || !local_start || *start < 0 || *local_start < *start) {
    return io::io_failure(EBADMSG, path + " is malformed");
  }
  return LocalStart{.start = base::Offset(*start), .local_start = base::Offset(*local_start)};
}

io::IoResult<void> write_local_start(io::Disk& disk, const std::string& directory,
                                     const LocalStart& content) {
  const std::string path = local_start_path(directory);
  if (content != LocalStart{}) {
    return disk.replace_file(path, "0\n" + std::to_string(content.start.value()) + "\n" +
                                       std::to_string(content.local_start.value()) + "\n");
  }
  if (auto removed = disk.remove(path); !removed && removed.error().code != ENOENT) return removed;
  return disk.sync_directory(directory);
}

io::IoResult<void> LocalStartWrite::run(io::Disk& disk) {
  base::Lock lock(mutex_);
  if (is_cancelled_) return {};
  auto wrote = write_local_start(disk, directory_, content_);
  is_written_ = wrote.has_value();
  return wrote;
}

void LocalStartWrite::cancel() {
  base::Lock lock(mutex_);
  is_cancelled_ = true;
}

std::optional<base::Offset> LocalStartWrite::written() const {
  return is_written_ ? std::optional(content_.local_start) : std::nullopt;
}

}  // namespace broker
