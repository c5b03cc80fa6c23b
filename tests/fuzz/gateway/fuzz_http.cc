// A request is read the same whether it arrives whole or in pieces, and its headers reach the code
// that checks hosts, origins and credentials.
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "gateway/access/credentials.h"
#include "gateway/access/origins.h"
#include "gateway/http/request_parser.h"
#include "gateway/json/json.h"

namespace fuzz {
namespace {

// Returns the request if it is complete and valid.
std::optional<http::Request> read_request(std::string_view input, std::size_t piece) {
  http::Request request;
  http::RequestParser parser(request, request.body);
  std::size_t used = 0;
  for (std::size_t end = piece; !parser.is_done(); end += piece) {
    const auto more = parser.feed(input.substr(used, end - used));
    if (!more) return std::nullopt;
    used += *more;
    CHECK(used <= input.size());
    if (end >= input.size() && !parser.is_done()) return std::nullopt;
  }
  return request;
}

}  // namespace

void fuzz_http(std::string_view input) {
  const auto whole = read_request(input, input.size());
  const auto pieced = read_request(input, 1 + input.size() / 50);
  CHECK(whole.has_value() == pieced.has_value());
  if (!whole || !pieced) return;
  CHECK(whole->headers == pieced->headers && whole->body == pieced->body);
  gateway::is_allowed_host(whole->header("host").value_or(""), {"*.example.com"});
  gateway::classify_origin(*whole, {"https://example.com"});
  static const gateway::SessionCipher cipher("secret");
  CHECK(!cipher.open(gateway::find_cookie(whole->header("cookie").value_or(""), "s").value_or(""),
                     0));
  if (const auto given =
          gateway::parse_authorization(whole->header("authorization").value_or(""))) {
    gateway::display_name(*given);
    CHECK(cipher.open(cipher.seal(*given, 1, "twelve bytes"), 0) == given);
  }
  if (const auto document = gateway::parse_json(whole->body))
    CHECK(gateway::parse_json(gateway::to_text(*document)) == document);
}

}  // namespace fuzz
