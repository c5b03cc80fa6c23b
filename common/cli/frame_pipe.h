// Carries frames between `moldau` and the `moldau-gateway client` that it runs. A frame is a list
// of byte strings. Both programs come from one build, so numbers have the machine's byte order.
// gateway/shell/command/session.h describes the frames.
#pragma once

#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cli {

using Frame = std::vector<std::string>;

// It does not own the socket. Signals do not interrupt its calls.
class FramePipe {
 public:
  explicit FramePipe(int socket) : socket_(socket) {}

  // The frame is sent by the next flush(), or sooner. These return false if the peer is gone.
  bool put(const Frame& frame) {
    put_number(frame.size());
    for (const std::string& part : frame) {
      put_number(part.size());
      out_ += part;
    }
    return out_.size() < kChunkSize || flush();
  }

  bool flush() {
    for (std::string_view rest = out_; !rest.empty();) {
      const ssize_t count = ::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
      if (count < 0 && errno != EINTR) return false;
      if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
    }
    out_.clear();
    return true;
  }

  // Returns nothing if the peer is gone.
  std::optional<Frame> take() {
    Frame frame;
    const auto count = take_number();
    for (std::uint64_t i = 0; count && i < *count; ++i) {
      const auto size = take_number();
      if (!size || !fill(*size)) return std::nullopt;
      frame.emplace_back(in_, start_, *size);
      start_ += *size;
    }
    if (!count) return std::nullopt;
    return frame;
  }

 private:
  static constexpr std::size_t kChunkSize = 64 * 1024;

  void put_number(std::uint64_t number) {
    out_.append(reinterpret_cast<const char*>(&number), sizeof(number));
  }

  std::optional<std::uint64_t> take_number() {
    std::uint64_t number = 0;
    if (!fill(sizeof(number))) return std::nullopt;
    std::memcpy(&number, in_.data() + start_, sizeof(number));
    start_ += sizeof(number);
    return number;
  }

  // Memory grows only with the bytes that arrive, whatever size the peer has announced.
  bool fill(std::size_t size) {
    while (in_.size() - start_ < size) {
      in_.erase(0, start_);
      start_ = 0;
      char chunk[kChunkSize];
      const ssize_t count = ::recv(socket_, chunk, sizeof(chunk), 0);
      if (count == 0 || (count < 0 && errno != EINTR)) return false;
      if (count > 0) in_.append(chunk, static_cast<std::size_t>(count));
    }
    return true;
  }

  int socket_;
  std::string out_;
  std::string in_;
  std::size_t start_ = 0;  // The bytes of `in_` before it have been taken.
};

}  // namespace cli
