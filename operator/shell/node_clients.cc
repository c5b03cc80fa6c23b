#include "operator/shell/node_clients.h"

#include "common/control/quorum_client.h"
#include "common/host/http/http_client.h"
#include "common/host/rpc/grpc_rpc.h"
#include "common/host/tls/tls_context.h"
#include "common/io/http_redirect.h"
#include "operator/plan/labels.h"

namespace kube {
namespace {

// Answers of controllers are small, but for a description of very many topics.
constexpr std::size_t kControlBytesMax = 16 << 20;
constexpr std::size_t kReportBytesMax = 4096;
constexpr std::chrono::seconds kReportWaitTimeout{1};

}  // namespace

std::shared_ptr<io::RpcClient> controllers_client(io::Executor& executor, base::Random random,
                                                  const std::vector<ControllerAddress>& addresses,
                                                  SecretData identity) {
  struct Held {
    std::shared_ptr<host::TlsContext> tls;
    std::optional<control::QuorumClient> client;
  };
  const auto held = std::make_shared<Held>();
  if (!identity.empty()) {
    config::TlsSettings settings;
    settings.key_pem = identity["tls.key"];
    settings.chain_pem = identity["tls.crt"];
    settings.trust_pem = identity["ca.crt"];
    held->tls = host::TlsContext::make(std::move(settings), host::TlsContext::Side::kNode)
                    .value_or(nullptr);
  }
  control::QuorumClient::Members members;
  for (const ControllerAddress& each : addresses) {
    if (each.pod_ip.empty() || (each.has_tls && !held->tls)) continue;
    members[each.id] = host::grpc_client(executor, {each.pod_ip, each.port},
                                         {.message_bytes_max = kControlBytesMax},
                                         each.has_tls ? held->tls.get() : nullptr);
  }
  if (members.empty()) return nullptr;
  return {held, &held->client.emplace(executor, random, std::move(members))};
}

std::string fetch_report(const std::string& pod_ip) {
  const io::HttpEndpoint node{.host = pod_ip, .port = port::kHttp};
  const auto response = host::make_http_client()->send({.url = node.origin() + "/security",
                                                        .timeout = 2 * kReportWaitTimeout,
                                                        .connect_timeout = kReportWaitTimeout,
                                                        .idle_timeout = kReportWaitTimeout,
                                                        .response_bytes_max = kReportBytesMax});
  return response && response->status == 200 ? response->body : "";
}

io::HttpResult send_to(const HttpTarget& target, const io::HttpRequest& request) {
  return host::make_http_client({.tls = {.ca_pem = target.ca_pem}, .connect_to = target.address})
      ->send(request);
}

}  // namespace kube
