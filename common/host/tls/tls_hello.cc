#include "common/host/tls/tls_hello.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>

#include "common/auth/owned.h"
#include "common/base/check.h"

namespace host {
namespace {

constexpr std::size_t kHelloBytesMax = 16 << 10;

// Stops the handshake as soon as OpenSSL has parsed the hello.
int note_alpn(SSL* ssl, int*, void*) {
  const unsigned char* protocols = nullptr;
  std::size_t size = 0;
  const int found = SSL_client_hello_get0_ext(
      ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &protocols, &size);
  *static_cast<Hello::Kind*>(SSL_get_app_data(ssl)) =
      found == 1 ? Hello::Kind::kWithAlpn : Hello::Kind::kWithoutAlpn;
  return SSL_CLIENT_HELLO_RETRY;
}

}  // namespace

Hello peek_hello(int socket) {
  static SSL_CTX* const kContext = [] {
    SSL_CTX* context = SSL_CTX_new(TLS_server_method());
    CHECK(context != nullptr);
    SSL_CTX_set_client_hello_cb(context, note_alpn, nullptr);
    return context;
  }();
  std::array<char, kHelloBytesMax> bytes;
  const ssize_t count = recv(socket, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
  if (count <= 0) return {.kind = Hello::Kind::kInvalid, .size = 0};
  Hello hello{.kind = Hello::Kind::kInvalid, .size = static_cast<std::size_t>(count)};
  const auto ssl = auth::owned(SSL_new(kContext), SSL_free);
  BIO* input = BIO_new_mem_buf(bytes.data(), static_cast<int>(count));
  CHECK(ssl != nullptr && input != nullptr);
  BIO_set_mem_eof_return(input, -1);  // The end of the buffer is not the end of the input.
  SSL_set_bio(ssl.get(), input, BIO_new(BIO_s_null()));
  SSL_set_app_data(ssl.get(), &hello.kind);
  ERR_clear_error();
  const int result = SSL_accept(ssl.get());
  if (SSL_get_error(ssl.get(), result) == SSL_ERROR_WANT_READ && hello.size < bytes.size())
    hello.kind = Hello::Kind::kIncomplete;
  ERR_clear_error();
  return hello;
}

}  // namespace host
