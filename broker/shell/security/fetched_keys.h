// A JWKS key set from a URL or a file, which a thread of its own refreshes. The keys stay in use
// while their server is unreachable, but any well-formed key set replaces them.
#pragma once

#include <atomic>
#include <expected>
#include <memory>
#include <thread>

#include "broker/access/key_source.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/config/security_config.h"
#include "common/io/http.h"

namespace broker::shell {

class FetchedKeys final : public KeySource {
 public:
  FetchedKeys(config::KeySetSettings settings, base::Diag& diag);
  ~FetchedKeys() override;
  // Fails if a configured file cannot be read. The server does not have to be reachable yet.
  std::expected<void, std::string> start();

  std::shared_ptr<const auth::KeySet> keys() const override { return keys_.load(); }
  std::uint64_t fetch_soon() override;
  std::uint64_t fetches() const override { return fetches_; }

 private:
  void run();
  std::expected<void, std::string> fetch();

  const config::KeySetSettings settings_;
  base::Diag& diag_;
  const std::unique_ptr<io::HttpClient> client_;
  std::atomic<std::shared_ptr<const auth::KeySet>> keys_;
  std::atomic<std::uint64_t> fetches_{0};
  base::Mutex mutex_;  // guards what follows
  base::Condition wake_;
  std::uint64_t begun_ = 0;
  bool is_wanted_ = false;
  bool is_ending_ = false;
  std::thread thread_;
};

}  // namespace broker::shell
