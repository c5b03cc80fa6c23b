#include "common/host/http/http_connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <system_error>
#include <tuple>
#include <utility>

#include "common/base/check.h"
#include "common/host/http/http_client_tls.h"
#include "common/host/tls/certificate.h"

namespace host {
namespace {

using HttpErrorKind = io::HttpError::Kind;

// OpenSSL's buffers hold about this much in each direction.
constexpr std::size_t kTlsPieceBytes = std::size_t{64} << 10U;
constexpr std::uint64_t kFilePieceBytes = std::uint64_t{128} << 10U;

std::unexpected<io::HttpError> http_failure(HttpErrorKind kind, std::string detail = "") {
  return std::unexpected(io::HttpError{.kind = kind, .detail = std::move(detail)});
}

std::unexpected<io::HttpError> socket_failure(HttpErrorKind kind, int code) {
  return http_failure(kind, std::generic_category().message(code));
}

}  // namespace

HttpConnection::Result<void> HttpConnection::connect(const std::string& host, std::uint16_t port) {
  Result<void> result = check_limits();
  if (!result) return result;
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (const int code = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found))
    return http_failure(HttpErrorKind::kConnect, gai_strerror(code));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> addresses(found, freeaddrinfo);
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    result = connect_to(*each);
    if (result || !check_limits()) break;
  }
  // The caller can rely on kConnect to mean that nothing was sent.
  if (!result && result.error().kind == HttpErrorKind::kTimeout)
    return socket_failure(HttpErrorKind::kConnect, ETIMEDOUT);
  return result;
}

HttpConnection::Result<void> HttpConnection::connect_to(const addrinfo& address) {
  socket_ = Descriptor(socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket_.is_open()) return socket_failure(HttpErrorKind::kConnect, errno);
  const int on = 1;
  setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(socket_.get(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  if (::connect(socket_.get(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS)
    return socket_failure(HttpErrorKind::kConnect, errno);
  if (auto ready = wait_for(POLLOUT); !ready) return ready;
  int code = 0;
  socklen_t size = sizeof code;
  getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &code, &size);
  if (code != 0) return socket_failure(HttpErrorKind::kConnect, code);
  return {};
}

HttpConnection::Result<void> HttpConnection::handshake(const HttpTlsOptions& options,
                                                       const std::string& host) {
  // A trailing dot only tells the resolver that the name is complete. Certificates do not have it.
  const std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  auto session = new_http_tls_session(options, name);
  if (!session) return std::unexpected(session.error());
  tls_ = *std::move(session);
  for (;;) {
    ERR_clear_error();
    const int step = SSL_do_handshake(tls_.get());
    if (step == 1) break;
    if (SSL_get_error(tls_.get(), step) != SSL_ERROR_WANT_READ) {
      io::HttpError error = http_handshake_error(*tls_);
      std::ignore = flush_tls();  // The alert tells the server why.
      return std::unexpected(std::move(error));
    }
    const auto size = fill_tls();
    if (!size && size.error().kind != HttpErrorKind::kClosed) return std::unexpected(size.error());
    if (size.value_or(0) == 0)
      return http_failure(HttpErrorKind::kHandshake, "the server closed the connection");
  }
  if (!options.verifies_server) return {};
  return check_http_server_name(*tls_, name);
}

HttpConnection::Result<void> HttpConnection::write(std::string_view bytes) {
  if (!tls_) return send_all(bytes);
  for (std::size_t size = 0; !bytes.empty(); bytes.remove_prefix(size)) {
    ERR_clear_error();
    if (SSL_write_ex(tls_.get(), bytes.data(), std::min(bytes.size(), kTlsPieceBytes), &size) != 1)
      return http_failure(HttpErrorKind::kClosed, openssl_error());
    if (auto sent = flush_tls(); !sent) return sent;
  }
  return {};
}

HttpConnection::Result<void> HttpConnection::write(const io::FileSlice& slice) {
  if (!tls_ && slice.file->native_handle() >= 0) return send_file(slice);
  base::Bytes buffer(std::min(slice.length, kFilePieceBytes));
  for (std::uint64_t at = 0; at < slice.length; at += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(buffer.size(), slice.length - at));
    const auto size = slice.file->read_at(buffer, slice.position + at);
    if (!size) return http_failure(HttpErrorKind::kUnreadableFile, size.error().what);
    if (*size < buffer.size())
      return http_failure(HttpErrorKind::kUnreadableFile, "it is too short");
    if (auto sent = write(base::as_text(buffer)); !sent) return sent;
  }
  return {};
}

HttpConnection::Result<std::size_t> HttpConnection::read(std::span<char> to) {
  if (!tls_) return receive(to);
  for (;;) {
    std::size_t size = 0;
    ERR_clear_error();
    if (SSL_read_ex(tls_.get(), to.data(), to.size(), &size) == 1) return size;
    const int cause = SSL_get_error(tls_.get(), 0);
    if (cause == SSL_ERROR_ZERO_RETURN) return 0;
    if (cause != SSL_ERROR_WANT_READ) return http_failure(HttpErrorKind::kClosed, openssl_error());
    if (auto filled = fill_tls(); filled.value_or(0) == 0) return filled;
  }
}

bool HttpConnection::is_quiet() const {
  if (tls_ && (SSL_has_pending(tls_.get()) == 1 || BIO_ctrl_pending(SSL_get_rbio(tls_.get())) > 0))
    return false;
  pollfd polled{.fd = socket_.get(), .events = POLLIN};
  return poll(&polled, 1, 0) == 0;
}

HttpConnection::Result<void> HttpConnection::check_limits() const {
  if (cancellation_.is_cancelled) return http_failure(HttpErrorKind::kCancelled);
  if (Clock::now() >= deadline_) return http_failure(HttpErrorKind::kTimeout);
  return {};
}

HttpConnection::Result<void> HttpConnection::wait_for(short events) const {
  const Clock::time_point start = Clock::now();
  const base::Duration timeout = std::min<base::Duration>(idle_timeout_, deadline_ - start);
  for (;;) {
    std::array<pollfd, 2> polled = {{{.fd = socket_.get(), .events = events},
                                     {.fd = cancellation_.event.get(), .events = POLLIN}}};
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(timeout - (Clock::now() - start));
    const int count = poll(polled.data(), polled.size(),
                           static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, INT_MAX)));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return socket_failure(HttpErrorKind::kClosed, errno);
    if (count == 0) return http_failure(HttpErrorKind::kTimeout);
    return check_limits();
  }
}

HttpConnection::Result<void> HttpConnection::send_all(std::string_view bytes) {
  while (!bytes.empty()) {
    if (auto allowed = check_limits(); !allowed) return allowed;
    const ssize_t size = send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (size >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(size));
      continue;
    }
    if (errno != EAGAIN && errno != EINTR) return socket_failure(HttpErrorKind::kClosed, errno);
    if (auto ready = wait_for(POLLOUT); !ready) return ready;
  }
  return {};
}

HttpConnection::Result<void> HttpConnection::send_file(const io::FileSlice& slice) {
  auto position = static_cast<off_t>(slice.position);
  for (std::uint64_t left = slice.length; left > 0;) {
    if (auto allowed = check_limits(); !allowed) return allowed;
    const ssize_t size = sendfile(socket_.get(), slice.file->native_handle(), &position, left);
    if (size == 0) return http_failure(HttpErrorKind::kUnreadableFile, "it is too short");
    if (size > 0) {
      left -= static_cast<std::uint64_t>(size);
      continue;
    }
    if (errno == EIO) return socket_failure(HttpErrorKind::kUnreadableFile, errno);
    if (errno != EAGAIN && errno != EINTR) return socket_failure(HttpErrorKind::kClosed, errno);
    if (auto ready = wait_for(POLLOUT); !ready) return ready;
  }
  return {};
}

HttpConnection::Result<std::size_t> HttpConnection::receive(std::span<char> to) {
  for (;;) {
    // A server that always has more to send never makes the client wait.
    if (auto allowed = check_limits(); !allowed) return std::unexpected(allowed.error());
    const ssize_t size = recv(socket_.get(), to.data(), to.size(), 0);
    if (size >= 0) return static_cast<std::size_t>(size);
    if (errno != EAGAIN && errno != EINTR) return socket_failure(HttpErrorKind::kClosed, errno);
    if (auto ready = wait_for(POLLIN); !ready) return std::unexpected(ready.error());
  }
}

// Sends what OpenSSL has written.
HttpConnection::Result<void> HttpConnection::flush_tls() {
  BIO* output = SSL_get_wbio(tls_.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(output, &bytes);
  if (size <= 0) return {};
  auto sent = send_all({bytes, static_cast<std::size_t>(size)});
  std::ignore = BIO_reset(output);
  return sent;
}

// Sends what OpenSSL has written, and gives it more input. Returns zero at the end of the input.
HttpConnection::Result<std::size_t> HttpConnection::fill_tls() {
  if (auto sent = flush_tls(); !sent) return std::unexpected(sent.error());
  std::array<char, kTlsPieceBytes> buffer;
  auto size = receive(buffer);
  if (size.value_or(0) > 0) {
    const int written = BIO_write(SSL_get_rbio(tls_.get()), buffer.data(), static_cast<int>(*size));
    CHECK(written > 0);
  }
  return size;
}

}  // namespace host
