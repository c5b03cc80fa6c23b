#include "common/host/http/http_client.h"

#include <httplib.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <exception>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "common/base/check.h"
#include "common/base/return_if_error.h"
#include "common/base/text.h"
#include "common/host/http/http_connection.h"
#include "common/io/http_redirect.h"

namespace host {
namespace {

// cpp-httplib reads any number of header lines of any length, and its parser of the status line
// needs stack for each byte. A response beyond one of these limits fails with kTooLarge.
constexpr std::size_t kHeadLineBytesMax = std::size_t{8} << 10U;
// This limits the head, and then whatever lies between two pieces of the body.
constexpr std::size_t kFramingBytesMax = std::size_t{256} << 10U;

// One request and its response on a connection. It is the stream that cpp-httplib reads and writes,
// and it remembers the real cause of a failure, which that library's errors do not tell.
class HttpExchange final : public httplib::Stream {
 public:
  HttpExchange(HttpConnection& connection, const io::HttpRequest& request)
      : connection_(connection), request_(request) {}

  io::HttpResult run(const io::HttpEndpoint& server, const std::string& target,
                     const HttpClientOptions& options);
  // After a successful run(), tells whether another request may follow on the connection.
  bool is_reusable() const {
    return is_persistent_ && !has_ended_ && !send_error_ && unread_.empty();
  }

  bool is_readable() const override { return true; }
  bool is_writable() const override { return true; }
  ssize_t read(char* to, size_t size) override;
  ssize_t write(const char* from, size_t size) override {
    return check(connection_.write({from, size})) ? static_cast<ssize_t>(size) : -1;
  }
  using httplib::Stream::write;
  // Only a server asks for these.
  void get_remote_ip_and_port(std::string& /*ip*/, int& /*port*/) const override {}
  void get_local_ip_and_port(std::string& /*ip*/, int& /*port*/) const override {}
  socket_t socket() const override { return INVALID_SOCKET; }

 private:
  using Kind = io::HttpError::Kind;
  // This class makes the library's protocol code accessible. It never opens a socket.
  struct Protocol final : httplib::ClientImpl {
    using httplib::ClientImpl::ClientImpl;
    using httplib::ClientImpl::process_request;
  };

  httplib::Request translate_request(const io::HttpEndpoint& server, const std::string& target);
  void send_pieces();
  bool take_head(const httplib::Response& head);
  bool count_framing(std::string_view bytes);
  // These record the first error, and return whether there is none.
  bool fail(io::HttpError error) {
    if (!error_) error_ = std::move(error);
    return false;
  }
  template <class Value>
  bool check(const std::expected<Value, io::HttpError>& result) {
    return result ? !error_ : fail(result.error());
  }

  HttpConnection& connection_;
  const io::HttpRequest& request_;
  io::HttpResponse response_;
  std::optional<io::HttpError> error_;
  std::optional<io::HttpError> send_error_;  // the server closed while the pieces were sent
  std::array<char, std::size_t{64} << 10U> buffer_;
  std::string_view unread_;  // points into buffer_
  std::size_t line_bytes_ = 0;
  std::size_t framing_bytes_ = 0;
  bool has_sent_pieces_ = false;
  bool has_head_ = false;
  bool has_ended_ = false;  // the server has closed the connection
  bool is_persistent_ = false;
};

io::HttpResult HttpExchange::run(const io::HttpEndpoint& server, const std::string& target,
                                 const HttpClientOptions& options) {
  Protocol protocol(server.host, server.port);
  protocol.set_url_encode(options.escapes_urls);
  httplib::Request request = translate_request(server, target);
  httplib::Response response;
  auto ignored = httplib::Error::Success;
  const bool closes = options.keep_alive == base::Duration::zero();
  bool is_complete = false;
  try {
    is_complete = protocol.process_request(*this, request, response, closes, ignored);
  } catch (const std::exception& error) {
    fail({.kind = Kind::kMalformedResponse, .detail = error.what()});
  }
  // The library accepts a chunked body that is cut off right after a chunk's data.
  if (has_ended_ && response.has_header("Transfer-Encoding")) is_complete = false;
  if (!is_complete) fail({.kind = has_ended_ ? Kind::kClosed : Kind::kMalformedResponse});
  // The library does not report the head of a response that cannot have a body.
  if (!error_ && !has_head_) take_head(response);
  if (error_) return std::unexpected(*error_);
  if (send_error_ && response_.status < 300) return std::unexpected(*send_error_);
  is_persistent_ = !closes && response.version != "HTTP/1.0" &&
                   !base::equals_ignoring_case(response_.header("Connection"), "close");
  return std::move(response_);
}

httplib::Request HttpExchange::translate_request(const io::HttpEndpoint& server,
                                                 const std::string& target) {
  httplib::Request request;
  request.method = request_.method;
  request.path = target;
  request.body = request_.body;
  request.headers.insert(request_.headers.begin(), request_.headers.end());
  if (!request.has_header("Host")) request.set_header("Host", server.authority());
  if (!request_.body_pieces.empty()) {
    CHECK(request_.body.empty());
    // This empty provider keeps the library from adding a length of zero. See send_pieces().
    request.content_provider_ = [](std::size_t, std::size_t, httplib::DataSink&) { return true; };
    request.set_header("Content-Length", std::to_string(request_.body_size()));
  }
  request.response_handler = [this](const httplib::Response& head) { return take_head(head); };
  request.content_receiver = [this](const char* bytes, std::size_t size, std::uint64_t /*offset*/,
                                    std::uint64_t /*total*/) {
    if (size > 0) framing_bytes_ = 0;
    return size == 0 || check(io::deliver_body(request_, {bytes, size}, response_));
  };
  return request;
}

// The library could only copy the pieces, so they are sent when it begins to read the response.
void HttpExchange::send_pieces() {
  for (const io::HttpBodyPiece& piece : request_.body_pieces) {
    const auto sent =
        std::visit([this](const auto& each) { return connection_.write(each); }, piece);
    if (sent) continue;
    // A server that refuses a request may close without reading it, and its response says why.
    (sent.error().kind == Kind::kClosed ? send_error_ : error_) = sent.error();
    return;
  }
}

bool HttpExchange::take_head(const httplib::Response& head) {
  has_head_ = true;
  framing_bytes_ = 0;
  response_.status = head.status;
  response_.headers.assign(head.headers.begin(), head.headers.end());
  if (request_.on_head && !request_.on_head(response_)) return fail({.kind = Kind::kCancelled});
  return true;
}

ssize_t HttpExchange::read(char* to, size_t size) {
  if (!error_ && !std::exchange(has_sent_pieces_, true)) send_pieces();
  if (error_) return -1;
  if (unread_.empty()) {
    const auto received = connection_.read(buffer_);
    if (!check(received)) return -1;
    unread_ = {buffer_.data(), *received};
    has_ended_ = unread_.empty();
  }
  const std::string_view bytes = unread_.substr(0, size);
  if (!count_framing(bytes)) return -1;
  unread_.remove_prefix(bytes.size());
  return static_cast<ssize_t>(bytes.copy(to, size));
}

bool HttpExchange::count_framing(std::string_view bytes) {
  framing_bytes_ += bytes.size();
  if (!has_head_) {
    for (const char each : bytes) line_bytes_ = each == '\n' ? 0 : line_bytes_ + 1;
  }
  if (line_bytes_ <= kHeadLineBytesMax && framing_bytes_ <= kFramingBytesMax) return true;
  return fail({.kind = Kind::kTooLarge, .detail = "its headers are too long"});
}

std::expected<void, io::HttpError> open_tunnel(HttpConnection& connection,
                                               const io::HttpProxy& proxy,
                                               const io::HttpEndpoint& server) {
  RETURN_IF_ERROR(connection.connect(proxy.server.host, proxy.server.port));
  const std::string target = server.authority() + (server.port == 443 ? ":443" : "");
  io::HttpRequest request{.method = "CONNECT", .headers = {{"Host", target}}};
  if (!proxy.authorization.empty())
    request.headers.emplace_back("Proxy-Authorization", proxy.authorization);
  const io::HttpResult response =
      HttpExchange(connection, request).run(server, target, {.keep_alive = base::Duration::max()});
  RETURN_IF_ERROR(response);
  if (response->status / 100 == 2) return {};
  return std::unexpected(io::HttpError{
      .kind = io::HttpError::Kind::kConnect,
      .detail = "it answered with the HTTP status " + std::to_string(response->status)});
}

class RealHttpClient final : public io::HttpClient {
 public:
  explicit RealHttpClient(HttpClientOptions options) : options_(std::move(options)) {
    cancellation_.event = Descriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  }

  io::HttpResult send(const io::HttpRequest& request) override;
  void cancel() override {
    cancellation_.is_cancelled = true;
    eventfd_write(cancellation_.event.get(), 1);
  }

 private:
  using Clock = HttpConnection::Clock;
  using Kind = io::HttpError::Kind;
  std::optional<Kind> why_invalid(const io::HttpRequest& request, const io::HttpUrl& url) const;
  std::expected<void, io::HttpError> connect(HttpConnection& connection,
                                             const io::HttpEndpoint& server) const;

  const HttpClientOptions options_;
  // If no descriptor was left for its event, a cancelled call ends only when its wait does.
  HttpCancellation cancellation_;
  // The connection of the last call, if it can be used again.
  std::unique_ptr<HttpConnection> kept_;
  io::HttpEndpoint kept_server_;
  Clock::time_point kept_since_;
};

io::HttpResult RealHttpClient::send(const io::HttpRequest& request) {
  const Clock::time_point start = Clock::now();
  const auto deadline = request.timeout ? start + *request.timeout : Clock::time_point::max();
  const io::HttpUrl url = io::HttpUrl::split(request.url);
  if (const auto kind = why_invalid(request, url))
    return std::unexpected(io::HttpError{.kind = *kind});
  const io::HttpEndpoint server = url.server().value();

  std::unique_ptr<HttpConnection> connection = std::move(kept_);
  const bool is_reused = connection && kept_server_ == server &&
                         start - kept_since_ < options_.keep_alive && connection->is_quiet();
  if (!is_reused) {
    connection = std::make_unique<HttpConnection>(cancellation_);
    connection->set_timeouts(deadline, request.connect_timeout);
    if (auto connected = connect(*connection, server); !connected)
      return std::unexpected(std::move(connected.error()));
  }
  connection->set_timeouts(deadline, request.idle_timeout);
  HttpExchange exchange(*connection, request);
  io::HttpResult result = exchange.run(server, url.target, options_);
  if (!result) {
    result.error().on_reused_connection = is_reused;
  } else if (exchange.is_reusable()) {
    kept_ = std::move(connection);
    kept_server_ = server;
    kept_since_ = Clock::now();
  }
  return result;
}

std::optional<io::HttpError::Kind> RealHttpClient::why_invalid(const io::HttpRequest& request,
                                                               const io::HttpUrl& url) const {
  const auto breaks_request_line = [this](unsigned char c) {
    return c < ' ' || (c == ' ' && !options_.escapes_urls);
  };
  if (!url.server() || std::ranges::any_of(url.target, breaks_request_line))
    return Kind::kInvalidUrl;
  for (const auto& [name, value] : request.headers) {
    if ((name + value).find_first_of("\r\n") != std::string::npos) return Kind::kInvalidHeader;
  }
  return std::nullopt;
}

std::expected<void, io::HttpError> RealHttpClient::connect(HttpConnection& connection,
                                                           const io::HttpEndpoint& server) const {
  if (options_.proxy && server.has_tls) {
    const auto opened = open_tunnel(connection, *options_.proxy, server);
    if (opened) return connection.handshake(options_.tls, server.host);
    const io::HttpError& error = opened.error();
    return std::unexpected(io::HttpError{
        .kind = error.kind == Kind::kCancelled ? error.kind : Kind::kConnect,
        .detail = "the proxy " + options_.proxy->server.origin() + " opens no tunnel: " +
                  (error.kind == Kind::kConnect ? error.detail : error.to_string())});
  }
  auto connected = connection.connect(
      options_.connect_to.empty() ? server.host : options_.connect_to, server.port);
  if (!connected || !server.has_tls) return connected;
  return connection.handshake(options_.tls, server.host);
}

}  // namespace

std::unique_ptr<io::HttpClient> make_http_client(HttpClientOptions options) {
  return std::make_unique<RealHttpClient>(std::move(options));
}

}  // namespace host
