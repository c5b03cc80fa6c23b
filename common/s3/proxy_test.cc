#include "common/s3/proxy.h"

#include <gtest/gtest.h>

namespace s3 {
namespace {

// Goal: the usual forms of HTTPS_PROXY are understood, and no others. Method: examples.
TEST(Proxy, ParsesUrls) {
  EXPECT_EQ(parse_proxy("proxy.test:3128").value().server.origin(), "http://proxy.test:3128");
  EXPECT_EQ(parse_proxy("http://[::1]/").value().authorization, "");
  EXPECT_EQ(parse_proxy("http://a:%40@proxy.test").value().authorization, "Basic YTpA");
  for (const char* url :
       {"", "socks5://proxy.test", "https://u:p@proxy.test", "proxy.test:x", "u@"})
    EXPECT_FALSE(parse_proxy(url)) << url;
}

// Goal: NO_PROXY matches whole labels, ports and networks. Method: lists that match and that do
// not.
TEST(Proxy, IsBypassedForListedHosts) {
  const io::HttpEndpoint name{.has_tls = true, .host = "b.s3.test", .port = 443};
  for (const char* list : {"*", "x, S3.test", ".s3.test", "*.test", "b.s3.test:443"})
    EXPECT_TRUE(bypasses_proxy(list, name)) << list;
  for (const char* list : {"", ",.", "3.test", "s3.test:80", "0.0.0.0/0"})
    EXPECT_FALSE(bypasses_proxy(list, name)) << list;
  const io::HttpEndpoint address{.host = "127.1.2.3"};
  for (const char* list : {"127.1.2.3", "127.0.0.0/15", "0.0.0.0/0"})
    EXPECT_TRUE(bypasses_proxy(list, address)) << list;
  for (const char* list : {"2.3", "127.0.0.0/16", "127.1.2.3/33"})
    EXPECT_FALSE(bypasses_proxy(list, address)) << list;
}

}  // namespace
}  // namespace s3
