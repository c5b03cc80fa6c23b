// Incremental fetch sessions (KIP-227): what a client asks for again and again without saying it
// again, and what it was told last. Pure; one cache per reactor, touched by its thread only. A
// client that comes back on another reactor is told FETCH_SESSION_ID_NOT_FOUND and starts anew.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "common/base/random.h"
#include "common/base/time.h"
#include "common/base/uuid.h"
#include "common/wire/error_code.h"
#include "common/wire/msg/fetch_request.h"

namespace broker {

class PartitionListener;

// A topic's name, which all of its partitions in a request share.
class FetchName {
 public:
  FetchName() = default;
  explicit FetchName(const std::string& text) : text_(std::make_shared<const std::string>(text)) {}
  std::string_view text() const { return text_ ? std::string_view(*text_) : std::string_view(); }
  friend bool operator==(const FetchName& a, const FetchName& b) {
    return a.text_ == b.text_ || a.text() == b.text();
  }

 private:
  std::shared_ptr<const std::string> text_;
};

// A partition of a topic as requests name it: by id from v13 on, by name before.
struct FetchKey {
  base::Uuid topic_id;
  FetchName topic;
  std::int32_t partition = 0;
  bool is_same_topic(const FetchKey& other) const {
    return topic_id == other.topic_id && topic == other.topic;
  }
  friend bool operator==(const FetchKey&, const FetchKey&) = default;
};

// One partition to fetch, and what the client was last told about it.
struct FetchTarget {
  FetchKey key;
  std::int64_t fetch_offset = 0;
  std::int32_t leader_epoch = -1;
  std::int32_t last_fetched_epoch = -1;
  std::int32_t bytes_max = 0;
  std::int64_t log_start = -1;  // a follower's own
  // These are a follower's CopyTerms, if the generation is not negative.
  std::int64_t generation = -1;
  std::int64_t stamp = 0;
  // A follower's (v18, KIP-1166); the largest value from those that do not say.
  std::int64_t known_high_watermark = INT64_MAX;

  // A follower names where a leader epoch ends in its log. Above `fetch_offset`, that is the end
  // of a log that it compares. Below it, that is the end of the leader's last epoch.
  std::int64_t epoch_end = -1;
  std::int32_t ended_epoch = -1;

  bool has_gap = false;   // The follower has lost a segment.
  bool is_quiet = false;  // See FetchSession::make_quiet().

  bool told = false;  // has ever been in an answer of this session
  std::int64_t told_high_watermark = -1;
  std::int64_t told_last_stable = -1;
  std::int64_t told_log_start = -1;
  std::int64_t told_copied = -1;  // Only followers are told.
};

// What a target takes in a session's list and index, without its name.
inline constexpr std::size_t kFetchTargetBytes = 256;
// All sessions of one reactor, which is about 120,000 partitions. A fetch that finds no room is
// served without a session.
inline constexpr std::size_t kFetchSessionBytesMax = 32 << 20;

class FetchSession {
 public:
  std::int32_t id() const { return id_; }
  // Grows with each request: an operation that sees another value was overtaken.
  std::int32_t epoch() const { return next_epoch_; }
  // Returns those that are not quiet, in the order of fetching. Pointers stay valid until the
  // target is forgotten.
  std::list<FetchTarget>& targets() { return targets_; }
  // A partition that was served goes to the end, so that all get their turn.
  void move_to_back(const FetchKey& key);
  // Takes a target out of targets() until it is woken, or until a request names it.
  void make_quiet(const FetchKey& key);
  bool has_quiet() const { return !quiet_.empty(); }
  // Returns null unless the target was quiet.
  FetchTarget* wake(const FetchKey& key);
  void wake_all();

  std::weak_ptr<PartitionListener> listener;  // It waits for the partitions of the quiet targets.

 private:
  friend class FetchSessions;
  struct KeyHash {
    std::size_t operator()(const FetchKey& key) const;
  };
  void put(FetchTarget target);
  void forget(const FetchKey& key);
  std::size_t size_bytes() const;

  std::int32_t id_ = 0;
  std::int32_t next_epoch_ = 1;
  bool by_id_ = false;
  bool is_follower_ = false;
  std::size_t target_bytes_ = 0;
  std::list<FetchTarget> targets_;
  std::list<FetchTarget> quiet_;
  std::unordered_map<FetchKey, std::list<FetchTarget>::iterator, KeyHash> index_;
  std::list<std::int32_t>::iterator recency_;
  base::Instant used_at_{};
};

// What a request comes to. Exactly one of `session` and `targets` is in use.
struct FetchPlan {
  wire::ErrorCode error = wire::ErrorCode::kNone;  // of the whole request
  std::shared_ptr<FetchSession> session;           // null: answer in full, keep nothing
  bool incremental = false;                        // answer with what changed only
  std::list<FetchTarget> targets;                  // without a session
};

class FetchSessions {
 public:
  // Ids are drawn from `random`; at most `sessions_max` are kept, of `bytes_max` together. One that
  // nobody has used for two minutes makes room for another.
  FetchSessions(std::size_t sessions_max, base::Random random,
                std::size_t bytes_max = kFetchSessionBytesMax)
      : sessions_max_(sessions_max), bytes_max_(bytes_max), random_(random) {}

  // One that is in use keeps its place, except that a consumer's gives way to a follower's. A full
  // request that finds no room is served without a session; a session that outgrows it is dropped.
  FetchPlan begin(const wire::FetchRequest& request, std::int16_t version, base::Instant now,
                  bool is_follower = false);
  void drop(std::int32_t id);
  std::size_t size() const { return sessions_.size(); }
  std::size_t size_bytes() const { return bytes_; }

 private:
  std::shared_ptr<FetchSession> open(const wire::FetchRequest& request, bool by_id,
                                     bool is_follower, base::Instant now);
  FetchPlan go_on(const wire::FetchRequest& request, bool by_id, base::Instant now);
  struct Room {
    std::size_t sessions = 0;
    std::size_t bytes = 0;
  };
  bool make_room(Room wanted, const FetchSession& owner, base::Instant now);

  std::size_t sessions_max_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  base::Random random_;
  std::unordered_map<std::int32_t, std::shared_ptr<FetchSession>> sessions_;
  std::list<std::int32_t> recency_;  // least recently used first
};

}  // namespace broker
