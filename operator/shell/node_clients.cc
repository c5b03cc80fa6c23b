#include "operator/shell/node_clients.h"

#include <httplib.h>

#include "common/control/quorum_client.h"
#include "common/host/grpc_rpc.h"
#include "common/host/tls_context.h"
#include "operator/plan/labels.h"

namespace kube {
namespace {

// Answers of controllers are small, but for a description of very many topics.
constexpr std::size_t kControlBytesMax = 16 << 20;
constexpr std::size_t kReportBytesMax = 4096;
constexpr std::chrono::seconds kReportPatience{1};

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
  httplib::Client client(pod_ip, port::kHttp);
  client.set_connection_timeout(kReportPatience);
  client.set_read_timeout(kReportPatience);
  const auto until = std::chrono::steady_clock::now() + 2 * kReportPatience;
  std::string page;
  const auto answer = client.Get("/security", [&](const char* bytes, std::size_t size) {
    return page.append(bytes, size).size() <= kReportBytesMax &&
           std::chrono::steady_clock::now() < until;
  });
  return answer && answer->status == 200 ? page : "";
}

}  // namespace kube
