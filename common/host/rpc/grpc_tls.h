// gRPC's credentials for a node's certificate. Internal to this folder.
#pragma once

#include <grpcpp/grpcpp.h>

#include "common/host/tls_context.h"

namespace host {

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsContext& node);
std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsContext& node);
// Nothing on a plain connection.
std::optional<base::NodeIdentity> caller_of(const grpc::AuthContext* context);

}  // namespace host
