#include <gtest/gtest.h>
#include <httplib.h>

#include <csignal>
#include <thread>

#include "common/host/http/http_client.h"
#include "common/host/secret_file.h"
#include "common/host/system_clock.h"
#include "common/host/test_directory.h"
#include "common/host/tls/ca.h"

namespace host {
namespace {

KeyStore issue_for_today(CertificateRequest request, const KeyStore* ca) {
  request.from = SystemClock().wall_ms() - 3'600'000;
  request.until = request.from + 86'400'000;
  return issue(request, ca);
}

std::string certificates_of(const KeyStore& store) {
  return to_pem({.certificates = store.certificates});
}

// An HTTPS server that echoes requests, and names the client's certificate in a header.
class HttpsClientTest : public testing::Test {
 protected:
  HttpsClientTest() : server_(own_.certificates.front().get(), own_.key.get()) {
    std::signal(SIGPIPE, SIG_IGN);
    SSL_CTX_set_verify(server_.ssl_context(), SSL_VERIFY_PEER,
                       [](int /*is_trusted*/, X509_STORE_CTX* /*check*/) { return 1; });
    server_.new_task_queue = [] { return new httplib::ThreadPool(1); };
    server_.set_tcp_nodelay(true);
    server_.Post("/", [](const httplib::Request& in, httplib::Response& out) {
      const X509* client = SSL_get0_peer_certificate(in.ssl);
      if (client != nullptr) out.set_header("Client", subject_of(*client));
      out.set_content(in.body, "application/octet-stream");
    });
    port_ = server_.bind_to_any_port("127.0.0.1");
    thread_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
  }
  ~HttpsClientTest() override {
    server_.stop();
    thread_.join();
  }

  std::string url_of(const std::string& name) const {
    return "https://" + name + ":" + std::to_string(port_);
  }
  io::HttpResult post(const HttpTlsOptions& tls, const std::string& name = "127.0.0.1",
                      const std::string& body = "a") const {
    return make_http_client({.tls = tls, .connect_to = "127.0.0.1"})
        ->send({.method = "POST", .url = url_of(name), .body = body});
  }

  const KeyStore root = issue_for_today({.common_name = "root", .is_ca = true}, nullptr);
  const KeyStore intermediate = issue_for_today({.common_name = "middle", .is_ca = true}, &root);
  const std::string trusted = certificates_of(intermediate);

 private:
  const KeyStore own_ = issue_for_today(
      {.common_name = "common.test", .names = {"127.0.0.1", "*.wild.test", "*.0.0.2"}},
      &intermediate);
  httplib::SSLServer server_;
  int port_ = 0;
  std::thread thread_;
};

// Goal: bodies of many TLS records survive, and the client presents its certificate. Method: echo.
TEST_F(HttpsClientTest, ExchangesLargeBodiesWithAClientCertificate) {
  const KeyStore user = issue_for_today({.common_name = "user", .is_client = true}, &root);
  std::string body;
  while (body.size() < 500'000) body += std::to_string(body.size());
  const auto response = post({.ca_pem = trusted,
                              .certificate_pem = certificates_of(user),
                              .key_pem = to_pem({.key = user.key})},
                             "127.0.0.1", body);
  ASSERT_TRUE(response) << response.error().to_string();
  EXPECT_TRUE(response->body == body);
  EXPECT_EQ(response->header("Client"), "CN=user");
}

// Goal: the server's CA and name are both verified, unless that is disabled. Method: a table.
TEST_F(HttpsClientTest, VerifiesTheServer) {
  constexpr auto kUntrusted = io::HttpError::Kind::kUntrustedServer;
  for (const char* name : {"127.0.0.1", "a.wild.test", "a.wild.test.", "common.test"})
    EXPECT_TRUE(post({.ca_pem = trusted}, name)) << name;
  for (const char* name : {"127.0.0.2", "a.b.wild.test", "wild.test", ".test"})
    EXPECT_EQ(post({.ca_pem = trusted}, name).error().kind, kUntrusted) << name;
  const KeyStore other = issue_for_today({.common_name = "middle", .is_ca = true}, nullptr);
  EXPECT_EQ(post({.ca_pem = certificates_of(other)}).error().kind, kUntrusted);
  EXPECT_EQ(post({}).error().kind, kUntrusted);
  EXPECT_TRUE(post({.verifies_server = false}, "wild.test"));
}

// Goal: a CA file may be replaced while its client lives. Method: write another CA to it.
TEST_F(HttpsClientTest, ReadsTheCaFileForEachConnection) {
  const TestDirectory directory;
  const std::string path = directory.path() + "/ca.crt";
  const auto client = make_http_client({.tls = {.ca_file = path}});
  const io::HttpRequest request{.method = "POST", .url = url_of("127.0.0.1"), .body = "a"};
  ASSERT_TRUE(write_secret(path, trusted));
  EXPECT_TRUE(client->send(request));
  ASSERT_TRUE(write_secret(
      path, certificates_of(issue_for_today({.common_name = "other", .is_ca = true}, nullptr))));
  EXPECT_FALSE(client->send(request));
}

// Goal: unusable settings are named, and never fall back to other CAs. Method: a table.
TEST_F(HttpsClientTest, ReportsUnusableSettings) {
  using Kind = io::HttpError::Kind;
  EXPECT_EQ(post({.ca_pem = "nonsense"}).error().kind, Kind::kInvalidCa);
  EXPECT_EQ(post({.ca_file = "testdata/missing.crt"}).error().kind, Kind::kInvalidCa);
  EXPECT_EQ(post({.certificate_pem = trusted, .key_pem = to_pem({.key = root.key})}).error().kind,
            Kind::kInvalidClientCertificate);
}

}  // namespace
}  // namespace host
