#include "gateway/http/request_parser.h"

#include <boost/beast/http/basic_parser.hpp>
#include <limits>

#include "common/base/text.h"
#include "gateway/http/limits.h"

namespace http {
namespace {

namespace beast = boost::beast;

std::string_view view_of(beast::string_view text) { return {text.data(), text.size()}; }

std::unexpected<Rejection> reject(int status, std::string message) {
  return std::unexpected(Rejection{.status = status, .message = std::move(message)});
}

}  // namespace

class RequestParser::Events final : public beast::http::basic_parser<true> {
 public:
  Events(Request& request, std::string& body) : request_(request), body_(body) {
    header_limit(kHeadBytesMax);
    body_limit(std::numeric_limits<std::uint64_t>::max());  // The connection bounds the body.
  }

  Framing framing;
  std::optional<Rejection> rejection;

 private:
  using Code = beast::error_code;
  using Text = beast::string_view;

  void refuse(int status, std::string message) {
    if (!rejection) rejection = {.status = status, .message = std::move(message)};
  }

  void on_request_impl(beast::http::verb /*verb*/, Text method, Text target, int version,
                       Code& /*code*/) override {
    request_.method = view_of(method);
    framing.is_http_11 = version >= 11;
    if (!::http::parse_target(view_of(target), request_))
      refuse(400, "The request's target is not a path, or it has a % without two hex digits.");
  }
  void on_field_impl(beast::http::field /*field*/, Text name, Text value, Code& /*code*/) override {
    if (has_head_) return;  // A trailer must not pass for a header.
    if (request_.headers.size() == kHeadersMax)
      return refuse(431, "The request has more than " + std::to_string(kHeadersMax) + " headers.");
    std::string lower = base::to_lower(std::string(view_of(name)));
    const bool must_be_unique = lower == "host" || lower == "authorization" || lower == "origin" ||
                                lower == "transfer-encoding";
    if (must_be_unique && request_.header(lower))
      refuse(400, "The header " + lower + " occurs twice.");
    request_.headers.emplace_back(std::move(lower), view_of(value));
  }
  void on_header_impl(Code& /*code*/) override {
    has_head_ = true;
    framing.keeps_alive = keep_alive();
    if (const auto length = content_length()) framing.content_length = *length;
    const auto differs = [&](std::string_view name, std::string_view usual) {
      return !base::equals_ignoring_case(request_.header(name).value_or(usual), usual);
    };
    framing.expects_continue =
        framing.is_http_11 && request_.header("expect") && !differs("expect", "100-continue");
    // A proxy that understands another coding would see the body end elsewhere.
    if (differs("transfer-encoding", "chunked"))
      refuse(400, "The only supported Transfer-Encoding is chunked.");
    if (differs("content-encoding", "identity"))
      refuse(415, "Compressed request bodies are not supported. Remove Content-Encoding.");
    if (framing.is_http_11 && !request_.header("host"))
      refuse(400, "The request has no Host header.");
  }
  std::size_t on_body_impl(Text part, Code& /*code*/) override {
    body_.append(view_of(part));
    return part.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*left*/, Text part, Code& code) override {
    return on_body_impl(part, code);
  }
  void on_response_impl(int /*status*/, Text /*reason*/, int /*version*/, Code& /*code*/) override {
  }
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*size*/, Code& /*code*/) override {}
  void on_chunk_header_impl(std::uint64_t /*size*/, Text /*extensions*/, Code& /*code*/) override {}
  void on_finish_impl(Code& /*code*/) override {}

  Request& request_;
  std::string& body_;
  bool has_head_ = false;
};

RequestParser::RequestParser(Request& request, std::string& body)
    : events_(std::make_unique<Events>(request, body)) {}
RequestParser::~RequestParser() = default;

bool RequestParser::has_head() const { return events_->is_header_done(); }
bool RequestParser::is_done() const { return events_->is_done(); }
const Framing& RequestParser::framing() const { return events_->framing; }

std::expected<std::size_t, Rejection> RequestParser::feed(std::string_view bytes) {
  std::size_t used = 0;
  if (!has_head()) {
    // Some clients send a line end after a body.
    used = std::min(bytes.find_first_not_of("\r\n"), bytes.size());
    const std::string_view head = bytes.substr(used, kHeadBytesMax);
    if (head.empty()) return used;
    if (head[0] < 'A' || head[0] > 'Z')
      return reject(400, "This is not an HTTP request. The gateway's port serves HTTP/1.1.");
    // The library gets only a whole head, so the result cannot depend on where pieces end.
    const std::string_view fresh = head.substr(searched_);
    if (!fresh.contains("\r\n\r\n") && !fresh.contains("\n\n")) {
      searched_ = head.size() - std::min<std::size_t>(head.size(), 3);
      if (head.size() < kHeadBytesMax) return used;
      return reject(431, "The request line and the headers exceed " +
                             std::to_string(kHeadBytesMax) + " bytes.");
    }
  }
  while (used < bytes.size() && !is_done()) {
    beast::error_code code;
    used += events_->put(boost::asio::buffer(bytes.data() + used, bytes.size() - used), code);
    if (events_->rejection) return std::unexpected(*events_->rejection);
    if (code == beast::http::error::need_more && has_head()) {
      if (bytes.size() - used <= kHeadBytesMax) break;
      return reject(400, "A chunk header or the trailer of the request is too long.");
    }
    if (code) return reject(400, "The HTTP request is malformed: " + code.message() + ".");
  }
  return used;
}

}  // namespace http
