// Reads keystores and truststores with the meaning that Java gives them, and detects their format.
// The caller puts the file's name before an error text. A password takes milliseconds to check, so
// this must not run on a reactor. See docs/decisions/0025-java-keystores.md.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "common/host/tls/certificate.h"

namespace host {

struct StoreOptions {
  std::string password;      // Without a password, the file's integrity is not checked, as in Java.
  std::string key_password;  // If it is empty, `password` is used.
  // This limits all key derivations together. Java allows 5,000,000 each for the MAC, the
  // certificates and the key.
  std::int64_t iterations_max = 15'000'000;
};

// Returns one key and its chain. Of several keys, it takes the first that is not a CA's. A PEM file
// is one chain. A JKS or PKCS12 file without a key gives an empty result.
std::expected<KeyStore, std::string> parse_keystore(const std::string& bytes,
                                                    const StoreOptions& options);

// Returns the trusted entries, and the first certificate of each key. All certificates of a PEM
// file are trusted, and so are those of a PKCS12 file with neither kind of entry, which OpenSSL
// writes.
std::expected<KeyStore, std::string> parse_truststore(const std::string& bytes,
                                                      const StoreOptions& options);

}  // namespace host
