// How a broker connects and authenticates to the source of a cluster link. The shell reads this
// from files, so no secret passes through the metadata.
#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/client/sasl_client.h"
#include "common/io/net.h"
#include "common/meta/link.h"

namespace broker {

// This is immutable, and any thread may hold or destroy it. It must outlive its connections.
struct SourceSecurity {
  // There is one network for each reactor. It adds TLS if the link uses that.
  std::vector<std::shared_ptr<io::Net>> nets;
  std::optional<client::Credentials> credentials;
  // It changes when the files do. It is a hash, but it is not shown either.
  std::string version;
  // ReplaceableSecurity sets this instead of the last two.
  std::function<std::shared_ptr<const SourceSecurity>()> latest;
  bool may_go_anywhere = false;  // The file has a secret and no bootstrap.servers.
};
using SourceSecurityPtr = std::shared_ptr<const SourceSecurity>;

// Reads the files that the link names, so it blocks. The error is a sentence for operators.
using LoadSourceSecurity =
    std::function<std::expected<SourceSecurityPtr, std::string>(const meta::Link&)>;

}  // namespace broker
