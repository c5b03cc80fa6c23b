#include "common/client/record_calls.h"

namespace client {

void ProduceCall::add(const std::string& topic, base::Uuid id, std::int32_t partition,
                      base::BytesView batch) {
  // The fixed fields of a request, a topic and a partition together take less than this.
  constexpr std::size_t kFieldBytesMax = 128;
  auto& topics = request.topic_data;
  const auto [place, is_first] = topic_indexes.try_emplace(topic, topics.size());
  if (is_first) topics.push_back({.name = topic, .topic_id = id});
  topics[place->second].partition_data.push_back(
      {.index = partition, .records = wire::Records::of(batch)});
  if (id.is_zero()) versions.max = kTopicIdsSince - 1;
  size += kFieldBytesMax + topic.size() + batch.size();
}

void FetchCall::add(const std::string& topic, base::Uuid id,
                    const wire::FetchRequest::FetchPartition& partition) {
  auto& topics = request.topics;
  if (topics.empty() || topics.back().topic != topic)
    topics.push_back({.topic = topic, .topic_id = id});
  topics.back().partitions.push_back(partition);
  if (id.is_zero()) versions.max = kTopicIdsSince - 1;
}

PartitionAnswers<ProduceAnswer> answers_in(const wire::ProduceResponse& response) {
  PartitionAnswers<ProduceAnswer> answers;
  for (const auto& topic : response.responses) {
    for (const ProduceAnswer& each : topic.partition_responses)
      answers.add(topic.name, topic.topic_id, each.index, each);
  }
  return answers;
}

PartitionAnswers<FetchAnswer> answers_in(const wire::FetchResponse& response) {
  PartitionAnswers<FetchAnswer> answers;
  for (const auto& topic : response.responses) {
    for (const FetchAnswer& each : topic.partitions)
      answers.add(topic.topic, topic.topic_id, each.partition_index, each);
  }
  return answers;
}

std::vector<AbortedRange> aborted_in(const FetchAnswer& answer) {
  std::vector<AbortedRange> aborted;
  if (!answer.aborted_transactions) return aborted;
  for (const auto& each : *answer.aborted_transactions)
    aborted.push_back({.producer_id = each.producer_id, .first_offset = each.first_offset});
  return aborted;
}

}  // namespace client
