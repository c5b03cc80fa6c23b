#include "common/host/http/http_stream.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "common/host/reactor/socket_address.h"

namespace host {
namespace {
// A reply that grows beyond this leaves in pieces.
constexpr std::size_t kReplyBytesCollected = 256 << 10;
// TlsStream holds only so much encrypted output.
constexpr std::size_t kEncryptedPieceBytes = 64 << 10;
}  // namespace

HttpStream::HttpStream(Descriptor socket, int stop, Limits limits, const TlsContext* tls)
    : socket_(std::move(socket)), stop_(stop), limits_(limits), offer_(tls) {}

// Unread input would make close() a reset, which may overtake the last reply.
HttpStream::~HttpStream() {
  if (tls_) tls_->shutdown();
  shutdown(socket_.get(), SHUT_WR);
  for (int i = 0; i < 64 && recv(socket_.get(), buffer_.data(), buffer_.size(), MSG_DONTWAIT) > 0;
       ++i) {
  }
}

// False when everything shall end.
bool HttpStream::wait(short events, Clock::time_point deadline, bool& ready) const {
  for (;;) {
    std::array<pollfd, 2> polled = {{{socket_.get(), events, 0}, {stop_, POLLIN, 0}}};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
    const int count = poll(polled.data(), polled.size(), static_cast<int>(std::max(0L, left)));
    if (count < 0 && errno == EINTR) continue;
    ready = count > 0 && polled[0].revents != 0;
    return polled[1].revents == 0;
  }
}

HttpStream::Next HttpStream::wait_for_request(std::chrono::milliseconds timeout) {
  if (start_ < end_ || (tls_ && tls_->has_input())) return Next::kRequest;
  bool ready = false;
  if (!wait(POLLIN, Clock::now() + timeout, ready)) return Next::kEnd;
  if (!ready) return Next::kTimeout;
  std::byte first{};
  if (recv(socket_.get(), &first, 1, MSG_PEEK | MSG_DONTWAIT) <= 0) return Next::kEnd;
  if (const TlsContext* context = std::exchange(offer_, nullptr); context && first == kTlsHello)
    tls_.emplace(socket_.get(), TlsOffer{.clients = context});
  return Next::kRequest;
}

void HttpStream::begin_request() {
  deadline_ = Clock::now() + limits_.request_timeout;
  request_bytes_ = 0;
  newlines_ = 0;
  in_head_ = true;
  head_too_large_ = false;
}

bool HttpStream::fill() {
  if (!reply_.empty() && !send_reply()) return false;  // "100 Continue"
  for (;;) {
    const TlsStream::Read got = receive();
    if (got.bytes > 0) {
      start_ = 0;
      end_ = got.bytes;
      return true;
    }
    bool ready = false;
    if (got.ended || Clock::now() > deadline_ || !wait(POLLIN, deadline_, ready) || !ready)
      return false;
  }
}

// What is there now, into buffer_.
TlsStream::Read HttpStream::receive() {
  if (!tls_) {
    const ssize_t count = recv(socket_.get(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
    if (count > 0) return {.bytes = static_cast<std::size_t>(count)};
    return {.ended = count == 0 || (errno != EAGAIN && errno != EINTR)};
  }
  if (!tls_->is_secured()) {
    const auto shaken = tls_->handshake();
    if (!shaken) handshake_error_ = shaken.error().what;
    if (!shaken || !flush_encrypted(deadline_)) return {.ended = true};
    if (!tls_->is_secured()) return {};
  }
  return tls_->read(std::as_writable_bytes(std::span(buffer_)));
}

void HttpStream::count_head(char byte) {
  if (byte == '\n') {
    in_head_ = ++newlines_ < 2;
  } else if (byte != '\r') {
    newlines_ = 0;
  }
}

ssize_t HttpStream::read(char* to, size_t size) {
  if (broken_) return -1;
  if (start_ == end_ && !fill()) {
    broken_ = true;
    return -1;
  }
  const std::size_t count = std::min(size, end_ - start_);
  request_bytes_ += count;
  for (std::size_t i = start_; in_head_ && i < start_ + count; ++i) count_head(buffer_[i]);
  head_too_large_ = in_head_ && request_bytes_ > limits_.header_bytes_max;
  broken_ = head_too_large_ || request_bytes_ > limits_.request_bytes_max;
  if (broken_) return -1;
  std::memcpy(to, buffer_.data() + start_, count);
  start_ += count;
  return static_cast<ssize_t>(count);
}

ssize_t HttpStream::write(const char* from, size_t size) {
  reply_.append(from, size);
  if (reply_.size() > kReplyBytesCollected && !send_reply()) return -1;
  return static_cast<ssize_t>(size);
}

bool HttpStream::send_reply() {
  const auto deadline = Clock::now() + limits_.request_timeout;
  if (!(tls_ ? send_encrypted(reply_, deadline) : send_plaintext(reply_, deadline))) return false;
  reply_.clear();
  return true;
}

bool HttpStream::send_plaintext(std::string_view bytes, Clock::time_point deadline) {
  while (!bytes.empty()) {
    const ssize_t count =
        send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(count));
      continue;
    }
    if (errno == EINTR) continue;
    bool ready = false;
    if (errno != EAGAIN || !wait(POLLOUT, deadline, ready) || !ready) return false;
  }
  return true;
}

bool HttpStream::send_encrypted(std::string_view bytes, Clock::time_point deadline) {
  for (std::size_t at = 0; at < bytes.size(); at += kEncryptedPieceBytes) {
    const std::string_view piece = bytes.substr(at, kEncryptedPieceBytes);
    if (!tls_->write(std::as_bytes(std::span(piece))) || !flush_encrypted(deadline)) return false;
  }
  return true;
}

bool HttpStream::flush_encrypted(Clock::time_point deadline) {
  for (;;) {
    const auto flushed = tls_->flush();
    if (!flushed || *flushed) return flushed.has_value();
    bool ready = false;
    if (!wait(POLLOUT, deadline, ready) || !ready) return false;
  }
}

void HttpStream::get_remote_ip_and_port(std::string& ip, int& port) const {
  const auto peer = peer_address(socket_.get());
  ip = peer.host;
  port = peer.port;
}

void HttpStream::get_local_ip_and_port(std::string& ip, int& port) const {
  const auto local = local_address(socket_.get());
  ip = local.host;
  port = local.port;
}

}  // namespace host
