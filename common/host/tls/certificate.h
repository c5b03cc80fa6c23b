// Certificates and private keys: read from PEM or PKCS12, looked at, written as PEM.
#pragma once

#include <openssl/types.h>

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/node_identity.h"
#include "common/base/time.h"

namespace host {

using Certificate = std::shared_ptr<X509>;
using PrivateKey = std::shared_ptr<EVP_PKEY>;

struct KeyStore {
  PrivateKey key;                         // null: it has none
  std::vector<Certificate> certificates;  // the key's own first
};

// The bytes show what they are. The error goes on from the name of the file: "is ...", "has ...".
std::expected<KeyStore, std::string> parse_store(const std::string& bytes,
                                                 const std::string& password);
std::string to_pem(const KeyStore& store);

// As Java's X500Principal.getName(), so that principals and ACLs of Kafka's fit.
std::string subject_of(const X509& certificate);
std::optional<base::NodeIdentity> node_of(const X509& certificate);
base::WallMs valid_from(const X509& certificate);
base::WallMs valid_until(const X509& certificate);

// What OpenSSL last complained of on this thread, which it then forgets.
std::string openssl_error();

}  // namespace host
