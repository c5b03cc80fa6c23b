// Reads the credentials of cluster links, which are files of Kafka client properties, and makes the
// networks through which a link reaches its source. Any thread may use it, and it blocks.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/source_security.h"
#include "common/base/mutex.h"

namespace broker::shell {

class SourceCredentials {
 public:
  // `reactors` are host::Reactors, which add neither the TLS nor the identity that the brokers use
  // among themselves. They outlive all connections.
  SourceCredentials(std::string directory, std::vector<io::Net*> reactors)
      : directory_(std::move(directory)), reactors_(std::move(reactors)) {}

  // No controller need have validated the link. An error names the file, and quotes no secret.
  std::expected<SourceSecurityPtr, std::string> load(const meta::Link& link);

 private:
  SourceSecurityPtr find_loaded(const std::string& version);

  const std::string directory_;
  const std::vector<io::Net*> reactors_;
  base::Mutex mutex_;
  // Links ask every few seconds, and opening a keystore or the system's CAs takes many
  // milliseconds. So what is still in use is kept by its version.
  std::map<std::string, std::weak_ptr<const SourceSecurity>> loaded_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker::shell
