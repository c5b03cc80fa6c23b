#include "broker/shell/link_metrics.h"

#include <atomic>
#include <cstdint>

namespace broker::shell {

void add_link_metrics(host::Metrics& metrics, const Links& links) {
  const auto by_link = [&links](std::atomic<std::uint64_t> Links::Traffic::* counter) {
    return [&links, counter](const host::Metrics::Emit& emit) {
      for (const auto& [name, traffic] : links.traffic()) {
        emit({{"link", name}}, static_cast<double>(((*traffic).*counter).load()));
      }
    };
  };
  metrics.counters("moldau_link_mirrored_bytes_total",
                   "Bytes that this broker has copied from the source of a cluster link.",
                   by_link(&Links::Traffic::mirrored_bytes));
  metrics.counters("moldau_link_forwarded_bytes_total",
                   "Bytes that this broker has forwarded to the source and acknowledged.",
                   by_link(&Links::Traffic::forwarded_bytes));
}

}  // namespace broker::shell
