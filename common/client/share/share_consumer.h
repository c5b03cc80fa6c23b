// Reads topics as a queue, as a member of a share group, with Kafka's protocol (KIP-932). One task
// uses it. It calls wait(), read() and accept() in turn, and close() at the end.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/client/share/share_session.h"

namespace client {

class ShareConsumer {
 public:
  // Gets a sentence when accepted records may be delivered again.
  using Warn = std::function<void(const std::string&)>;

  ShareConsumer(Client& client, std::string group, std::vector<std::string> topics, Warn warn)
      : client_(client),
        member_(client, std::move(group), std::move(topics)),
        warn_(std::move(warn)) {}
  ShareConsumer(const ShareConsumer&) = delete;
  ShareConsumer& operator=(const ShareConsumer&) = delete;

  void subscribe(std::vector<std::string> topics) { member_.subscribe(std::move(topics)); }

  // Sends what is due, and waits until a leader has answered or `span` is over. All leaders
  // together acquire at most `wanted_count` records, because each acquisition uses up one of a
  // record's deliveries. Both this and read() fail once an error has lasted for the client's
  // timeout. The time since the last read() began decides how many records it asks for, so that a
  // slow reader finishes them within their locks.
  io::Task<Try<void>> wait(base::Duration span, std::int64_t wanted_count = INT64_MAX);
  // Gives the records that have arrived to `sink`. The consumer can still be closed if that throws.
  Try<void> read(const AcquiredSink& sink);
  // Accepts the records that the sink has got, or the oldest `count` of them. The next requests
  // tell the leaders.
  void accept(std::int64_t count = INT64_MAX);
  // Takes the place of wait() while records are not accepted yet. It keeps the membership and their
  // locks, and asks for no further records.
  io::Task<Try<void>> keep_locks();
  // Returns whether the member has partitions, and none of them has had a record for a while.
  bool is_drained() const;
  // Restarts the wait of is_drained().
  void expect_records();
  const std::string& member_id() const { return member_.id(); }
  // Returns whether the partition is assigned to this member.
  bool reads(const std::string& topic, std::int32_t partition) const;
  // Sends the last acknowledgements, releases all other records, and leaves the group. It fails if
  // accepted records may be delivered again.
  io::Task<Try<void>> close();

 private:
  static constexpr std::int64_t kFirstRecordsMax = 5;

  struct Leader {
    ShareSession session;
    std::set<ShareSession::Place> partitions;  // They are assigned, and this broker leads them.
    std::chrono::milliseconds empty_for{0};    // So long has it been polled without a result.
  };

  io::Task<Try<void>> refresh();
  Try<void> find_leaders();
  io::Task<Try<void>> send_all(std::int64_t wanted_count);
  Try<void> read_response(Leader& leader, const AcquiredSink& sink, bool& is_stopped);
  void adapt_records_max();
  // Returns the error if it ends the reading. Otherwise the next wait() refreshes the metadata.
  Try<void> tolerate(Error error);

  Client& client_;
  ShareMember member_;
  const Warn warn_;
  const std::shared_ptr<Signal> signal_ = std::make_shared<Signal>();
  std::map<base::Uuid, TopicInfo> topics_;
  std::map<std::int32_t, Leader> leaders_;
  // Each response whose records are not all accepted has its leader and their count here.
  std::deque<std::pair<std::int32_t, std::int64_t>> unaccepted_;
  base::Instant renewed_at_{};
  std::int32_t last_asked_ = -1;
  std::int64_t records_max_ = kFirstRecordsMax;     // Each leader is asked for at most so many.
  base::Duration lock_ = std::chrono::seconds(30);  // The leaders' responses correct it.
  // A round lasts from read() to the next wait().
  base::Instant round_began_at_{};
  std::int64_t round_record_count_ = 0;
  bool is_stale_ = false;
  std::optional<base::Instant> give_up_at_;  // The first of a series of errors sets it.
  base::Instant last_error_at_{};
};

}  // namespace client
