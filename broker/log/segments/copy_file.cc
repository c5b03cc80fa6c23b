#include "broker/log/segments/copy_file.h"

namespace broker {

io::IoResult<void> copy_file(io::Disk& disk, const std::string& from, const std::string& to) {
  constexpr std::size_t kCopyBytes = 1 << 20;
  auto source = disk.open(from, io::OpenMode::kRead);
  if (!source) return std::unexpected(source.error());
  auto target = disk.open(to, io::OpenMode::kCreateEmpty);
  if (!target) return std::unexpected(target.error());
  base::Bytes piece(kCopyBytes);
  for (std::uint64_t at = 0;;) {
    auto got = (*source)->read_at(piece, at);
    if (!got) return std::unexpected(got.error());
    if (*got == 0) return (*target)->sync_data();
    const base::BytesView read = base::BytesView(piece).first(*got);
    if (auto wrote = (*target)->write_at(read, at); !wrote) return wrote;
    at += *got;
  }
}

}  // namespace broker
