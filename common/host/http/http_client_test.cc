#include "common/host/http/http_client.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <functional>
#include <future>
#include <optional>
#include <thread>

#include "common/host/descriptor.h"
#include "common/host/disk/posix_disk.h"
#include "common/host/reactor/socket_address.h"
#include "common/host/system_clock.h"
#include "common/host/test_directory.h"
#include "common/io/http_redirect.h"

namespace host {
namespace {

using HttpFailure = io::HttpError::Kind;

// The server's end of a connection. It blocks, and the tests write HTTP to it by hand.
class ScriptedPeer {
 public:
  explicit ScriptedPeer(int socket) : socket_(socket) {}
  // Returns what has arrived up to and including `end`, or less if the client closes first.
  std::string read_until(std::string_view end = "\r\n\r\n") const {
    std::string text;
    for (char c = 0; !text.ends_with(end) && recv(socket_.get(), &c, 1, 0) == 1;) text += c;
    return text;
  }
  bool write(std::string_view bytes) const {
    return send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
  }
  void wait_for_close() const { read_until("the client never sends this"); }

 private:
  Descriptor socket_;
};

constexpr std::string_view kOkResponse = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

class HttpClientTest : public testing::Test {
 protected:
  HttpClientTest() : listener_(listening_socket({"127.0.0.1", 0}, 16).value()) {
    authority = "127.0.0.1:" + std::to_string(local_address(listener_.get()).port);
    request.url = "http://" + authority + "/";
  }
  ~HttpClientTest() override { stop(); }

  // Runs `script` for each connection, one after the other.
  void serve(std::function<void(const ScriptedPeer&)> script) {
    server_ = std::thread([this, script = std::move(script)] {
      for (pollfd polled{.fd = listener_.get(), .events = POLLIN}; !is_stopping_;) {
        if (poll(&polled, 1, 2) != 1) continue;
        ++connections;
        script(ScriptedPeer(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)));
      }
    });
  }
  // Closes the client's connection and waits for the script.
  void stop() {
    client.reset();
    is_stopping_ = true;
    if (server_.joinable()) server_.join();
  }
  // Makes one call, which gets these bytes and then the end of the connection.
  io::HttpResult call_with(const std::string& response) {
    is_stopping_ = false;
    client = make_http_client();
    serve([&](const ScriptedPeer& peer) {
      peer.read_until();
      peer.write(response);
    });
    io::HttpResult result = client->send(request);
    stop();
    return result;
  }
  static std::optional<HttpFailure> failure_of(const io::HttpResult& result) {
    return result ? std::nullopt : std::optional(result.error().kind);
  }
  void close_port() { listener_.reset(); }

  std::string authority;
  std::atomic<int> connections{0};
  io::HttpRequest request;
  std::unique_ptr<io::HttpClient> client = make_http_client({.keep_alive = std::chrono::hours(1)});

 private:
  Descriptor listener_;
  std::atomic<bool> is_stopping_{false};
  std::thread server_;
};

// Goal: a body of text and file slices arrives with one correct length, and a file that is too
// short is named as the cause. Method: compare the bytes.
TEST_F(HttpClientTest, SendsABodyInPieces) {
  const TestDirectory folder;
  const auto file = PosixDisk().open(folder.path() + "/f", io::OpenMode::kCreate).value();
  ASSERT_TRUE(file->write_at(base::as_bytes("0123456789"), 0));
  std::string received;
  serve([&](const ScriptedPeer& peer) {
    received = peer.read_until("end");
    peer.write(kOkResponse);
    peer.wait_for_close();
  });
  request.method = "PUT";
  request.body_pieces = {"start", io::FileSlice{file, 2, 3}, "end"};
  EXPECT_EQ(failure_of(client->send(request)), std::nullopt);
  request.body_pieces = {io::FileSlice{file, 8, 3}};
  EXPECT_EQ(failure_of(client->send(request)), HttpFailure::kUnreadableFile);
  stop();
  EXPECT_TRUE(received.ends_with("\r\n\r\nstart234end") && received.contains("Length: 11\r\n"));
  EXPECT_EQ(received.find("Content-Length"), received.rfind("Content-Length"));
}

// Goal: a refusal is returned although the server did not read the body. Method: close early.
TEST_F(HttpClientTest, ReturnsARefusalThatInterruptsTheBody) {
  const std::string megabyte(std::size_t{1} << 20U, 'x');
  request.method = "PUT";
  request.body_pieces.assign(64, megabyte);
  EXPECT_EQ(call_with("HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno").value().body, "no");
  EXPECT_EQ(failure_of(call_with(std::string(kOkResponse))), HttpFailure::kClosed);
}

// Goal: a request arrives as given, and an error status is a response. Method: compare the bytes.
TEST_F(HttpClientTest, SendsTheRequestAndReturnsAnyStatus) {
  std::string received;
  serve([&](const ScriptedPeer& peer) {
    received = peer.read_until("payload");
    peer.write("HTTP/1.1 409 Conflict\r\nretry-after: 3\r\nContent-Length: 4\r\n\r\nbusy");
  });
  request.method = "PUT";
  request.url += "a%2Fb?c=d+e";
  request.headers = {{"X-Test", "1"}};
  request.body = "payload";
  const auto response = client->send(request);
  stop();
  ASSERT_TRUE(response) << response.error().to_string();
  EXPECT_EQ(response->status, 409);
  EXPECT_EQ(response->header("Retry-After"), "3");
  EXPECT_EQ(response->body, "busy");
  EXPECT_TRUE(received.starts_with("PUT /a%2Fb?c=d+e HTTP/1.1\r\n")) << received;
  EXPECT_TRUE(received.contains("\r\nHost: " + authority + "\r\n")) << received;
  EXPECT_TRUE(received.contains("\r\nX-Test: 1\r\n")) << received;
}

// Goal: a signed URL survives a redirect. Method: its location has an escaped space and plus.
TEST_F(HttpClientTest, KeepsTheEscapesOfALocation) {
  std::string received;
  serve([&](const ScriptedPeer& peer) {
    received = peer.read_until();
    peer.write(connections == 1 ? "HTTP/1.1 302 Found\r\nLocation: /a%20b?s=c%2Bd\r\n\r\n"
                                : kOkResponse);
  });
  client = make_http_client({.escapes_urls = true});
  EXPECT_TRUE(io::get_with_redirects(*client, SystemClock(), request, 1));
  stop();
  EXPECT_TRUE(received.starts_with("GET /a%20b?s=c%2Bd HTTP/1.1\r\n")) << received;
}

// Goal: a connection is reused, its loss is marked, and the next call connects again. Method: the
// server answers two requests on each connection and closes it at the third.
TEST_F(HttpClientTest, ReusesAConnectionUntilItFails) {
  serve([](const ScriptedPeer& peer) {
    for (int i = 0; !peer.read_until().empty() && i < 2; ++i) peer.write(kOkResponse);
  });
  EXPECT_TRUE(client->send(request));
  EXPECT_TRUE(client->send(request));
  const auto lost = client->send(request);
  ASSERT_EQ(failure_of(lost), HttpFailure::kClosed);
  EXPECT_TRUE(lost.error().on_reused_connection);
  EXPECT_EQ(connections, 1);
  EXPECT_TRUE(client->send(request));
  EXPECT_EQ(connections, 2);
}

// Goal: a connection is not reused after "Connection: close" or surplus bytes, which would be taken
// for the next response. Method: the server sends these and leaves the connection open.
TEST_F(HttpClientTest, DropsAConnectionThatIsNotClean) {
  serve([this](const ScriptedPeer& peer) {
    peer.read_until();
    peer.write(connections == 1 ? "HTTP/1.1 204 No Content\r\nConnection: Close\r\n\r\n"
                                : std::string(kOkResponse) + std::string(kOkResponse));
    peer.wait_for_close();
  });
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(client->send(request));
  EXPECT_EQ(connections, 3);
}

// Goal: a broken response is an error of the right kind, never a short body. Method: a table.
TEST_F(HttpClientTest, ClassifiesBrokenResponses) {
  const std::string ok = "HTTP/1.1 200 OK\r\n";
  const std::string chunked = ok + "Transfer-Encoding: chunked\r\n\r\n";
  for (const std::string& cut :
       {std::string(), ok, ok + "Content-Length: 9\r\n\r\nshort", chunked + "2\r\na",
        chunked + "2\r\nab", chunked + "2\r\nab\r", chunked + "2\r\nab\r\n"}) {
    EXPECT_EQ(failure_of(call_with(cut)), HttpFailure::kClosed) << cut;
  }
  EXPECT_EQ(failure_of(call_with("SSH-2.0\r\n")), HttpFailure::kMalformedResponse);
  EXPECT_EQ(failure_of(call_with(chunked + "xyz\r\n")), HttpFailure::kMalformedResponse);
  EXPECT_EQ(call_with("HTTP/1.0 200 OK\r\n\r\nto the end").value().body, "to the end");
}

// Goal: every part of a response has a limit in bytes. Method: exceed each one.
TEST_F(HttpClientTest, LimitsEveryPartOfAResponse) {
  request.response_bytes_max = 2;
  EXPECT_TRUE(call_with(std::string(kOkResponse)));
  std::string headers;
  while (headers.size() < 300'000) headers += "A: " + std::string(4000, 'a') + "\r\n";
  const std::string ok = "HTTP/1.1 200 OK\r\n";
  for (const std::string& large :
       {ok + "\r\nabc", "HTTP/1.1 200 " + std::string(100'000, 'a') + "\r\n\r\n", ok + headers,
        ok + "Transfer-Encoding: chunked\r\n\r\n" + std::string(300'000, '0')}) {
    EXPECT_EQ(failure_of(call_with(large)), HttpFailure::kTooLarge) << large.substr(0, 40);
  }
}

// Goal: a stream has no size limit, and its head comes first. Method: record the callbacks.
TEST_F(HttpClientTest, StreamsResponses) {
  std::string seen;
  request.response_bytes_max = 1;
  request.on_head = [&](const io::HttpResponse& head) {
    seen += std::to_string(head.status) + ":";
    return true;
  };
  request.on_body = [&](std::string_view bytes) {
    seen += bytes;
    return bytes != "ok";
  };
  const std::string body(300'000, 'a');
  EXPECT_EQ(call_with("HTTP/1.1 200 OK\r\n\r\n" + body).value().body, "");
  EXPECT_TRUE(call_with("HTTP/1.1 204 No Content\r\n\r\n"));
  EXPECT_TRUE(seen == "200:" + body + "204:");
  EXPECT_EQ(failure_of(call_with(std::string(kOkResponse))), HttpFailure::kCancelled);
}

// Goal: the deadline ends a call although bytes keep arriving. Method: the server trickles a
// header, or a TLS record, until the client leaves. No other limit is reached within a minute.
TEST_F(HttpClientTest, DeadlineHoldsAgainstATrickle) {
  serve([](const ScriptedPeer& peer) {
    const bool is_http = peer.read_until("\x01").starts_with("GET");
    peer.write(is_http ? "HTTP/1.1 200 OK\r\nA: " : "\x16\x03\x03\x3f\x01");
    while (peer.write("a")) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  });
  request.headers = {{"Mark", "\x01"}};  // A TLS hello has this byte too.
  request.timeout = std::chrono::milliseconds(100);
  request.connect_timeout = request.idle_timeout = std::chrono::hours(1);
  client = make_http_client({.tls = {.verifies_server = false}});
  for (const char* scheme : {"http://", "https://"}) {
    request.url = scheme + authority;
    const auto result = client->send(request);
    ASSERT_FALSE(result);
    // On a busy machine, the deadline can pass while the client connects.
    EXPECT_TRUE(result.error().to_string().contains("timed out")) << result.error().to_string();
  }
}

// Goal: a call without a deadline still ends when the server is silent. Method: no response.
TEST_F(HttpClientTest, IdleTimeoutEndsASilentCall) {
  serve([](const ScriptedPeer& peer) { peer.wait_for_close(); });
  request.idle_timeout = std::chrono::milliseconds(10);
  EXPECT_EQ(failure_of(client->send(request)), HttpFailure::kTimeout);
}

// Goal: another thread can end a call, also in its TLS handshake, and later calls do not connect.
// Method: the server's thread cancels once the hello arrives.
TEST_F(HttpClientTest, CancelsFromAnotherThread) {
  client = make_http_client({.tls = {.verifies_server = false}});
  std::promise<void> cancelled;
  serve([&](const ScriptedPeer& peer) {
    peer.read_until("\x16");
    client->cancel();
    cancelled.set_value();
    peer.wait_for_close();
  });
  request.url = "https://" + authority;
  request.connect_timeout = std::chrono::hours(1);
  EXPECT_EQ(failure_of(client->send(request)), HttpFailure::kCancelled);
  cancelled.get_future().wait();
  EXPECT_EQ(failure_of(client->send(request)), HttpFailure::kCancelled);
  stop();
  EXPECT_EQ(connections, 1);
}

// Goal: a request that could inject lines is not sent. Method: nobody listens, so the same request
// fails with kConnect once it is valid.
TEST_F(HttpClientTest, RejectsInvalidRequestsBeforeConnecting) {
  close_port();
  for (const std::string& url :
       {request.url + "a b", request.url + "\r\nA:b", "ftp://" + authority})
    EXPECT_EQ(failure_of(client->send({.url = url})), HttpFailure::kInvalidUrl) << url;
  EXPECT_EQ(failure_of(client->send({.url = request.url, .headers = {{"A", "b\nC: d"}}})),
            HttpFailure::kInvalidHeader);
  EXPECT_EQ(failure_of(client->send(request)), HttpFailure::kConnect);
}

}  // namespace
}  // namespace host
