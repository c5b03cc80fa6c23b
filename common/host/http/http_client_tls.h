// The TLS settings of the HTTP client. They differ from a TlsContext's because HTTP servers belong
// to others: the system's cipher suites apply, and a common name can identify a server.
#pragma once

#include <openssl/types.h>

#include <expected>
#include <memory>
#include <string>

#include "common/host/http/http_client.h"

namespace host {

// Returns a client session that reads from and writes to memory BIOs.
std::expected<std::shared_ptr<SSL>, io::HttpError> new_http_tls_session(
    const HttpTlsOptions& options, const std::string& host);

// Explains why the handshake of `session` has failed.
io::HttpError http_handshake_error(const SSL& session);

// After the handshake, checks that the server's certificate is valid for `host`.
std::expected<void, io::HttpError> check_http_server_name(const SSL& session,
                                                          const std::string& host);

}  // namespace host
