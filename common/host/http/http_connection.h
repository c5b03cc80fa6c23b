// One outgoing connection of the HTTP client, with or without TLS. Every wait ends at a timeout or
// when the call is cancelled. One thread uses it at a time, and after an error it is only closed.
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/host/descriptor.h"
#include "common/host/http/http_client.h"

struct addrinfo;

namespace host {

// The only state of an HTTP client that other threads touch.
struct HttpCancellation {
  std::atomic<bool> is_cancelled{false};
  Descriptor event;  // becomes readable after `is_cancelled` is set
};

class HttpConnection {
 public:
  using Clock = std::chrono::steady_clock;
  template <class Value>
  using Result = std::expected<Value, io::HttpError>;

  // `cancellation` outlives the connection.
  explicit HttpConnection(const HttpCancellation& cancellation) : cancellation_(cancellation) {}

  // The limits apply to all operations until they are set again.
  void set_timeouts(Clock::time_point deadline, base::Duration idle_timeout) {
    deadline_ = deadline;
    idle_timeout_ = idle_timeout;
  }

  // Tries each address of `host`, for the idle timeout.
  Result<void> connect(const std::string& host, std::uint16_t port);
  Result<void> handshake(const HttpTlsOptions& options, const std::string& host);
  Result<void> write(std::string_view bytes);
  Result<void> write(const io::FileSlice& slice);
  // Returns at least one byte, or zero once the server has closed the connection.
  Result<std::size_t> read(std::span<char> to);

  // Whether the server has neither closed the connection nor sent anything that is still unread.
  bool is_quiet() const;

 private:
  Result<void> connect_to(const addrinfo& address);
  Result<void> check_limits() const;
  Result<void> wait_for(short events) const;
  Result<void> send_all(std::string_view bytes);
  Result<void> send_file(const io::FileSlice& slice);
  Result<std::size_t> receive(std::span<char> to);
  Result<void> flush_tls();
  Result<std::size_t> fill_tls();

  const HttpCancellation& cancellation_;
  Clock::time_point deadline_;
  base::Duration idle_timeout_{};
  Descriptor socket_;
  std::shared_ptr<SSL> tls_;  // null on a plaintext connection
};

}  // namespace host
