#include "common/client/record_calls.h"

#include <gtest/gtest.h>

namespace client {
namespace {

// Goal: a topic is listed once, and one topic without an ID makes the request use names.
TEST(RecordCalls, UseIdsOnlyIfEveryTopicHasOne) {
  ProduceCall produce;
  FetchCall fetch;
  produce.add("a", {1, 1}, 0, {});
  fetch.add("a", {1, 1}, {.partition = 0});
  fetch.add("a", {1, 1}, {.partition = 1});
  EXPECT_GE(std::min(produce.versions.max, fetch.versions.max), 13);
  produce.add("b", {}, 0, {});
  produce.add("a", {1, 1}, 1, {});
  fetch.add("b", {}, {});
  EXPECT_EQ(produce.versions.max, 12);
  EXPECT_EQ(fetch.versions.max, 12);
  EXPECT_EQ(produce.request.topic_data.at(0).partition_data.size(), 2U);
  EXPECT_EQ(fetch.request.topics.at(0).partitions.size(), 2U);
}

// Goal: an answer is found by what the response has, and never for a topic with another ID.
TEST(RecordCalls, FindAnswersByNameOrId) {
  const wire::ProduceResponse response{
      .responses = {{.name = "a", .partition_responses = {{.index = 3}}},
                    {.topic_id = {2, 2}, .partition_responses = {{.index = 3}}}}};
  const auto answers = answers_in(response);
  EXPECT_EQ(answers.find("a", {1, 1}, 3), response.responses[0].partition_responses.data());
  EXPECT_EQ(answers.find("b", {2, 2}, 3), response.responses[1].partition_responses.data());
  EXPECT_EQ(answers.find("b", {3, 3}, 3), nullptr);
  EXPECT_EQ(answers.find("a", {1, 1}, 0), nullptr);
}

}  // namespace
}  // namespace client
