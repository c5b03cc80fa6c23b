// The I/O interface for HTTP requests. The real client is host::make_http_client(), and the
// simulator's is sim::SimHttpClient. Like a Disk, a client blocks, so a reactor calls it through
// Executor::blocking. docs/decisions/0030-http-client.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/time.h"
#include "common/io/net.h"

namespace io {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

// The text is not owned, and must outlive the call.
using HttpBodyPiece = std::variant<std::string_view, FileSlice>;

struct HttpResponse {
  int status = 0;
  HttpHeaders headers;
  std::string body;  // stays empty if the request has `on_body`

  // Returns the first header of that name, in any case, or an empty string.
  std::string header(std::string_view name) const;
};

struct HttpRequest {
  std::string method = "GET";
  std::string url;  // begins with http:// or https://
  HttpHeaders headers;
  std::string body;
  // A large body can be given as pieces instead. They are not copied into memory, and without TLS
  // files are sent with sendfile, for which the process must ignore SIGPIPE.
  std::vector<HttpBodyPiece> body_pieces;

  // The deadline of the whole call. It also holds against a server that sends a byte at a time.
  std::optional<base::Duration> timeout;
  // The longest wait for a connection, and for each step of its TLS handshake.
  base::Duration connect_timeout = std::chrono::seconds(5);
  // The longest wait in which nothing can be sent or received.
  base::Duration idle_timeout = std::chrono::seconds(20);
  // The limit of HttpResponse::body, after decompression. It does not apply to `on_body`.
  std::size_t response_bytes_max = std::size_t{1} << 20U;

  // These optional callbacks stream the response. They run inside send(), and cancel the call by
  // returning false. `on_head` runs once, before the body.
  std::function<bool(const HttpResponse& head)> on_head;
  std::function<bool(std::string_view bytes)> on_body;

  std::uint64_t body_size() const;
};

// The reason why there is no complete response. An HTTP status is never an error.
struct HttpError {
  enum class Kind : std::uint8_t {
    kInvalidUrl,
    kInvalidHeader,
    kInvalidCa,
    kInvalidClientCertificate,
    kConnect,
    kHandshake,
    kUntrustedServer,
    kTimeout,
    kClosed,
    kMalformedResponse,
    kTooLarge,
    kRedirect,
    kCancelled,
    kUnreadableFile,
  };
  Kind kind = Kind::kClosed;
  std::string detail;  // may be empty, and never has a header's value or a URL's path
  // The connection had served an earlier request, so the server may have closed it in between.
  // The caller knows whether the request is safe to repeat.
  bool on_reused_connection = false;

  // Describes the kind.
  std::string_view summary() const;
  // Describes the kind and adds the detail.
  std::string to_string() const;
};

using HttpResult = std::expected<HttpResponse, HttpError>;

// A client makes one call at a time, so parallel calls need a client each.
class HttpClient {
 public:
  virtual ~HttpClient() = default;

  // Makes one attempt, and follows no redirect (see http_redirect.h).
  virtual HttpResult send(const HttpRequest& request) = 0;
  // Makes the running call and all later ones fail with kCancelled. Any thread may call it, and it
  // does not block.
  virtual void cancel() = 0;
};

// Implementations pass each piece of a body here. It goes to `request.on_body`, or else to
// `response.body`. An error ends the call.
std::expected<void, HttpError> deliver_body(const HttpRequest& request, std::string_view bytes,
                                            HttpResponse& response);

}  // namespace io
