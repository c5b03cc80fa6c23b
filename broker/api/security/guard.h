// Every API has a guard, or the broker does not link:
//
//   bool guard(Context& context, wire::XRequest& request, Reply<wire::XResponse>& reply);
//
// The guard runs before the handler. It either removes the denied items from the request and adds
// their errors to the response, or it responds itself and returns false. So a handler never sees a
// denied item, and no response reveals whether one exists. This file has what the guards share.
#pragma once

#include <vector>

#include "broker/api/handlers.h"
#include "common/wire/error_code.h"

namespace broker::api {

inline constexpr auto kTopicDenied = wire::ErrorCode::kTopicAuthorizationFailed;
inline constexpr auto kGroupDenied = wire::ErrorCode::kGroupAuthorizationFailed;
inline constexpr auto kClusterDenied = wire::ErrorCode::kClusterAuthorizationFailed;
inline constexpr auto kTransactionDenied = wire::ErrorCode::kTransactionalIdAuthorizationFailed;

// The message is the default one of the error code.
template <class Result>
Result& set_refusal(Result& to, wire::ErrorCode code) {
  if constexpr (requires { to.error_code; }) to.error_code = code;
  if constexpr (requires { to.error_message; })
    to.error_message = std::string(default_message(code));
  return to;
}

template <class Response>
bool deny(Reply<Response>& reply, wire::ErrorCode code, Response response = {}) {
  reply(set_refusal(response, code));
  return false;
}

// Removes the items for which `error_of` returns an error, and has `add_result(response, item,
// error)` add each to the response. It always returns true, so that a guard can return its result.
template <class Item, class Response>
bool remove_denied(std::vector<Item>& items, Reply<Response>& reply, const auto& error_of,
                   auto add_result) {
  std::vector<std::pair<Item, wire::ErrorCode>> refused;
  std::erase_if(items, [&](const Item& item) {
    const wire::ErrorCode error = error_of(item);
    if (error != wire::ErrorCode::kNone) refused.emplace_back(item, error);
    return error != wire::ErrorCode::kNone;
  });
  if (refused.empty()) return true;
  reply.amend([refused = std::move(refused), add_result](Response& response) {
    for (const auto& [item, error] : refused) add_result(response, item, error);
  });
  return true;
}

constexpr wire::ErrorCode unless(bool allowed, wire::ErrorCode code) {
  return allowed ? wire::ErrorCode::kNone : code;
}

// Adds the topic to a response, with the error on every partition that was asked for.
template <class Results, class Topic>
void add_refused(Results& results, const Topic& topic, wire::ErrorCode code) {
  auto& out = results.emplace_back();
  out.name = topic.name;
  if constexpr (requires { topic.topic_id; }) out.topic_id = topic.topic_id;
  const auto add = [&](std::int32_t index) {
    auto& partition = set_refusal(out.partitions.emplace_back(), code);
    partition.partition_index = index;
    if constexpr (requires { partition.low_watermark; }) partition.low_watermark = -1;
  };
  if constexpr (requires { topic.partition_indexes; }) {
    for (const std::int32_t index : topic.partition_indexes) add(index);
  } else {
    for (const auto& each : topic.partitions) add(each.partition_index);
  }
}

// This serves requests that list topics with their partitions.
bool remove_denied_topics(auto& request, auto& reply, const auto& error_of) {
  return remove_denied(request.topics, reply, error_of,
                       [](auto& response, const auto& topic, wire::ErrorCode code) {
                         add_refused(response.topics, topic, code);
                       });
}

inline auto by_name(const Permit& may) {
  return [&may](const auto& topic) { return unless(may.topic(topic.name), kTopicDenied); };
}

}  // namespace broker::api
