// Feeds requests to the parser whole and byte by byte, which must give the same result.
#include "gateway/http/request_parser.h"

#include <gtest/gtest.h>

#include "common/base/text.h"
#include "gateway/http/limits.h"

namespace http {
namespace {

// Returns the status of a rejection, or the request as "METHOD segments query body".
std::string parse_in_pieces(std::string_view text, std::size_t piece) {
  Request request;
  std::string body;
  RequestParser parser(request, body);
  std::size_t used = 0;
  for (std::size_t end = piece; !parser.is_done(); end += piece) {
    const auto more = parser.feed(text.substr(used, end - used));
    if (!more) return std::to_string(more.error().status);
    used += *more;
    if (end >= text.size() && !parser.is_done()) return "incomplete";
  }
  std::string summary = request.method + " " + base::join(request.segments, "|") + " ";
  for (const auto& [name, value] : request.query) summary += name + "=" + value + ";";
  return summary + " " + body + (request.header("late") ? " with a trailer" : "");
}

TEST(RequestParser, ReadsRequestsAndRefusesAmbiguousOnes) {
  const std::string post = "POST / HTTP/1.1\r\nHost: h\r\n";
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n";
  const std::pair<std::string, std::string> cases[] = {
      {"\r\nGET //a%2Fb/c+d/?x=1+%32&&y HTTP/1.0\r\n\r\n", "GET a/b|c+d x=1 2;y=; "},
      {post + "Content-Length: 2\r\n\r\nabGET", "POST   ab"},
      {chunked + "\r\n1;e\r\na\r\n2\r\nbc\r\n0\r\nLate: 1\r\n\r\n", "POST   abc"},
      {post + "Content-Length: 3\r\n\r\nab", "incomplete"},
      {"GET /%2 HTTP/1.0\r\n\r\n", "400"},
      {"GET /?a=%-1 HTTP/1.0\r\n\r\n", "400"},
      {"GET http://h/ HTTP/1.0\r\n\r\n", "400"},
      {"GET / HTTP/1.1\r\n\r\n", "400"},
      {"GET / HTTP/1.0\n\n", "400"},
      {"\x16\x03\x01", "400"},
      {post + "Host: other\r\n\r\n", "400"},
      {post + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", "400"},
      {post + "Content-Length: -1\r\n\r\n", "400"},
      {chunked + "Content-Length: 1\r\n\r\n0\r\n\r\n", "400"},
      {post + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "400"},
      {post + "Transfer-Encoding: gzip\r\n\r\n", "400"},
      {chunked + "\r\nx\r\n", "400"},
      {post + "Content-Encoding: gzip\r\n\r\n", "415"},
  };
  for (const auto& [text, expected] : cases) {
    EXPECT_EQ(parse_in_pieces(text, text.size()), expected) << text;
    EXPECT_EQ(parse_in_pieces(text, 1), expected) << text;
  }
}

TEST(RequestParser, BoundsWhatItWaitsFor) {
  const std::string endless(2 * kHeadBytesMax, 'A');
  EXPECT_EQ(parse_in_pieces("GET /" + endless, 1000), "431");
  std::string many = "GET / HTTP/1.0\r\n";
  for (std::size_t count = 0; count <= kHeadersMax; ++count) many += "a: b\r\n";
  EXPECT_EQ(parse_in_pieces(many + "\r\n", 1000), "431");
  const std::string chunked = "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1;";
  EXPECT_EQ(parse_in_pieces(chunked + endless, 1000), "400");
}

TEST(HttpMessage, EncodedTextIsDecodedAgain) {
  std::string every_byte;
  for (int byte = 0; byte < 256; ++byte) every_byte += static_cast<char>(byte);
  Request request{.headers = {{"content-type", "Application/JSON ; charset=utf-8"}}};
  const std::string encoded = percent_encode(every_byte);
  ASSERT_TRUE(parse_target("/" + encoded + "?v=" + encoded + "&on=True", request));
  EXPECT_EQ(request.segments, std::vector{every_byte});
  EXPECT_EQ(request.parameter("v"), every_byte);
  EXPECT_TRUE(request.flag("on"));
  EXPECT_EQ(request.media_type(), "application/json");
}

}  // namespace
}  // namespace http
