#include "common/admin/requests.h"

#include "common/io/task_scope.h"

namespace admin {

io::Task<Arrival> send(Client& client, Message message, base::Instant until) {
  auto connection = co_await client.connect(message.target, until);
  if (!connection) co_return std::unexpected(std::move(connection.error()));
  auto exchange = message.start(std::move(*connection), until);
  co_await client.finished(exchange);
  if (const Error* error = exchange->error()) co_return std::unexpected(*error);
  co_return exchange;
}

io::Task<std::vector<Arrival>> send_all(Client& client, std::vector<Message> messages,
                                        base::Instant until) {
  std::vector<Arrival> arrivals(messages.size());
  std::vector<io::Task<void>> tasks;
  tasks.reserve(messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i)
    tasks.push_back(store(send(client, std::move(messages[i]), until), &arrivals[i]));
  co_await run_all(std::move(tasks));
  co_return arrivals;
}

io::Task<void> run_all(std::vector<io::Task<void>> tasks) {
  io::TaskScope scope;
  for (io::Task<void>& task : tasks) scope.spawn(std::move(task));
  co_await scope.join();
}

Try<void> accepted(std::string_view subject, wire::ErrorCode code,
                   const std::optional<std::string>& text) {
  if (code == wire::ErrorCode::kNone) return {};
  return std::unexpected(client::refusal(subject, code, text));
}

Error missing_from_response(const std::string& subject) {
  return {.what = subject + " is missing from the broker's response"};
}

}  // namespace admin
