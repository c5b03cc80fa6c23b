// This CertificateIssuer is built on OpenSSL.
#pragma once

#include "operator/plan/security/certificate_issuer.h"

namespace kube {

const CertificateIssuer& real_issuer();

}  // namespace kube
