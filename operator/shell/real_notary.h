// The Notary on OpenSSL.
#pragma once

#include "operator/plan/notary.h"

namespace kube {

const Notary& real_notary();

}  // namespace kube
