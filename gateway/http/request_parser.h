// Reads one HTTP/1.x request from bytes that arrive in pieces. It wraps the parser of Boost.Beast
// (docs/decisions/0031-gateway.md), and does no I/O.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"

namespace http {

// What the head of a request says about its body and its connection.
struct Framing {
  bool is_http_11 = true;
  bool keeps_alive = false;
  bool expects_continue = false;
  std::optional<std::uint64_t> content_length;
};

class RequestParser {
 public:
  // The parser fills `request`, except for its body, which it appends to `body`. Both outlive it.
  RequestParser(Request& request, std::string& body);
  ~RequestParser();

  // Returns how many bytes it has used. The caller passes the others again, with more behind them.
  // It stops at the end of the request. After a rejection it must not be called again.
  std::expected<std::size_t, Rejection> feed(std::string_view bytes);

  bool has_head() const;
  bool is_done() const;
  const Framing& framing() const;

 private:
  class Events;
  std::unique_ptr<Events> events_;
  std::size_t searched_ = 0;  // The head does not end within so many bytes.
};

}  // namespace http
