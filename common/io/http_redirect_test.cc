#include "common/io/http_redirect.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_http.h"

namespace io {
namespace {

std::string followed(std::string_view from, std::string_view location) {
  const auto to = follow_redirect(HttpUrl::split(from), location);
  return to ? to->origin + " " + to->target : "refused";
}

// Goal: every form of a location leads to its URL. Method: a table.
TEST(HttpRedirect, ResolvesAbsoluteAndRelativeLocations) {
  constexpr std::string_view kFrom = "https://a.example:8443/one/two?q=x/y";
  EXPECT_EQ(followed(kFrom, "HTTPS://B.example"), "https://b.example /");
  EXPECT_EQ(followed(kFrom, "https://[::1]:1?k=/../v#part"), "https://[::1]:1 /?k=/../v");
  EXPECT_EQ(followed(kFrom, "//b.example/keys"), "https://b.example /keys");
  EXPECT_EQ(followed(kFrom, "/keys?u=http://c"), "https://a.example:8443 /keys?u=http://c");
  EXPECT_EQ(followed(kFrom, "keys"), "https://a.example:8443 /one/keys");
  EXPECT_EQ(followed(kFrom, "../../keys/."), "https://a.example:8443 /keys/");
  EXPECT_EQ(followed(kFrom, "?r"), "https://a.example:8443 /one/two?r");
  EXPECT_EQ(followed("http://a.example", "https://a.example/"), "https://a.example /");
}

// Goal: a redirect cannot drop TLS, name a file or add a header. Method: a table.
TEST(HttpRedirect, RefusesWhatIsLessSecure) {
  for (const char* location : {"http://a.example/", "HTTP://a.example/", "file:///keys", "x:", "",
                               "https:keys", "https://", "https://u@b.example/", "/a\r\nB: c"}) {
    EXPECT_EQ(followed("https://a.example/", location), "refused") << location;
  }
}

// Goal: only a scheme, a host and a port make a server. Method: a table.
TEST(HttpUrl, ParsesTheServer) {
  const auto origin = [](std::string_view url) {
    const auto server = HttpUrl::split(url).server();
    return server ? server->origin() : "invalid";
  };
  EXPECT_EQ(origin("HTTPS://A.example:443/x"), "https://a.example");
  EXPECT_EQ(origin("http://a.example:443?x"), "http://a.example:443");
  EXPECT_EQ(origin("http://[fd00::a]"), "http://[fd00::a]");
  EXPECT_EQ(origin("http://[::1]:65535"), "http://[::1]:65535");
  for (const char* url : {"", "a", "http://", "http://:1", "http://a:", "http://a:65536",
                          "http://a:1x", "http://::1", "http://[]", "http://u@a", "file:///a"}) {
    EXPECT_EQ(origin(url), "invalid") << url;
  }
}

// Two servers, a and b, redirect to the URL in the query. Each call takes a second.
class GetWithRedirects : public testing::Test, public Clock {
 protected:
  GetWithRedirects() {
    for (const char* origin : {"https://a", "https://b"}) {
      client.serve(origin, [this](const HttpRequest& seen) {
        constexpr std::chrono::seconds kDelay{1};
        now_ += kDelay;
        calls += HttpUrl::split(seen.url).origin.substr(8) + (seen.headers.empty() ? " " : "+ ");
        const std::size_t query = seen.url.find('?');
        HttpResponse response{.status = 200, .body = "done"};
        if (query != std::string::npos)
          response = {.status = 302, .headers = {{"location", seen.url.substr(query + 1)}}};
        return sim::SimHttpClient::Reply{.response = response, .delay = kDelay};
      });
    }
  }
  HttpResult get(const std::string& url, int redirects_max = 5) {
    request.url = url;
    return get_with_redirects(client, *this, request, redirects_max);
  }
  base::Instant now() const override { return now_; }
  base::WallMs wall_ms() const override { return 0; }

  sim::SimHttpClient client{base::Random(1)};
  HttpRequest request{.headers = {{"authorization", "secret"}}};
  std::string calls;  // has each server that was called, with a plus if it got the credentials

 private:
  base::Instant now_;
};

// Goal: credentials go to the first origin only. Method: redirects to another origin and back.
TEST_F(GetWithRedirects, KeepsCredentialsFromOtherOrigins) {
  EXPECT_EQ(get("https://a?https://b/?/?https://a/").value().body, "done");
  EXPECT_EQ(calls, "a+ b b a+ ");
}

// Goal: the number of redirects is limited. Method: exactly the limit, and one more.
TEST_F(GetWithRedirects, LimitsTheirNumber) {
  EXPECT_TRUE(get("https://a?/?/", 2));
  EXPECT_EQ(get("https://a?/?/?/", 2).error().detail, "the server redirects more than 2 times");
  EXPECT_EQ(get("https://a?http://a/").error().kind, HttpError::Kind::kRedirect);
}

// Goal: one timeout covers all calls. Method: it suffices for two calls, but not for three.
TEST_F(GetWithRedirects, ShareOneDeadline) {
  request.timeout = std::chrono::milliseconds(2500);
  EXPECT_TRUE(get("https://a?/"));
  EXPECT_EQ(get("https://a?/?/").error().kind, HttpError::Kind::kTimeout);
}

// Goal: an error can name the server that failed. Method: a redirect to an origin that is down.
TEST_F(GetWithRedirects, LeavesTheLastUrl) {
  EXPECT_EQ(get("https://a?https://c/x").error().kind, HttpError::Kind::kConnect);
  EXPECT_EQ(request.url, "https://c/x");
}

}  // namespace
}  // namespace io
