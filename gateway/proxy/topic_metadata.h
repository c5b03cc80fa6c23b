// Looks up topics, and gives errors of the Kafka client the codes of Confluent's proxy.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/client/record.h"
#include "gateway/api/call.h"

namespace gateway::proxy {

using TopicMetadata = wire::MetadataResponse::MetadataResponseTopic;
using PartitionMetadata = wire::MetadataResponse::MetadataResponsePartition;

// Turns the plain statuses 401 and 403 into 40101 and 40301.
Failure with_proxy_code(Failure failure);
// An unknown topic is 40401, and an unknown partition is 40402.
std::unexpected<Failure> fail_as_v2(const client::Error& error);

// Returns those of the topics that exist. It fails if one of them is denied.
io::Task<Try<std::map<std::string, client::TopicInfo>>> find_topics(client::Client& client,
                                                                    std::vector<std::string> names);
// The failure is 40401 or 40402.
Try<void> check_exists(const std::map<std::string, client::TopicInfo>& topics,
                       const client::TopicPartition& partition);

// Returns the brokers and the topics, with topics and partitions sorted. Without `names`, it has
// all topics but the internal ones. A named topic that is unknown or denied is a failure.
io::Task<Try<wire::MetadataResponse>> describe_topics(client::Client& client,
                                                      client::Client::TopicNames names);

}  // namespace gateway::proxy
