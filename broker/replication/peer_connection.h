// A client's connection to another broker's inter-broker listener, for one purpose: requests go out
// one after the other, answers come back in order and are matched by correlation id. Connects when
// it is first needed, and again after a break; after failures in a row only once a backoff has
// passed. Each connection begins by asking which versions the peer serves (peer_versions.h): it may
// run another release than the last time. Lives on one executor.
//
//   idle --call--> connecting --> open --break, timeout, abort()--> idle
//                      └──failure──> resting (backoff) ──> connecting, if a call waits
//
// If a large response is still arriving at its deadline, the network may only be slow. Later large
// responses then get twice the time, if they begin to arrive within the normal timeout.
//
// A response's frame is handed over as it lies in the receive buffer: records in it are views that
// live until the callback returns, and may be changed in place.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/diag.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/client/connection.h"
#include "common/io/executor.h"
#include "common/io/net.h"
#include "common/wire/frame.h"

namespace broker {

class PeerConnection {
 public:
  // A broker of another cluster, for a cluster link.
  struct Foreign {
    client::ConnectionOptions connection;  // It replaces `client_id` and `frame_bytes_max`.
    client::Versions versions;             // Every call uses the newest one that the peer serves.
  };
  struct Options {
    std::string client_id;             // as the peer's operators see it
    std::int32_t frame_bytes_max = 0;  // of a response; a longer one ends the connection
    base::Duration request_timeout{};  // from the call to the whole response
    base::Duration backoff_first = std::chrono::milliseconds(5);
    base::Duration backoff_most = std::chrono::seconds(1);
    std::function<std::int16_t()> level;  // of the cluster, now; unset: the first
    std::optional<Foreign> foreign;
  };
  // `executor`, `net` and `diag` outlive it.
  PeerConnection(io::Executor& executor, io::Net& net, base::Diag& diag, base::Random random,
                 Options options);
  // Calls under way are not answered any more.
  ~PeerConnection();
  PeerConnection(const PeerConnection&) = delete;
  PeerConnection& operator=(const PeerConnection&) = delete;

  // Sets where the peer is. Another address than before ends the connection and the backoff, and
  // the calls on that connection fail in a later turn.
  void set_address(const io::Address& address);
  const io::Address& address() const;

  // The response, which lives for the callback only, or null with what went wrong (the connection
  // is then gone). Called exactly once, never from within call().
  template <class Response>
  using Done = std::move_only_function<void(Response*, const io::IoError&)>;
  template <class Response, class Request>
  void call(Request request, Done<Response> done) {
    send(
        Request::kApiKey,
        [request = std::move(request)](wire::Writer& out, std::int16_t version) {
          request.encode(out, version);
        },
        [done = std::move(done)](wire::Reader* in, std::int16_t version,
                                 const io::IoError& error) mutable {
          Response response;
          if (in != nullptr && (!response.decode(*in, version) || in->remaining() != 0))
            return false;
          done(in != nullptr ? &response : nullptr, error);
          return true;
        });
  }

  // Ends the connection and the calls under way, which are not answered. The next call connects
  // anew, at once.
  void abort();
  // The peer is known to have come back: the next attempt need not wait.
  void forget_failures();
  bool is_open() const;
  // Connections that failed or broke in a row, none of which brought an answer.
  std::uint32_t failures() const;

 private:
  class Link;
  using Encode = std::move_only_function<void(wire::Writer&, std::int16_t version)>;
  // Gets the body of the response, or null and the error. False: it is malformed, and nobody was
  // told.
  using Answer =
      std::move_only_function<bool(wire::Reader*, std::int16_t version, const io::IoError&)>;
  void send(std::int16_t key, Encode encode, Answer answer);

  std::shared_ptr<Link> link_;
};

}  // namespace broker
