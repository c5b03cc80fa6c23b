#include "common/host/rpc/grpc_tls.h"

#include <grpcpp/security/tls_credentials_options.h>

namespace host {
namespace {

namespace tls = grpc::experimental;

std::optional<base::NodeIdentity> node_among(const std::vector<grpc::string_ref>& uris) {
  for (const grpc::string_ref& each : uris) {
    if (auto node = base::NodeIdentity::parse({each.data(), each.size()})) return node;
  }
  return std::nullopt;
}

// gRPC calls this verifier after it has verified the chain. It replaces the check of the host name.
// It also keeps the context alive, whose files gRPC goes on reading after we have dropped a
// channel. gRPC destroys the verifier after the provider that reads them.
class NodeVerifier final : public tls::ExternalCertificateVerifier {
 public:
  NodeVerifier(const TlsContext& node, bool of_controllers)
      : context_(node.shared_from_this()),
        cluster_(node.node().value().cluster),
        of_controllers_(of_controllers) {}

  bool Verify(tls::TlsCustomVerificationCheckRequest* request, std::function<void(grpc::Status)>,
              grpc::Status* status) override {
    const auto node = node_among(request->uri_names());
    const bool fits = node && node->cluster == cluster_ &&
                      (!of_controllers_ || node->role == base::NodeRole::kController);
    const grpc::string_ref name = request->common_name();
    const std::string owner = node ? node->uri() : "CN=" + std::string(name.begin(), name.end());
    *status =
        fits ? grpc::Status::OK
             : grpc::Status(grpc::StatusCode::UNAUTHENTICATED,
                            "the certificate does not belong to a permitted node of moldau://" +
                                cluster_ + ", but to " + owner);
    return true;
  }
  void Cancel(tls::TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const TlsContext> context_;
  const std::string cluster_;
  const bool of_controllers_;
};

std::shared_ptr<tls::CertificateProviderInterface> provider_of(const TlsContext& node) {
  [[maybe_unused]] static const bool kStarted = [] {
    grpc_init();
    return true;
  }();
  return std::make_shared<tls::FileWatcherCertificateProvider>(
      node.checked_identity_file(), node.checked_identity_file(), node.checked_trust_file(), 1);
}

void complete(tls::TlsCredentialsOptions& options, const TlsContext& node, bool to_controllers) {
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_check_call_host(false);
  options.set_certificate_verifier(
      tls::ExternalCertificateVerifier::Create<NodeVerifier>(node, to_controllers));
}

}  // namespace

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsContext& node) {
  tls::TlsServerCredentialsOptions options(provider_of(node));
  options.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  complete(options, node, false);
  return tls::TlsServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsContext& node) {
  const auto provider = provider_of(node);
  tls::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(provider);
  options.set_verify_server_certs(true);
  complete(options, node, true);
  return tls::TlsCredentials(options);
}

std::optional<base::NodeIdentity> caller_of(const grpc::AuthContext* context) {
  return context == nullptr ? std::nullopt
                            : node_among(context->FindPropertyValues(GRPC_PEER_URI_PROPERTY_NAME));
}

}  // namespace host
