// Sends requests to several brokers at once, so that a dead broker delays an operation only once.
// Each request gets one attempt. The coroutines are no templates, which keeps compiling cheap.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/client/client.h"

namespace admin {

using client::Client;
using client::Error;
using client::Target;
using client::Try;

// A request of any type, and the broker that it is for.
struct Message {
  Target target;
  std::function<std::shared_ptr<client::Exchange>(std::shared_ptr<client::Connection>,
                                                  base::Instant until)>
      start;
};

template <class Request>
Message message(Target target, Request request, client::Versions versions = {}) {
  return {std::move(target),
          [request = std::move(request), versions](auto connection, base::Instant until) {
            return client::Exchange::start(std::move(connection), request, versions,
                                           {.deadline = until});
          }};
}

// A response that has arrived and is not decoded yet, or the reason why there is none.
using Arrival = Try<std::shared_ptr<client::Exchange>>;

io::Task<Arrival> send(Client& client, Message message, base::Instant until);
// The results have the order of the messages.
io::Task<std::vector<Arrival>> send_all(Client& client, std::vector<Message> messages,
                                        base::Instant until);

// It may be called once for an arrival, and the response must not contain records.
template <class Response>
Try<Response> decode(const Arrival& arrival) {
  if (!arrival) return std::unexpected(arrival.error());
  auto reply = (*arrival)->template take<Response>();
  if (!reply) return std::unexpected(std::move(reply.error()));
  return std::move(reply->body);
}

// Runs the tasks concurrently, and ends when all of them have ended.
io::Task<void> run_all(std::vector<io::Task<void>> tasks);

// Makes a task for run_all() from one that has a result. `result` outlives the task.
template <class T>
io::Task<void> store(io::Task<T> task, T* result) {
  *result = co_await std::move(task);
}

// Succeeds if `code` is kNone, and otherwise returns client::refusal().
Try<void> accepted(std::string_view subject, wire::ErrorCode code,
                   const std::optional<std::string>& text = std::nullopt);

// Returns the retriable error for an item that a response should have contained.
Error missing_from_response(const std::string& subject);

}  // namespace admin
