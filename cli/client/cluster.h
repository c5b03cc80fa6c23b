// The Kafka client of common/client in the blocking style of the commands. Each call runs the event
// loop until its task has finished, and gives up by throwing Failure. One thread uses it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "cli/client/address.h"
#include "cli/client/client_error.h"
#include "cli/client/deadline.h"
#include "cli/client/security.h"
#include "common/cli/failure.h"
#include "common/client/client.h"
#include "common/io/task.h"

namespace cli {

using client::PartitionInfo;
using client::Reply;
using client::Target;
using client::TopicInfo;
using client::Versions;

// A running command looks for added partitions after this time.
inline constexpr std::chrono::milliseconds kMetadataAgeMax{2000};

// Waits throw this when catch_interrupts() is in force and a signal has come.
struct Interrupted {};

class Cluster;
class EventLoop;

// An open connection to one broker, for Cluster::exchange().
class Connection {
 public:
  Connection(Cluster& cluster, std::shared_ptr<client::Connection> connection)
      : cluster_(cluster), connection_(std::move(connection)) {}

  const Address& address() const { return connection_->address(); }
  const wire::ApiVersionsResponse& capabilities() const { return connection_->capabilities(); }
  std::optional<std::int16_t> common_version(std::int16_t api_key, Versions ours) const {
    return connection_->common_version(api_key, ours);
  }

 private:
  friend class Cluster;
  Cluster& cluster_;
  std::shared_ptr<client::Connection> connection_;
};

class Cluster {
 public:
  struct Options {
    std::vector<Address> bootstrap;
    std::chrono::milliseconds timeout{30'000};  // It limits one operation, including its retries.
    Security security;
    std::string rack;
    bool partitions_by_rack = false;
  };
  explicit Cluster(Options options);
  ~Cluster();

  const Security& security() const { return security_; }
  Deadline deadline() const { return Deadline::in(client_->options().timeout); }
  std::int32_t timeout_ms() const { return client_->timeout_ms(); }
  static std::int32_t leave_time_to_answer(std::chrono::milliseconds left) {
    return client::Client::leave_time_to_answer(left);
  }

  // Asks until `check` finds no error in the response. An error that is not retriable, or the last
  // one before the deadline, is thrown as a Failure.
  template <class Response, class Request>
  Response call(const Target& target, const Request& request,
                const std::function<std::optional<ClientError>(const Response&)>& check = nullptr,
                Versions versions = {}) {
    return retry(deadline(), [&](Deadline until) -> Try<Response> {
      auto connection = connect(target, until);
      if (!connection) return std::unexpected(connection.error());
      auto reply = exchange<Response>(**connection, request, until, versions);
      if (!reply) return std::unexpected(reply.error());
      auto error = check ? check(reply->body) : std::nullopt;
      if (!error) return std::move(reply->body);
      client_->forget_after(target, *error);
      return std::unexpected(std::move(*error));
    });
  }

  // Sends one request once, and returns its response.
  template <class Response, class Request>
  static Try<Reply<Response>> exchange(Connection& connection, const Request& request,
                                       Deadline deadline, Versions versions = {}) {
    const auto finished = connection.cluster_.finish([&] {
      return client::Exchange::start(connection.connection_, request, versions,
                                     {.deadline = deadline.instant()});
    });
    return explained(finished->template take<Response>());
  }

  // Repeats `attempt`, which takes a Deadline and returns a Try, as call() does.
  template <class Attempt>
  auto retry(Deadline until, Attempt attempt) {
    for (client::Retry pauses(*client_, Deadline::in({}).instant(), until.instant());;) {
      auto result = attempt(until);
      if (result) return std::move(*result);
      pause_after(pauses, std::move(result.error()));
    }
  }

  Try<std::unique_ptr<Connection>> connect(const Target& target, Deadline deadline);

  // client::Client describes these four.
  wire::MetadataResponse metadata(const std::optional<std::vector<std::string>>& topics,
                                  bool create_missing = false);
  TopicInfo topic(const std::string& name, bool create_missing = false);
  Try<TopicInfo> try_topic(const std::string& name, bool create_missing, Deadline deadline);
  std::optional<std::int32_t> known_coordinator(const std::string& group) const {
    return client_->known_coordinator(group);
  }

  // The other wrappers in this folder run their tasks with the following.
  client::Client& client() { return *client_; }
  void run(io::Task<void> task);
  template <class T>
  T run(io::Task<T> task) {
    std::optional<T> result;
    run(keep_result(std::move(task), &result));
    return std::move(*result);
  }
  // Returns the value, or throws Failure or Interrupted.
  template <class T>
  static T value_of(Try<T> result) {
    if (!result) give_up(explained(std::move(result.error())));
    if constexpr (!std::is_void_v<T>) return std::move(*result);
  }

 private:
  template <class T>
  static io::Task<void> keep_result(io::Task<T> task, std::optional<T>* result) {
    result->emplace(co_await std::move(task));
  }
  [[noreturn]] static void give_up(const ClientError& error);
  void pause_after(client::Retry& pauses, ClientError error);
  std::shared_ptr<client::Exchange> finish(
      const std::function<std::shared_ptr<client::Exchange>()>& start);

  const Security security_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<client::Client> client_;
};

}  // namespace cli
