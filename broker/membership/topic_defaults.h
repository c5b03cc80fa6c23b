// The defaults of a topic that is created without a partition count or a replication factor.
#pragma once

#include "common/config/broker_config.h"
#include "proto/controller.pb.h"

namespace broker {

// Applies the defaults that are configured on this broker. The controller fills in the rest.
inline proto::CreateTopicsRequest with_own_defaults(proto::CreateTopicsRequest request,
                                                    const config::BrokerConfig& config) {
  for (auto& topic : *request.mutable_topics()) {
    if (!topic.assignments().empty()) continue;
    if (topic.partitions() == -1 && config.given.contains("num.partitions"))
      topic.set_partitions(config.num_partitions);
    if (topic.replication_factor() == -1 && config.given.contains("default.replication.factor"))
      topic.set_replication_factor(config.default_replication_factor);
  }
  return request;
}

}  // namespace broker
