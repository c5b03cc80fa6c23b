// A key set from a URL or a file, kept fresh by a thread of its own. Keys stay in use while their
// server is away.
#pragma once

#include <atomic>
#include <expected>
#include <thread>

#include "broker/access/key_source.h"
#include "common/base/diag.h"
#include "common/base/mutex.h"
#include "common/config/security_config.h"

namespace broker::shell {

class FetchedKeys final : public KeySource {
 public:
  FetchedKeys(config::KeySetSettings settings, base::Diag& diag)
      : settings_(std::move(settings)), diag_(diag) {}
  ~FetchedKeys() override;
  // Files must be there now. A server may come later.
  std::expected<void, std::string> start();

  std::shared_ptr<const auth::KeySet> keys() const override { return keys_.load(); }
  std::uint64_t fetch_soon() override;
  std::uint64_t fetches() const override { return fetches_; }

 private:
  void run();
  std::expected<void, std::string> fetch();

  const config::KeySetSettings settings_;
  base::Diag& diag_;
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
