// Decides which topics may be tiered, and which brokers may join a cluster that has such topics.
// This code is pure.
#pragma once

#include <string>

#include "controller/cluster/decide.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {

// Checks that the topic `name`, which may be new, can get the overrides `after`.
Verdict<void> check_tiering(const std::string& name, const meta::Configs& after,
                            const meta::Image& image, const Settings& settings);

// A broker without a bucket could neither upload a tiered topic nor serve its older records.
Verdict<void> check_broker_has_bucket(const proto::RegisterBrokerRequest& request,
                                      const meta::Image& image);

}  // namespace controller::cluster
