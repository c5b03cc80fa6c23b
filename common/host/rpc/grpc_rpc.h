// io::Rpc between processes: gRPC's generic callback API, so that payloads pass as the bytes they
// are. Method "Service/Method" is "/moldau.Service/Method" on the wire; a call is unary, a
// subscription one request and a stream of messages. Why: docs/decisions/0009-grpc.md.
//
// Handlers, replies and stream callbacks come on the executor that the endpoint was given; gRPC's
// threads only post to it. What breaks is known at once when the peer's process ends, and within
// keepalive_every + keepalive_timeout when the peer is cut off or frozen.
//
// Errors: ECONNREFUSED the call certainly never left this process; ECONNRESET the connection
// broke under it; ETIMEDOUT; ENOSYS nobody serves the method; EMSGSIZE over message_bytes_max;
// EAGAIN too many open calls; EOVERFLOW a subscriber that did not keep up. What a handler answered
// as IoError arrives with its code and text.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/node_identity.h"
#include "common/io/error.h"
#include "common/io/executor.h"
#include "common/io/net.h"
#include "common/io/rpc.h"

namespace host {

class TlsContext;

struct GrpcLimits {
  std::size_t message_bytes_max = 64 << 20;
  std::size_t calls_open_max = 4096;        // per client
  std::size_t stream_bytes_max = 64 << 20;  // sent and not yet on the wire, per subscriber
  std::size_t stream_messages_max = 16'384;
  base::Duration keepalive_every = std::chrono::seconds(10);
  base::Duration keepalive_timeout = std::chrono::seconds(5);
  base::Duration reconnect_min = std::chrono::milliseconds(50);
  base::Duration reconnect_max = std::chrono::seconds(1);
  // Nodes that are short of CPU time need seconds for their handshakes. If they gave up earlier,
  // they would spend all their time on new ones.
  base::Duration tls_connect_timeout = std::chrono::seconds(5);
};

class GrpcServer {
 public:
  // Handlers run on `executor`, which outlives this object.
  explicit GrpcServer(io::Executor& executor, GrpcLimits limits = {});
  ~GrpcServer();  // stop()
  GrpcServer(const GrpcServer&) = delete;
  GrpcServer& operator=(const GrpcServer&) = delete;

  // Register before listen(), or on the executor. A method that is not served answers ENOSYS. A
  // sink that its service drops ends the stream with ECONNRESET, behind what was sent.
  io::RpcServer& server();
  // Takes calls from now on. Port 0 picks one; the bound address is returned. Any thread.
  io::IoResult<io::Address> listen(const io::Address& address);
  // Instead of listen(): serves the connected sockets that it is given, and closes them.
  // With `nodes`, which outlives this, also by mutual TLS, to nodes of its cluster.
  void start_without_port(const TlsContext* nodes = nullptr);
  void adopt(int socket, bool is_tls = false);
  struct Call {
    const std::optional<base::NodeIdentity>& caller;  // nothing on a plain connection
    const std::string& host;
    const std::string& method;
    const std::string& request;
  };
  using OnReply = std::function<void(const std::string& reply)>;
  // Asked on the executor before every handler. The error says why not, and is answered as EACCES.
  // The value, unless it is empty, is shown the handler's reply.
  using Guard = std::function<std::expected<OnReply, std::string>(const Call& call)>;
  void guard(Guard guard);
  // Told on the executor why a peer's TLS handshake failed; gRPC does not say which peer. Before
  // start_without_port(), and for one server of a process.
  void on_failed_handshake(std::function<void(const std::string& why)> tell);
  // Breaks every call and stream and waits until gRPC has let go of them. Any thread; no handler is
  // begun afterwards. Replies and sinks that a service still holds do nothing.
  void stop();

  class Hub;

 private:
  std::shared_ptr<Hub> hub_;
};

// A client of the server at `address` (a name is resolved again at every connection). It connects
// when first used and reconnects by itself; while there is no connection calls fail at once. Use
// and destroy it, and the streams it made, on `executor`, which outlives them. Calls that are open
// when it is destroyed are not answered. With `node`, which outlives it, it speaks mutual TLS, and
// only to a controller of that cluster.
std::unique_ptr<io::RpcClient> grpc_client(io::Executor& executor, const io::Address& address,
                                           GrpcLimits limits = {},
                                           const TlsContext* node = nullptr);

}  // namespace host
