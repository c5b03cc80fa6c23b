#include "tests/bench/floor_stream.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string_view>

#include "common/base/check.h"

namespace bench {
namespace {

constexpr const char* kFollowerName = "follower";
// Each system call moves many TLS records.
constexpr long kBufferBytes = 256 << 10;
constexpr char kTlsHello = 0x16;

sockaddr_in loopback(std::uint16_t port) {
  return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
}

int open_socket() {
  const int opened = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  setsockopt(opened, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt(opened, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return opened;
}

}  // namespace

SSL_CTX* make_floor_context(const std::string& directory) {
  SSL_CTX* context = SSL_CTX_new(TLS_method());
  CHECK(SSL_CTX_use_certificate_chain_file(context, (directory + "/tls.crt").c_str()) == 1);
  CHECK(SSL_CTX_use_PrivateKey_file(context, (directory + "/tls.key").c_str(), SSL_FILETYPE_PEM) ==
        1);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_default_read_buffer_len(context, kBufferBytes);
  SSL_CTX_set_num_tickets(context, 0);
  return context;
}

int listen_on_loopback(std::uint16_t port) {
  const int listener = open_socket();
  const sockaddr_in address = loopback(port);
  CHECK(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  CHECK(listen(listener, 16) == 0);
  return listener;
}

FloorStream::FloorStream(int socket, SSL_CTX* context) : socket_(socket) {
  char first = 0;
  if (context == nullptr || recv(socket, &first, 1, MSG_PEEK) != 1 || first != kTlsHello) return;
  begin_tls(context);
  SSL_accept(ssl_);  // After a failure, receive() reports the end.
}

FloorStream::FloorStream(SSL_CTX* context, std::uint16_t port) : socket_(open_socket()) {
  const sockaddr_in address = loopback(port);
  CHECK(connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  begin_tls(context);
  SSL_set_tlsext_host_name(ssl_, kFollowerName);
  CHECK(SSL_connect(ssl_) == 1);
}

FloorStream::~FloorStream() {
  SSL_free(ssl_);
  close(socket_);
}

void FloorStream::begin_tls(SSL_CTX* context) {
  ssl_ = SSL_new(context);
  BIO* output = BIO_new(BIO_f_buffer());
  BIO_set_write_buffer_size(output, kBufferBytes);
  SSL_set_bio(ssl_, BIO_new_socket(socket_, BIO_NOCLOSE),
              BIO_push(output, BIO_new_socket(socket_, BIO_NOCLOSE)));
}

bool FloorStream::is_from_leader() const {
  const char* name =
      ssl_ != nullptr ? SSL_get_servername(ssl_, TLSEXT_NAMETYPE_host_name) : nullptr;
  return name != nullptr && std::string_view(name) == kFollowerName;
}

std::size_t FloorStream::receive(base::MutableBytes to) {
  if (ssl_ == nullptr) {
    const ssize_t count = recv(socket_, to.data(), to.size(), 0);
    return count > 0 ? static_cast<std::size_t>(count) : 0;
  }
  std::size_t total = 0;
  std::size_t count = 0;
  while (SSL_read_ex(ssl_, to.data() + total, to.size() - total, &count) == 1) {
    total += count;
    char next = 0;
    if (total == to.size()) break;
    if (SSL_has_pending(ssl_) == 0 && recv(socket_, &next, 1, MSG_PEEK | MSG_DONTWAIT) != 1) break;
  }
  return total;
}

void FloorStream::send(base::BytesView bytes) {
  if (ssl_ == nullptr) {
    ::send(socket_, bytes.data(), bytes.size(), 0);
    return;
  }
  std::size_t count = 0;
  if (SSL_write_ex(ssl_, bytes.data(), bytes.size(), &count) == 1) BIO_flush(SSL_get_wbio(ssl_));
}

}  // namespace bench
