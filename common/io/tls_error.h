// Why TLS failed, and how the handler of an outgoing connection learns of it.
#pragma once

#include <cstdint>
#include <string>

#include "common/io/net.h"

namespace io {

struct TlsError {
  enum class Kind : std::uint8_t {
    kClosed,     // The connection ended, or the socket failed.
    kAlert,      // The peer sent a fatal alert, for example because it wants a certificate.
    kUntrusted,  // The peer's certificate is expired, or no trusted CA has signed it.
    kWrongHost,  // The peer's certificate is not valid for the name that was dialled.
    kProtocol,   // The peer sent something other than TLS, or anything else went wrong.
  };
  Kind kind = Kind::kClosed;
  std::string what;  // The reason, for people. It is empty if the peer only closed the connection.
};

// A handler that needs more than the text which on_closed receives.
class TlsClientHandler : public ConnectionHandler {
 public:
  // Is called just before on_closed, if TLS failed or the handshake did not finish.
  virtual void on_tls_failed(const TlsError& error) = 0;
};

}  // namespace io
