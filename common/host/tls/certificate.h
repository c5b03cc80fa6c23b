// Reads, inspects and writes certificates and private keys in PEM. key_store.h reads the other
// formats.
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
  PrivateKey key;                         // is null if the store has no key
  std::vector<Certificate> certificates;  // starts with the key's own certificate
};

// Returns true for PEM, or for a single certificate in DER.
bool is_pem_or_der(const std::string& bytes);
// Parses PEM or DER. The caller puts the file's name before the error text, which begins with "is"
// or "has".
std::expected<KeyStore, std::string> parse_store(const std::string& bytes,
                                                 const std::string& password);
std::string to_pem(const KeyStore& store);

// Formats the subject as Java's X500Principal.getName() does, so that principals and ACLs from
// Kafka match.
std::string subject_of(const X509& certificate);
std::optional<base::NodeIdentity> node_of(const X509& certificate);
base::WallMs valid_from(const X509& certificate);
base::WallMs valid_until(const X509& certificate);

// Returns OpenSSL's first pending error on this thread, and clears them all.
std::string openssl_error();

}  // namespace host
