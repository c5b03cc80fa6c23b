// The certificates of a process: reads their files every second, and tells what becomes of them.
#pragma once

#include <future>
#include <list>
#include <thread>

#include "common/base/diag.h"
#include "common/host/metrics.h"
#include "common/host/tls_context.h"

namespace host {

class TlsWatch {
 public:
  explicit TlsWatch(base::Diag& diag) : diag_(diag) {}
  ~TlsWatch();

  // Before start(). The context lives as long as this.
  using Added = std::expected<const TlsContext*, std::string>;
  Added add(const std::string& name, const TlsContext::Made& made);
  // Of moldau.node.tls.location, which must be this node's.
  Added add_node(const std::string& folder, base::NodeRole role, std::int32_t id);
  // No page of `metrics` is asked for once this is gone.
  void start(Metrics& metrics);
  // For the page /security: the line "certificates FINGERPRINT" of the node's. Any thread.
  std::string report() const { return "certificates " + *fingerprint_.load() + "\n"; }

 private:
  struct Watched {
    std::string name;
    std::shared_ptr<TlsContext> context;
    std::string trouble;
    int rounds_in_use = 0;
    std::atomic<int> troubled_rounds{0};
  };
  void look(Watched& watched);

  base::Diag& diag_;
  std::list<Watched> all_;
  std::atomic<std::shared_ptr<const std::string>> fingerprint_{
      std::make_shared<const std::string>("none")};
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace host
