// Holds the key, the trusted certificates and the allowed protocols of one side of TLS. It contains
// secrets, so it is never printed.
#pragma once

#include <string>
#include <vector>

namespace config {

struct TlsSettings {
  // This is a PEM, PKCS12 or JKS file, or a directory with tls.crt and tls.key.
  std::string keystore;
  std::string keystore_password;
  std::string key_file;  // is set if the key is not in the keystore
  std::string key_password;
  std::string key_pem;
  std::string chain_pem;
  // This is a PEM, PKCS12 or JKS file, or a directory with ca.crt.
  std::string truststore;
  std::string truststore_password;
  std::string trust_pem;
  std::string client_auth = "none";
  std::vector<std::string> protocols;      // If it is empty, TLS 1.2 and 1.3 are allowed.
  std::vector<std::string> cipher_suites;  // has standard names, or is empty for the defaults
  // If this is empty, the server's host name is not verified.
  std::string endpoint_identification = "https";
};

}  // namespace config
