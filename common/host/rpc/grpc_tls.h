// Creates gRPC's credentials from a node's certificate. Only this folder uses it.
#pragma once

#include <grpcpp/grpcpp.h>

#include "common/host/tls/tls_context.h"

namespace host {

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsContext& node);
std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsContext& node);
// Returns nothing for a plaintext connection.
std::optional<base::NodeIdentity> caller_of(const grpc::AuthContext* context);

}  // namespace host
