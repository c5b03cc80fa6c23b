// Where one side of TLS has its key and its trust, and what it allows. Has secrets: never printed.
#pragma once

#include <string>
#include <vector>

namespace config {

struct TlsSettings {
  // A file of PEM or PKCS12, or a folder with tls.crt and tls.key.
  std::string keystore;
  std::string keystore_password;
  std::string key_file;  // where the key is not in the keystore
  std::string key_password;
  std::string key_pem;
  std::string chain_pem;
  // A file of PEM or PKCS12, or a folder with ca.crt.
  std::string truststore;
  std::string truststore_password;
  std::string trust_pem;
  std::string client_auth = "none";
  std::vector<std::string> protocols;             // empty: 1.2 and 1.3
  std::vector<std::string> cipher_suites;         // by their standard names; empty: ours
  std::string endpoint_identification = "https";  // empty: a server's name is not checked
};

}  // namespace config
