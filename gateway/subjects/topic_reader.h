// Follows the registry's topic and applies it to the state. One task reads in rounds, each up to
// the log's end, and all requests that arrive during a round share the next one. It lives on the
// client's executor, and the client's shut_down() ends its task.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/diag.h"
#include "common/client/client.h"
#include "gateway/registry/state.h"

namespace gateway {

// All gateways write with this producer ID, whose first bytes spell "Moldau". Brokers assign IDs
// from zero upwards and never get this far, and it is above those by which Moldau's brokers raise
// the next ID. See docs/decisions/0032-schemas-without-a-leader.md.
inline constexpr std::int64_t kSchemaProducerId = 0x4d6f6c6461750000;

// The epoch and the sequence number with which the next batch of that producer must begin.
struct WritePosition {
  std::int16_t epoch = 0;
  std::int32_t sequence = 0;

  friend bool operator==(const WritePosition&, const WritePosition&) = default;
};

class TopicReader {
 public:
  // `client` and `diag` outlive the reader.
  TopicReader(client::Client& client, base::Diag& diag, std::string topic);
  TopicReader(const TopicReader&) = delete;
  TopicReader& operator=(const TopicReader&) = delete;

  enum class WaitMode : std::uint8_t {
    kShort,        // It also fails once the topic has been unreadable for kStaleAnswersAfter.
    kFull,         // It fails at the deadline, or for an error that is not retriable.
    kExpectsMore,  // It does the same, and waits briefly for a batch that is about to be committed.
  };
  // Succeeds once the state has every record that was acknowledged before the call.
  io::Task<client::Try<void>> catch_up(base::Instant until, WaitMode wait_mode);

  const registry::State& state() const { return state_; }
  const std::string& name() const { return name_; }
  // Returns nothing while the topic does not exist.
  const std::optional<client::TopicInfo>& topic() const { return topic_; }
  std::size_t broker_count() const { return brokers_.size(); }
  // Returns whether the state has reached the log's end since it was last cleared.
  bool is_loaded() const { return is_loaded_; }
  bool has_ever_loaded() const { return has_ever_loaded_; }
  bool is_readable() const { return is_loaded_ && !failing_since_; }

  // The generation rises when the state is cleared, and the revision with every change.
  std::uint64_t generation() const { return generation_; }
  std::uint64_t revision() const { return revision_; }
  WritePosition position() const { return position_; }
  // Makes the next round look up the leader again.
  void forget_leader() { knows_leader_ = false; }
  // Notes from now on whether a record with this value is read.
  void watch_for(std::string value);
  bool has_seen_watched() const { return has_seen_watched_; }

 private:
  struct Waiter {
    WaitMode wait_mode = WaitMode::kFull;
    std::uint64_t round = 0;  // It is the first round that begins after the waiter's arrival.
    std::shared_ptr<client::Signal> signal = std::make_shared<client::Signal>();
    std::optional<client::Try<void>> result;
  };

  io::Task<void> follow();
  io::Task<client::Try<void>> read_round();
  void finish_round(const client::Try<void>& result);
  bool has_failed_for(base::Duration span) const;

  io::Task<client::Try<std::optional<client::TopicInfo>>> describe_topic();
  io::Task<client::Try<void>> confirm_absence();
  io::Task<client::Try<void>> find_leader();
  // Returns the high watermark.
  io::Task<client::Try<std::int64_t>> fetch(bool waits);
  client::Try<void> apply(base::BytesView batches);
  void start_over(base::Diag::Level level, std::string_view why);

  client::Client& client_;
  base::Diag& diag_;
  const std::string name_;
  registry::State state_;

  std::optional<client::TopicInfo> topic_;
  std::vector<std::int32_t> brokers_;
  bool knows_leader_ = false;
  std::int64_t next_offset_ = 0;
  std::int32_t last_leader_epoch_ = -1;  // It is that of the last batch that was read.
  // A new leader's high watermark can lag behind what its predecessor acknowledged, but not this.
  std::int64_t committed_end_ = 0;
  WritePosition position_;
  std::uint64_t generation_ = 0;
  std::uint64_t revision_ = 0;
  bool is_loaded_ = false;
  bool has_ever_loaded_ = false;
  std::string watched_;
  bool has_seen_watched_ = false;

  std::uint64_t round_ = 0;
  std::list<std::shared_ptr<Waiter>> waiters_;
  const std::shared_ptr<client::Signal> demand_ = std::make_shared<client::Signal>();
  std::optional<base::Instant> failing_since_;
  client::Error last_error_;
  std::string reported_error_;
};

}  // namespace gateway
