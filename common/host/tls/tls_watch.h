// Reloads the certificates of a process every second, and reports their state in the log and in
// metrics.
#pragma once

#include <future>
#include <list>
#include <optional>
#include <thread>

#include "common/base/diag.h"
#include "common/host/metrics/metrics.h"
#include "common/host/tls/tls_context.h"

namespace host {

class TlsWatch {
 public:
  explicit TlsWatch(base::Diag& diag) : diag_(diag) {}
  ~TlsWatch();

  // Certificates are added before start(). A context lives as long as this object.
  using Added = std::expected<const TlsContext*, std::string>;
  Added add(const std::string& name, const TlsContext::Made& made);
  // Adds moldau.node.tls.location, which must have this node's certificate.
  Added add_node(const std::string& folder, base::NodeRole role, std::int32_t id);
  // Adds moldau.http.tls.location. Without `settings`, nothing is added.
  Added add_http(const std::optional<config::TlsSettings>& settings);
  // Returns null if the HTTP port has no TLS.
  const TlsContext* http() const { return http_; }
  // `metrics` must not be scraped after this object is destroyed.
  void start(Metrics& metrics);
  // Reloads all certificates once. After start(), only the thread of this object calls it.
  void poll();
  // Returns the line "certificates FINGERPRINT" of the page /security. Any thread may call this.
  std::string report() const { return "certificates " + *fingerprint_.load() + "\n"; }

 private:
  struct Watched {
    std::string name;
    std::shared_ptr<TlsContext> context;
    std::string problem;
    int polls_in_use = 0;
    std::atomic<int> failed_polls{0};
  };
  void reload(Watched& watched);

  base::Diag& diag_;
  std::list<Watched> all_;
  const TlsContext* http_ = nullptr;
  std::atomic<std::shared_ptr<const std::string>> fingerprint_{
      std::make_shared<const std::string>("none")};
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace host
