#include "common/client/offsets.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace client {
namespace {

constexpr std::chrono::milliseconds kLenientTimeout{5000};
constexpr int kLenientAttempts = 4;

// The queries of one operation, and what the leaders have answered so far.
class OffsetLookup {
 public:
  OffsetLookup(Client& client, TopicInfo topic, std::vector<OffsetQuery> queries,
               bool read_committed)
      : client_(client),
        topic_(std::move(topic)),
        queries_(std::move(queries)),
        read_committed_(read_committed),
        offsets_(queries_.size()),
        epochs_(queries_.size(), -1),
        is_answered_(queries_.size()),
        errors_(queries_.size()) {}

  const Offsets& offsets() const { return offsets_; }
  const std::vector<std::int32_t>& epochs() const { return epochs_; }
  Try<std::optional<std::int64_t>> result(std::size_t index) const {
    if (is_answered_[index]) return offsets_[index];
    return std::unexpected(
        errors_[index].value_or(Error{.what = name_of(index) + " was not asked"}));
  }

  // Asks for what is missing. Every attempt after the first starts with fresh metadata.
  io::Task<Try<void>> attempt(base::Instant until) {
    if (std::exchange(is_stale_, true)) {
      auto fresh = co_await client_.try_topic(topic_.name, false, until);
      if (!fresh) co_return std::unexpected(fresh.error());
      topic_ = std::move(*fresh);
    }
    co_return co_await ask_leaders(until);
  }

  io::Task<Try<void>> ask_leaders(base::Instant until) {
    FirstError errors;
    std::map<std::int32_t, QueryIndexes> by_leader;
    for (std::size_t i = 0; i < queries_.size(); ++i) {
      if (is_answered_[i]) continue;
      const std::int32_t partition = queries_[i].partition;
      if (static_cast<std::size_t>(partition) >= topic_.partitions.size())
        co_return std::unexpected(
            errors_[i].emplace(refusal(name_of(i), wire::ErrorCode::kUnknownTopicOrPartition)));
      if (const std::int32_t leader = topic_.leader_of(partition); leader >= 0) {
        by_leader[leader].push_back(i);
      } else {
        errors.add(errors_[i].emplace(refusal(name_of(i), wire::ErrorCode::kLeaderNotAvailable)));
      }
    }
    for (const auto& [leader, indexes] : by_leader) {
      const auto reply = co_await client_.try_call<wire::ListOffsetsResponse>(
          Target::broker_id(leader), request_for(indexes), until);
      if (reply) {
        take(reply->body, indexes, errors);
      } else {
        for (const std::size_t index : indexes) errors.add(errors_[index].emplace(reply.error()));
      }
    }
    co_return errors.result();
  }

 private:
  using QueryIndexes = std::vector<std::size_t>;

  wire::ListOffsetsRequest request_for(const QueryIndexes& indexes) const {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = read_committed_ ? 1 : 0;
    request.timeout_ms = client_.timeout_ms();
    auto& asked = request.topics.emplace_back();
    asked.name = topic_.name;
    for (const std::size_t index : indexes) {
      asked.partitions.push_back(
          {.partition_index = queries_[index].partition, .timestamp = queries_[index].timestamp});
    }
    return request;
  }

  void take(const wire::ListOffsetsResponse& response, const QueryIndexes& indexes,
            FirstError& errors) {
    std::multimap<std::int32_t, std::size_t> open;
    for (const std::size_t index : indexes) open.emplace(queries_[index].partition, index);
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        while (const auto query = open.extract(partition.partition_index)) {
          const std::size_t index = query.mapped();
          if (partition.error_code != wire::ErrorCode::kNone) {
            errors.add(errors_[index].emplace(refusal(name_of(index), partition.error_code)));
            continue;
          }
          is_answered_[index] = true;
          epochs_[index] = partition.leader_epoch;
          if (partition.offset >= 0) offsets_[index] = partition.offset;
        }
      }
    }
    for (const auto& [partition, index] : open) {
      errors_[index] = Error{.what = name_of(index) + " is missing from the broker's response"};
      errors.add(*errors_[index]);
    }
  }

  std::string name_of(std::size_t index) const {
    return partition_name(topic_.name, queries_[index].partition);
  }

  Client& client_;
  TopicInfo topic_;
  const std::vector<OffsetQuery> queries_;
  const bool read_committed_;
  Offsets offsets_;
  std::vector<std::int32_t> epochs_;
  std::vector<bool> is_answered_;
  std::vector<std::optional<Error>> errors_;  // These are the latest ones.
  bool is_stale_ = false;
};

}  // namespace

io::Task<Try<Offsets>> list_offsets(Client& client, TopicInfo topic,
                                    std::vector<OffsetQuery> queries, bool read_committed) {
  OffsetLookup lookup(client, std::move(topic), std::move(queries), read_committed);
  const Try<void> done = co_await client.retry(
      client.deadline(), [&](base::Instant until) { return lookup.attempt(until); });
  if (!done) co_return std::unexpected(done.error());
  co_return lookup.offsets();
}

io::Task<Try<std::vector<std::int32_t>>> list_leader_epochs(Client& client, TopicInfo topic,
                                                            std::vector<OffsetQuery> queries) {
  OffsetLookup lookup(client, std::move(topic), std::move(queries), false);
  const Try<void> done = co_await client.retry(
      client.deadline(), [&](base::Instant until) { return lookup.attempt(until); });
  if (!done) co_return std::unexpected(done.error());
  co_return lookup.epochs();
}

io::Task<std::vector<Try<std::optional<std::int64_t>>>> try_list_offsets(
    Client& client, TopicInfo topic, std::vector<OffsetQuery> queries, bool read_committed,
    base::Instant until) {
  std::vector<Try<std::optional<std::int64_t>>> results(queries.size());
  OffsetLookup lookup(client, std::move(topic), std::move(queries), read_committed);
  std::ignore = co_await lookup.ask_leaders(until);
  for (std::size_t i = 0; i < results.size(); ++i) results[i] = lookup.result(i);
  co_return results;
}

io::Task<Offsets> list_offsets_leniently(Client& client, TopicInfo topic, std::int64_t timestamp) {
  std::vector<OffsetQuery> queries(topic.partitions.size());
  for (std::size_t i = 0; i < queries.size(); ++i)
    queries[i] = {.partition = static_cast<std::int32_t>(i), .timestamp = timestamp};
  OffsetLookup lookup(client, std::move(topic), std::move(queries), false);
  const base::Instant until = std::min(client.deadline(), client.now() + kLenientTimeout);
  // A leader that was just elected may not know it yet.
  for (int attempt = 0; attempt < kLenientAttempts; ++attempt) {
    const Try<void> done = co_await lookup.ask_leaders(until);
    if (done || !done.error().retriable ||
        done.error().code == wire::ErrorCode::kLeaderNotAvailable) {
      break;
    }
    if (!co_await client.pause(kRetryPauseMin)) break;
  }
  co_return lookup.offsets();
}

}  // namespace client
