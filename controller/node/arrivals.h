// Keeps leaderships from returning to a broker that has only just joined the cluster. Its replicas
// can be in sync within a second, but proxies, DNS caches and the reconnect backoff of clients take
// longer to lead to it, and until then its partitions would pause. Pure; one executor.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/meta/image.h"
#include "proto/records.pb.h"

namespace controller {

class Arrivals {
 public:
  // Call it regularly: a broker has arrived when it is first seen live in its registration.
  void observe(const meta::Image& image, base::Instant now);

  // Removes the elections of brokers that arrived less than `delay` ago. Returns when the first of
  // those may lead, or nothing if none was removed.
  std::optional<base::Instant> hold_back(std::vector<proto::Record>& elections,
                                         base::Duration delay, base::Instant now) const;

 private:
  struct Arrival {
    base::BrokerEpoch epoch;
    base::Instant at;
  };
  std::map<base::BrokerId, Arrival> live_;
};

}  // namespace controller
