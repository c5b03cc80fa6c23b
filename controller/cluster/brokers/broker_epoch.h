// Checks that a request comes from the process of a broker that is registered now.
#pragma once

#include <cstdint>
#include <string>

#include "common/meta/image.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {

inline Verdict<void> check_broker_epoch(std::int32_t id, std::int64_t epoch,
                                        const meta::Image& image) {
  const meta::Broker* broker = image.broker(base::BrokerId(id));
  if (broker == nullptr) {
    return refuse(wire::ErrorCode::kBrokerIdNotRegistered,
                  "Broker " + std::to_string(id) + " is not registered.");
  }
  if (broker->epoch.value() != epoch) {
    return refuse(wire::ErrorCode::kStaleBrokerEpoch,
                  "Expected broker epoch " + std::to_string(broker->epoch.value()) + ", but got " +
                      std::to_string(epoch) + ".");
  }
  return {};
}

}  // namespace controller::cluster
