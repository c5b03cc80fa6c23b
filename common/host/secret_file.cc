#include "common/host/secret_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <system_error>

#include "common/host/descriptor.h"

namespace host {
namespace {

constexpr std::size_t kSmallFileBytesMax = 4 << 20;

std::unexpected<std::string> cannot(const char* what, const std::string& path, int code) {
  return std::unexpected(std::string("cannot ") + what + " " + path + ": " +
                         std::generic_category().message(code));
}

}  // namespace

std::expected<std::string, std::string> read_small_file(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return cannot("read", path, errno);
  std::string text;
  std::array<char, 8192> part{};
  while (const ssize_t count = ::read(file.get(), part.data(), part.size())) {
    if (count < 0) return cannot("read", path, errno);
    text.append(part.data(), static_cast<std::size_t>(count));
    if (text.size() > kSmallFileBytesMax) return cannot("read", path, EFBIG);
  }
  return text;
}

std::expected<std::string, std::string> read_secret(const std::string& path) {
  auto text = read_small_file(path);
  if (!text) return text;
  if (text->starts_with("\xEF\xBB\xBF")) text->erase(0, 3);
  while (text->ends_with('\n') || text->ends_with('\r')) text->pop_back();
  if (text->empty()) return std::unexpected(path + " is empty");
  return text;
}

std::expected<void, std::string> write_secret(const std::string& path, const std::string& text,
                                              bool is_public) {
  const std::string draft = path + ".new";
  ::unlink(draft.c_str());
  const Descriptor file(
      ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, is_public ? 0644 : 0600));
  if (!file.is_open()) return cannot("write", path, errno);
  errno = ENOSPC;  // A short write sets no errno, and means that the disk is full.
  if (::write(file.get(), text.data(), text.size()) != std::ssize(text) ||
      ::fdatasync(file.get()) != 0 || std::rename(draft.c_str(), path.c_str()) != 0) {
    return cannot("write", path, errno);
  }
  return {};
}

}  // namespace host
