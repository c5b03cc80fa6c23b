// Reads the entries of a JKS or PKCS12 file for key_store.cc. The caller puts the file's name
// before an error text.
#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "common/host/tls/key_store.h"

namespace host {

// A file with more keys and certificates than this is an error. Java's cacerts has about 150.
inline constexpr std::size_t kStoreEntriesMax = 4096;

struct JavaStore {
  struct Key {
    // The key's own certificate comes first. PKCS12 stores at most that one with the key.
    std::vector<Certificate> chain;
    // This returns a null key if the password is wrong.
    std::function<std::expected<PrivateKey, std::string>(const std::string& password)> decrypt;
  };
  std::vector<Key> keys;
  std::vector<Certificate> trusted;
  // Chains are built from this pool, which has every certificate of a PKCS12 file.
  std::vector<Certificate> pool;
  bool has_unread_part = false;  // A part is encrypted, and no password was given.
};

bool is_jks(const std::string& bytes);
std::expected<JavaStore, std::string> parse_jks(const std::string& bytes,
                                                const StoreOptions& options);
std::expected<JavaStore, std::string> parse_pkcs12(const std::string& bytes,
                                                   const StoreOptions& options);

}  // namespace host
