// TLS over a socket that does not block. OpenSSL never sees the socket: many records travel in one
// system call, through buffers that the thread owns. An idle stream of a client has none. One
// thread.
#pragma once

#include <openssl/types.h>

#include <expected>
#include <string>

#include "common/base/bytes.h"
#include "common/io/net.h"
#include "common/io/tls_error.h"

namespace host {

class TlsContext;

// The first byte of a TLS hello. No frame of Kafka's begins so, nor does HTTP.
inline constexpr std::byte kTlsHello{0x16};

// Whom a port serves by TLS. One of them may be null.
struct TlsOffer {
  const TlsContext* clients = nullptr;
  const TlsContext* nodes = nullptr;
};

// The socket and the contexts outlive it. After an error it is only good for closing.
class TlsStream {
 public:
  TlsStream(int socket, TlsOffer offer);
  TlsStream(int socket, const TlsContext& context, const std::string& server);
  ~TlsStream();
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Continues the handshake as far as the received bytes allow. The caller then calls flush().
  std::expected<void, io::TlsError> handshake();
  bool is_secured() const { return is_secured_; }
  io::PeerIdentity peer() const;
  // After a failed handshake: the subject of the peer's certificate, cut to 1 KiB. Empty when it
  // presented none.
  const std::string& refused_subject() const { return refused_subject_; }

  struct Read {
    std::size_t bytes = 0;
    bool ended = false;  // behind those bytes
    std::string error;
    io::TlsError::Kind error_kind = io::TlsError::Kind::kClosed;
  };
  // What is there now.
  Read read(base::MutableBytes to);
  // There is more to read than the socket shows.
  bool has_input() const;

  // Takes all of it, for flush().
  std::expected<void, std::string> write(base::BytesView bytes);
  // False when the socket has not taken all.
  std::expected<bool, std::string> flush();
  // There is ciphertext that the socket has not taken.
  bool has_output() const { return !output_.empty(); }
  void shutdown();

  static int on_hello(SSL* ssl, int* alert, void* unused);

 private:
  TlsStream(int socket, const TlsContext& context);
  static int on_verified(int is_good, X509_STORE_CTX* check);
  static int give_input(BIO* bio, char* to, int size);
  static int take_output(BIO* bio, const char* from, int size);
  bool receive(std::size_t bytes, Read& outcome);
  void keep_input();
  io::TlsError failure();

  SSL* ssl_;
  const TlsContext* context_;
  const TlsContext* nodes_ = nullptr;
  std::string_view input_;  // encrypted; between calls it is in kept_
  std::string kept_;
  std::string output_;
  std::string refused_subject_;
  int socket_;
  bool is_secured_ = false;
  bool has_failed_ = false;
};

}  // namespace host
