// Makes keys and certificates: P-256, whose handshakes cost a third of RSA's.
#pragma once

#include <string>
#include <vector>

#include "common/host/certificate.h"

namespace host {

struct CertificateOrder {
  std::string common_name;         // up to 64 bytes
  std::vector<std::string> names;  // hosts, addresses and URIs
  base::WallMs from = 0;
  base::WallMs until = 0;
  bool is_authority = false;
};

PrivateKey new_key();
// For servers and clients alike. Without an `authority` it signs itself.
KeyStore issue(const CertificateOrder& order, const KeyStore* authority,
               const PrivateKey& key = new_key());

}  // namespace host
