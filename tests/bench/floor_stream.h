// A blocking connection of the floor program on the loopback interface, with or without TLS. Any
// error other than the end of the connection aborts the program.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <string>

#include "common/base/bytes.h"

namespace bench {

// Loads tls.key and tls.crt from the directory. The context does not verify its peers.
SSL_CTX* make_floor_context(const std::string& directory);

int listen_on_loopback(std::uint16_t port);

class FloorStream {
 public:
  // An accepted connection uses TLS if there is a context and the peer begins a handshake.
  FloorStream(int socket, SSL_CTX* context);
  // Connects to a follower with TLS.
  FloorStream(SSL_CTX* context, std::uint16_t port);
  ~FloorStream();
  FloorStream(const FloorStream&) = delete;
  FloorStream& operator=(const FloorStream&) = delete;

  bool is_from_leader() const;
  // Waits for some bytes, and adds those that have arrived with them. Returns 0 at the end.
  std::size_t receive(base::MutableBytes to);
  void send(base::BytesView bytes);

 private:
  void begin_tls(SSL_CTX* context);

  int socket_;
  SSL* ssl_ = nullptr;
};

}  // namespace bench
