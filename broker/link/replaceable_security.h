// Lets a running link change its credentials. One thread replaces them, and any may use the view.
#pragma once

#include <atomic>
#include <memory>

#include "broker/link/source_security.h"

namespace broker {

class ReplaceableSecurity {
 public:
  // Credentials of the same version change nothing.
  void replace(SourceSecurityPtr next);
  // Returns networks and credentials that follow replace(), which must have been called.
  SourceSecurityPtr view() const;

 private:
  std::shared_ptr<std::atomic<SourceSecurityPtr>> latest_ =
      std::make_shared<std::atomic<SourceSecurityPtr>>();
};

}  // namespace broker
