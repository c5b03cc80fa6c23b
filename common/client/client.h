// A Kafka client for one cluster and one identity. It finds the broker that a request is for, keeps
// connections, and tries again until an operation's time is up. Producer, Fetcher and GroupMember
// are built on it, and call() sends any admin request.
//
// It lives on one executor, where any number of tasks may use it at once. It must outlive those
// tasks, and shut_down() ends them. It does not throw.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/uuid.h"
#include "common/client/connection.h"
#include "common/client/error.h"
#include "common/client/exchange.h"
#include "common/client/read_replicas.h"
#include "common/client/retry.h"
#include "common/io/task.h"
#include "common/wire/msg/metadata_response.h"

namespace client {

// The broker that a request is for.
struct Target {
  enum class Kind : std::uint8_t { kAny, kBroker, kController, kCoordinator, kTransaction };
  Kind kind = Kind::kAny;
  std::int32_t broker = -1;
  std::string name;  // The group's name, or the transactional ID.

  static Target any() { return {}; }
  static Target broker_id(std::int32_t id) { return {.kind = Kind::kBroker, .broker = id}; }
  static Target controller() { return {.kind = Kind::kController}; }
  static Target coordinator(std::string group) {
    return {.kind = Kind::kCoordinator, .name = std::move(group)};
  }
  // Returns the coordinator of a transactional ID.
  static Target transaction(std::string id) {
    return {.kind = Kind::kTransaction, .name = std::move(id)};
  }
};

// Requests that a broker holds for a long time have their own connections, so that they delay no
// others.
enum class Lane : std::uint8_t {
  kGeneral,
  kFetch,
  kGroup,
  kProduce,
  kSlowProduce,  // It is for partitions whose replicas have not answered in time.
  kWatch,        // It is for long polls of a client whose fetches must not wait behind them.
};

struct PartitionInfo {
  std::int32_t leader = -1;
  std::int32_t leader_epoch = -1;
  bool is_nearby = false;  // The leader is in the client's rack.
};
struct TopicInfo {
  std::string name;
  base::Uuid id;                          // It is zero if the broker is too old to have IDs.
  std::vector<PartitionInfo> partitions;  // The index is the partition's number.

  // Returns -1 if the partition has no leader or does not exist.
  std::int32_t leader_of(std::int32_t partition) const {
    const auto index = static_cast<std::size_t>(partition);
    return index < partitions.size() ? partitions[index].leader : -1;
  }
};

// Something that a person who waits for an operation may want to know.
struct Notice {
  enum class Kind : std::uint8_t {
    kSlowBroker,      // The broker at the address `subject` has not answered yet.
    kRebalancing,     // The group's other members have not joined yet.
    kSkippedAddress,  // The bootstrap server `subject` does not answer, and the next one is tried.
    kRetrying,        // The operation keeps failing with the error `subject`.
  };
  Kind kind = Kind::kSlowBroker;
  std::string subject;
};

// What the clients of one cluster and one executor have learned together. With it, a new client
// starts although the bootstrap servers are down.
struct KnownBrokers {
  std::vector<io::Address> addresses;  // They come from the latest metadata.
  io::Address reached;                 // It accepted the latest first connection of a client.
  base::Duration reached_after{};      // That connection took so long to open.
};

class Client {
 public:
  struct Options {
    std::vector<io::Address> bootstrap;
    std::chrono::milliseconds timeout{30'000};  // It limits one operation, including its retries.
    ConnectionOptions connection;
    std::function<void(const Notice&)> notify;    // It is optional.
    std::shared_ptr<KnownBrokers> known_brokers;  // It is optional.
    // If this is true, credentials that one bootstrap server refuses are not tried at the others.
    bool accepts_first_refusal = false;
    // Returns client.rack, which may be empty or change. It is optional.
    std::function<std::string()> rack;
    // Records without a key prefer partitions whose leader is in that rack (KIP-1123).
    bool partitions_by_rack = false;
  };
  // `executor` and `net` outlive the client.
  Client(io::Executor& executor, io::Net& net, base::Random random, Options options);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Sends the request until the response passes `check`, or until an error is not retriable or the
  // timeout is over. The response must not contain records, because its bytes are not kept.
  template <class Response>
  using Check = std::function<Try<void>(const Response&)>;
  template <class Response, class Request>
  io::Task<Try<Response>> call(Target target, Request request, Check<Response> check = nullptr,
                               Versions versions = {}) {
    for (Retry retry(*this, now(), deadline());;) {
      const auto reply = co_await try_call<Response>(target, request, retry.deadline(), versions);
      Try<void> good = reply ? Try<void>() : std::unexpected(reply.error());
      if (good && check) good = check(reply->body);
      if (good) co_return reply->body;
      forget_after(target, good.error());
      if (good = co_await retry.after(good.error()); !good) co_return std::unexpected(good.error());
    }
  }
  // Makes one attempt, and does not look at the response's error codes.
  template <class Response, class Request>
  io::Task<Try<Reply<Response>>> try_call(Target target, Request request, base::Instant until,
                                          Versions versions = {}, Lane lane = Lane::kGeneral) {
    const auto connection = co_await connect(std::move(target), until, lane);
    if (!connection) co_return std::unexpected(connection.error());
    const auto exchange = Exchange::start(*connection, request, versions, {.deadline = until});
    co_await finished(exchange);
    co_return exchange->template take<Response>();
  }
  // Repeats `attempt(base::Instant until)`, which returns an io::Task<Try<T>>, as call() does.
  template <class Attempt>
  auto retry(base::Instant until, Attempt attempt) -> decltype(attempt(until)) {
    for (Retry pauses(*this, now(), until);;) {
      auto result = co_await attempt(until);
      if (result) co_return result;
      const Try<void> again = co_await pauses.after(std::move(result.error()));
      if (!again) co_return std::unexpected(again.error());
    }
  }

  // Returns the brokers and the given topics, or all topics if there is no list. With
  // `create_missing`, a broker may create the topics.
  using TopicNames = std::optional<std::vector<std::string>>;
  io::Task<Try<wire::MetadataResponse>> metadata(TopicNames topics, bool create_missing = false);
  // Returns the topic once at least one of its partitions has a leader.
  io::Task<Try<TopicInfo>> topic(std::string name, bool create_missing = false);
  // Does the same, but makes only one attempt.
  io::Task<Try<TopicInfo>> try_topic(std::string name, bool create_missing, base::Instant until);
  // Returns the group's coordinator if a request has gone there.
  std::optional<std::int32_t> known_coordinator(const std::string& group) const;
  // Forgets the controller or the coordinator if the error shows that it has moved.
  void forget_after(const Target& target, const Error& error);

  // Returns an open connection, which it opens if necessary.
  io::Task<Try<std::shared_ptr<Connection>>> connect(Target target, base::Instant until,
                                                     Lane lane = Lane::kGeneral);
  // Waits until the exchange has its result.
  io::Task<void> finished(std::shared_ptr<Exchange> exchange);
  // Waits until the signal is notified or `until` passes. The only error is kCancelled.
  io::Task<Try<void>> wait(std::shared_ptr<Signal> signal, std::optional<base::Instant> until);
  io::Task<Try<void>> pause(base::Duration span);

  // Ends all current waits with kCancelled, and breaks the connections that they waited for.
  void cancel();
  // From now on every operation gets one attempt, which ends after kNoticeAfter without an answer.
  // This lets a program that was interrupted commit its offsets and leave its group.
  void stop_retrying() { retries_ = false; }
  bool retries() const { return retries_; }
  // Ends every task with kCancelled before it returns, and fails all later operations.
  void shut_down();

  base::Instant now() const { return executor_.now(); }
  // Returns when an operation that starts now must end.
  base::Instant deadline() const { return now() + options_.timeout; }
  // Returns the value for the timeout field of a request.
  std::int32_t timeout_ms() const { return leave_time_to_answer(options_.timeout); }
  // A broker that waits in vain says why at the end. Its answer must arrive while we still wait.
  static std::int32_t leave_time_to_answer(std::chrono::milliseconds left) {
    return static_cast<std::int32_t>(
        (left - std::min(left / 4, std::chrono::milliseconds(1000))).count());
  }
  const Options& options() const { return options_; }
  std::string rack() const { return options_.rack ? options_.rack() : std::string(); }
  ReadReplicas& read_replicas() { return read_replicas_; }
  base::Random& random() { return random_; }
  bool has_ever_connected() const { return has_ever_connected_; }
  void notify(Notice::Kind kind, std::string subject) const;

 private:
  using Connected = Try<std::shared_ptr<Connection>>;

  std::shared_ptr<Connection> dial(const io::Address& address, base::Instant until);
  io::Task<Connected> opened(std::shared_ptr<Connection> connection);
  io::Task<void> wait_for_broker(std::shared_ptr<Connection> connection,
                                 std::shared_ptr<Signal> signal, std::function<bool()> is_done,
                                 bool is_join);
  io::Task<Connected> connect_any(base::Instant until);
  std::vector<io::Address> bootstrap_candidates() const;
  io::Task<Connected> connect_bootstrap(base::Instant until);
  io::Task<Connected> connect_broker(std::int32_t id, base::Instant until, Lane lane);
  io::Task<Connected> connect_coordinator(Target target, base::Instant until, Lane lane);

  // These are in metadata.cc.
  io::Task<Try<wire::MetadataResponse>> try_metadata(TopicNames topics, bool create_missing,
                                                     base::Instant until);
  io::Task<Try<io::Address>> address_of(std::int32_t id, base::Instant until);
  io::Task<Try<std::int32_t>> find_coordinator(Target target, base::Instant until);

  io::Executor& executor_;
  io::Net& net_;
  base::Random random_;
  const Options options_;
  const std::shared_ptr<const ConnectionOptions> connection_options_;
  bool has_ever_connected_ = false;
  bool retries_ = true;
  bool is_shut_down_ = false;
  // A silent bootstrap server is skipped after this time, unless it is the last one.
  std::chrono::milliseconds skip_after_{1000};
  std::shared_ptr<Connection> bootstrap_;
  std::map<std::pair<Lane, std::int32_t>, std::shared_ptr<Connection>> connections_;
  std::map<std::int32_t, io::Address> brokers_;
  std::optional<std::int32_t> controller_;
  ReadReplicas read_replicas_;
  std::map<std::pair<Target::Kind, std::string>, std::int32_t> coordinators_;
  std::map<std::uint64_t, std::shared_ptr<Signal>> waits_;
  std::uint64_t last_wait_ = 0;
};

}  // namespace client
