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
  bool is_client = false;  // and cannot pass for a server of its name
};

PrivateKey new_key();
// Without an `authority` it signs itself.
KeyStore issue(const CertificateOrder& order, const KeyStore* authority,
               const PrivateKey& key = new_key());
// The authority `next`, signed by `former`: who trusts only that one takes what `next` signs.
Certificate cross_sign(const X509& next, const KeyStore& former);
// Whether the first of `chain` is good at that time for somebody who trusts these roots.
bool is_trusted(const KeyStore& chain, const KeyStore& roots, base::WallMs at);
// Without a key it is a trust store as Java reads it.
std::string to_pkcs12(const KeyStore& store, const std::string& password);

}  // namespace host
