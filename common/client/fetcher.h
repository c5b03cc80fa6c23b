// Reads a set of partitions, with one long poll to each broker at a time. It reads from the
// leaders, or from the followers that they choose for the client's rack. Only leaders are believed
// about the bounds of a log. One task uses it, and calls wait() and read() in turn.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "common/client/record.h"
#include "common/client/record_calls.h"

namespace client {

class Fetcher {
 public:
  struct Options {
    bool read_committed = true;
    std::chrono::milliseconds long_poll{500};
    // A leader that stays silent for so long after the long poll is looked up again. Without this
    // timeout, the fetcher waits until the connection breaks.
    std::optional<std::chrono::milliseconds> response_timeout;
    std::int32_t bytes_max = kFetchBytesMax;  // It limits the response of each leader.
    // Without this, a topic that is deleted and created again is read on at the same offsets.
    bool fails_on_new_topic_id = false;
    WalkLimits limits;
  };
  // The part of one partition that is read.
  struct Range {
    std::int64_t next = 0;
    std::optional<std::int64_t> end;       // Reading stops here. The log must have reached it.
    std::optional<base::WallMs> end_time;  // Reading stops at the first record that is not older.
    // The record before `next` has this epoch. The leader tells from it whether it was replaced.
    std::int32_t leader_epoch = -1;
  };
  // Gets a sentence when the fetcher skips records that were deleted before it could read them, or
  // goes back because records were replaced.
  using Warn = std::function<void(const std::string&)>;

  Fetcher(Client& client, Options options, Warn warn)
      : client_(client), options_(options), warn_(std::move(warn)) {}

  void assign(const TopicInfo& topic, std::int32_t partition, Range range);
  // Drops all partitions. Responses that are still under way are ignored.
  void clear();

  // Asks each leader that has no open request, and waits until one has answered or `span` is over.
  // Both this and read() fail once a partition has been unreadable for the client's timeout.
  io::Task<Try<void>> wait(base::Duration span);
  // Gives the records that have arrived to `sink`, and returns whether any position has moved.
  // A record's views are valid until the sink returns. If it returns false, reading stops after
  // that record.
  using Sink = std::function<bool(const FetchedRecord&)>;
  Try<bool> read(const Sink& sink);

  // Returns whether every partition has reached the end of its range.
  bool finished() const;
  // Returns how many offsets remain in the ranges that have an end.
  std::int64_t offsets_left() const;
  // Returns where each partition continues. A group commits that with the leader epochs.
  Positions positions() const;
  CommittedOffsets offsets() const;

 private:
  struct Partition {
    std::int32_t index = 0;
    Range range;
    // A record of a later leader epoch has replaced one of a range with an end. -1 allows any.
    std::optional<std::int32_t> end_epoch;
    std::int32_t source = -1;  // The next request goes to this broker.
    bool is_done = false;
    bool is_confirmed = false;  // A leader has accepted the range's start.
    bool needs_bounds = false;  // The next wait() compares the range with the log.
  };
  struct Topic {
    TopicInfo info;
    std::vector<Partition> partitions;
  };
  struct Pending {
    std::shared_ptr<Exchange> exchange;
    std::uint64_t assignment = 0;  // It tells whether clear() was called since the request.
    bool has_rack = false;
    Positions followed;  // The broker was asked for these offsets as a follower.
  };
  // The state of one call of read().
  struct Reading {
    const Sink& sink;
    bool has_advanced = false;
    bool is_stopped = false;
  };

  io::Task<Try<void>> read_end_epochs(Topic* topic);
  io::Task<Try<void>> reset_positions();
  io::Task<Try<void>> reset_position(Topic* topic, Partition* partition);
  io::Task<Try<void>> refresh(base::Instant until);
  io::Task<Try<void>> send_all(base::Instant until);
  FetchCall call_for(std::int32_t broker, base::Instant until) const;
  void send(std::int32_t broker, const std::shared_ptr<Connection>& connection,
            base::Instant until);
  Try<void> read_response(std::int32_t broker, const Pending& pending, Reading& reading);
  // Returns false if the partition must be fetched again, from another replica.
  bool accept(std::int32_t broker, const Pending& pending, const Topic& topic,
              const Partition& partition, const FetchAnswer& data,
              const wire::FetchResponse& response);
  Try<void> read_records(const Topic& topic, Partition& partition,
                         const wire::FetchResponse::PartitionData& data, Reading& reading) const;
  Topic* find_topic(const wire::FetchResponse::FetchableTopicResponse& answered);
  // Returns the error if it ends the reading. Otherwise the next wait() refreshes the metadata.
  Try<void> tolerate(Error error);
  // Does the same for an error of a whole broker, but that of a follower never ends the reading.
  Try<void> tolerate_at(std::int32_t broker, Error error);

  Client& client_;
  const Options options_;
  const Warn warn_;
  const std::shared_ptr<Signal> signal_ = std::make_shared<Signal>();
  std::map<std::string, Topic> topics_;
  std::map<std::int32_t, Pending> pending_;  // The key is the broker.
  std::uint64_t assignment_ = 0;
  std::size_t turn_ = 0;
  bool is_stale_ = false;
  std::optional<base::Instant> give_up_at_;  // The first error since the last success sets it.
  // One partition can keep failing while the others are read. The client's owner is told of that.
  std::optional<base::Instant> last_error_at_;
  std::optional<base::Instant> notice_at_;
};

}  // namespace client
