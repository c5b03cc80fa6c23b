// Builds Produce and Fetch requests, and finds partitions in their responses. Newer versions of
// both name topics only by ID, so they are used only if every topic has one. It does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "common/client/batch_walk.h"
#include "common/client/connection.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace client {

inline constexpr std::int16_t kTopicIdsSince = 13;
inline constexpr std::int16_t kProduceZstdSince = 7;

struct ProduceCall {
  // `batch` must live until the request is encoded.
  void add(const std::string& topic, base::Uuid id, std::int32_t partition, base::BytesView batch);

  wire::ProduceRequest request;
  Versions versions{.min = 3};  // Version 3 brought this batch format.
  std::size_t size = 0;         // It is an upper bound of the encoded request.
  std::map<std::string, std::size_t> topic_indexes;
};

struct FetchCall {
  // The partitions of a topic are added one after the other.
  void add(const std::string& topic, base::Uuid id,
           const wire::FetchRequest::FetchPartition& partition);

  wire::FetchRequest request;
  Versions versions;
};

// The partitions of a response, which outlives this index.
template <class Answer>
class PartitionAnswers {
 public:
  void add(std::string_view topic, base::Uuid id, std::int32_t partition, const Answer& answer) {
    answers_[{id, id.is_zero() ? topic : "", partition}] = &answer;
  }
  // Returns null if the response leaves the partition out.
  const Answer* find(std::string_view topic, base::Uuid id, std::int32_t partition) const {
    auto found = answers_.find({base::Uuid(), topic, partition});
    if (found == answers_.end() && !id.is_zero()) found = answers_.find({id, "", partition});
    return found == answers_.end() ? nullptr : found->second;
  }

 private:
  std::map<std::tuple<base::Uuid, std::string_view, std::int32_t>, const Answer*> answers_;
};

using ProduceAnswer = wire::ProduceResponse::PartitionProduceResponse;
using FetchAnswer = wire::FetchResponse::PartitionData;
PartitionAnswers<ProduceAnswer> answers_in(const wire::ProduceResponse& response);
PartitionAnswers<FetchAnswer> answers_in(const wire::FetchResponse& response);

std::vector<AbortedRange> aborted_in(const FetchAnswer& answer);

}  // namespace client
