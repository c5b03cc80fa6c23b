// Inspects the TLS hello in a socket without consuming it. gRPC always offers an application
// protocol (ALPN) and Kafka's clients never do, so one port can serve both. Any thread may call it.
#pragma once

#include <cstddef>
#include <cstdint>

namespace host {

struct Hello {
  enum class Kind : std::uint8_t {
    kIncomplete,
    kWithAlpn,
    kWithoutAlpn,
    kInvalid,  // includes a hello of more than 16 KiB
  };
  Kind kind;
  std::size_t size;  // counts the bytes that have arrived
};

Hello peek_hello(int socket);

}  // namespace host
