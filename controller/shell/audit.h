// A secured controller's guard: it authorizes calls by node certificate, and logs and counts failed
// authentications, denials and changes. On the controller's reactor.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "common/base/diag.h"
#include "common/base/histogram.h"
#include "common/config/security_config.h"
#include "common/host/metrics/metrics.h"
#include "common/host/rpc/grpc_rpc.h"
#include "controller/controller.h"

namespace controller::shell {

class Audit {
 public:
  Audit(base::Diag& diag, const Controller& controller, config::NodeTls node_tls)
      : diag_(diag), controller_(controller), node_tls_(node_tls) {}
  // Call this before the server starts.
  void guard(host::GrpcServer& server, host::Metrics& metrics);

  // `host` and `subject` are empty where they are not known.
  void failed_authentication(const std::string& why, const std::string& host = "",
                             const std::string& subject = "");
  // Reports a connection of one of Kafka's tools if `error`, which closed it, is a failed TLS
  // handshake.
  void failed_handshake(const std::string& error, const std::string& host);

 private:
  std::expected<host::GrpcServer::OnReply, std::string> authorize(
      const host::GrpcServer::Call& call);
  void denied(const std::string& principal, const std::string& host, const std::string& api,
              const std::string& why);
  void write(base::Diag::Level level, std::string_view message, base::Diag::Details details);

  base::Diag& diag_;
  const Controller& controller_;
  const config::NodeTls node_tls_;
  base::Counter plain_calls_;
  base::Counter failed_handshakes_;
  base::Counter failed_authentications_;
  base::Counter denials_;
  base::Counter changes_;
};

}  // namespace controller::shell
