// Creates keys and issues certificates. Keys use P-256, whose handshakes cost a third of RSA's.
#pragma once

#include <string>
#include <vector>

#include "common/host/tls/certificate.h"

namespace host {

struct CertificateRequest {
  std::string common_name;         // may have up to 64 bytes
  std::vector<std::string> names;  // hosts, addresses and URIs
  base::WallMs from = 0;
  base::WallMs until = 0;
  bool is_ca = false;
  bool is_client = false;  // A client certificate is not valid for a server.
};

PrivateKey new_key();
// Without a CA, the certificate is self-signed.
KeyStore issue(const CertificateRequest& request, const KeyStore* ca,
               const PrivateKey& key = new_key());
// Returns the CA certificate `next`, signed by `former`. With it, a peer that trusts only `former`
// accepts what `next` signs.
Certificate cross_sign(const X509& next, const KeyStore& former);
// Returns true if the first certificate of `chain` is valid at that time under these roots.
bool is_trusted(const KeyStore& chain, const KeyStore& roots, base::WallMs at);
// A store without a key becomes a truststore that Java can read.
std::string to_pkcs12(const KeyStore& store, const std::string& password);

}  // namespace host
