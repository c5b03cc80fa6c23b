// Decides how long bytes go directly after the bucket has failed. The bucket is used again only
// after a probe has succeeded, so a long outage delays producers once. A bucket that passes probes
// and still fails is tried less and less often. The class is pure.
#pragma once

#include <utility>

#include "broker/replication/bucket/limits.h"
#include "common/base/backoff.h"
#include "common/base/time.h"

namespace broker::transport {

class Bypass {
 public:
  bool is_on() const { return is_on_; }

  void on_failure(base::Instant now) {
    if (std::exchange(is_on_, true)) return;
    if (now - ended_at_ >= kBypassMax) backoff_.reset();
    probe_at_ = now + backoff_.next();
  }

  // If it returns true, the caller sends a probe and then calls end_probe().
  bool begin_probe(base::Instant now) {
    return is_on_ && now >= probe_at_ && !std::exchange(is_probing_, true);
  }

  void end_probe(bool has_succeeded, base::Instant now) {
    is_probing_ = false;
    is_on_ = !has_succeeded;
    probe_at_ = now + kProbeInterval;
    ended_at_ = now;
  }

 private:
  bool is_on_ = false;
  bool is_probing_ = false;
  base::Instant probe_at_{};
  base::Instant ended_at_{};
  base::Backoff backoff_{kBypassFirst, kBypassMax};
};

}  // namespace broker::transport
