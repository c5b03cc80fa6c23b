// Creates, grows and deletes topics, and deletes their records.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/requests.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "common/wire/msg/delete_topics_response.h"

namespace admin {

// What happens when the controller refuses one of the topics.
enum class OnRefusal : std::uint8_t {
  kFail,    // The operation is repeated or fails as a whole, which suits a single topic.
  kReport,  // The topic's result has the error code.
};

// A count of -1 selects the broker's default.
using NewTopic = wire::CreateTopicsRequest::CreatableTopic;

// These two return at least one result.
io::Task<Try<wire::CreateTopicsResponse>> create_topics(Client& client,
                                                        std::vector<NewTopic> topics,
                                                        OnRefusal on_refusal,
                                                        bool validate_only = false);
io::Task<Try<wire::DeleteTopicsResponse>> delete_topics(Client& client,
                                                        std::vector<std::string> names,
                                                        OnRefusal on_refusal);

// Adds partitions until the topic has `count`.
io::Task<Try<void>> grow_topic(Client& client, std::string name, std::int32_t count,
                               bool validate_only = false);

// Asks each leader once to delete the records before the offsets, where -1 is the high watermark.
// Returns the log start offsets. The keys are partitions.
using NewStarts = std::map<std::int32_t, Try<std::int64_t>>;
io::Task<NewStarts> try_delete_records(Client& client, client::TopicInfo topic,
                                       std::map<std::int32_t, std::int64_t> offsets,
                                       base::Instant until);

// Returns whether groups, transactions or schemas would be lost if the topic were deleted, emptied
// or grown. Brokers allow these changes all the same.
bool holds_cluster_state(const wire::MetadataResponse::MetadataResponseTopic& topic,
                         std::string_view schemas_topic = "_schemas");

}  // namespace admin
