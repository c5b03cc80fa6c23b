// Follows the ends of the topics that a caller's readers wait for, with one long poll for each
// broker. The readers then fetch without waiting, so none of them needs a connection of its own. It
// is a state of its Caller.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway/api/call.h"
#include "gateway/records/cursor.h"
#include "gateway/records/fetch.h"
#include "gateway/records/gate.h"

namespace gateway {

struct WatchedTopic {
  struct End {
    std::int64_t high_watermark = -1;
    std::int64_t last_stable_offset = -1;
    bool is_unknown = true;                      // The leader has to be asked for the end.
    std::optional<base::Instant> failing_since;  // It is set while the leader does not answer.
  };

  // Returns whether the partition can be read, and has offsets from `position` on.
  bool is_ahead_of(std::size_t partition, std::int64_t position, bool read_committed) const;
  bool is_ahead_of(const Cursor& cursor, bool read_committed) const;

  SharedTopic info;
  std::vector<End> ends;  // The index is the partition.
  // It is set when the watch has ended. A reader that begins again can go on after 410 and 416.
  std::optional<Failure> failure;
  Gate fetching;                   // Streams fetch one at a time, and then share the records.
  std::uint64_t cache_source = 0;  // Streams set it.

  std::set<std::shared_ptr<client::Signal>> readers;
  base::Instant last_read_at;
  base::Instant refresh_at;
  bool is_refreshing = false;
};

class Watch {
 public:
  explicit Watch(Caller& caller) : caller_(caller) {}

  // While it exists, the signal is notified whenever the topic changes or the client goes away.
  class Reader {
   public:
    Reader(io::Executor& executor, Call& call, const SharedTopic& topic);
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;
    ~Reader();

    WatchedTopic& topic() { return *topic_; }
    // Returns false if the reader has to end, because its client or the gateway is going away.
    io::Task<bool> wait(base::Instant until);

   private:
    Call& call_;
    const std::shared_ptr<client::Signal> signal_ = std::make_shared<client::Signal>();
    const std::shared_ptr<WatchedTopic> topic_;
  };

 private:
  using Watched = std::shared_ptr<WatchedTopic>;

  Watched join(io::Executor& executor, const SharedTopic& info);
  void end(const Watched& topic, Failure failure);
  void start_polls();
  io::Task<void> supervise(std::shared_ptr<Caller> caller);
  io::Task<void> refresh(std::shared_ptr<Caller> caller, Watched topic);
  io::Task<void> poll(std::shared_ptr<Caller> caller, std::int32_t leader);
  io::Task<void> find_ends(std::int32_t leader, Watched topic);
  io::Task<bool> poll_once(std::int32_t leader, std::vector<Watched> topics);
  void note_error(const Watched& topic, std::int32_t partition, const client::Error& error);

  Caller& caller_;
  std::map<std::string, Watched> topics_;
  std::set<std::int32_t> polled_;  // A task polls each of these brokers.
  bool is_supervised_ = false;
};

}  // namespace gateway
