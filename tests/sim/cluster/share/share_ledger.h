// What the consumers of one share group were given and told, and what must follow from that.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/sim/cluster/cluster.h"

namespace sim {

// The numbers are those of the wire.
enum class AckType : std::int8_t {
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4,
  kReleaseWithDelay = 6,
  kRejectWithReason = 7
};

// The group and the topic of the workload, with the configs that the checks depend on.
struct Queue {
  std::string group = "workers";
  std::string topic = "jobs";
  base::Uuid topic_id;
  std::int32_t partitions = 2;
  std::int16_t delivery_limit = 0;
  base::Duration lock{};
  base::Duration redelivery_delay{};
  // Workers without a session use these two if they are set.
  std::chrono::milliseconds release_delay{};
  std::string reason;
};

// A broker, its life and its leader epoch. A session's locks last only while these stay the same.
using Leadership = std::optional<std::tuple<std::string, int, std::int32_t>>;

struct Delivery {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  Value value = 0;
  std::int16_t count = 0;
  base::Instant asked_at;  // The lock began no earlier.
  Leadership leadership;   // It was read at `asked_at`.
  bool has_stored_lock = false;
};

class ShareLedger {
 public:
  ShareLedger(Cluster& cluster, const Queue& queue) : cluster_(cluster), queue_(queue) {}

  Leadership leadership_of(const std::string& host, std::int32_t partition) const;

  // Checks the count, and that the record is neither finished nor delayed.
  void delivered(const Delivery& delivery);
  void acknowledging(const Delivery& delivery, AckType type);
  // The broker has confirmed an acknowledgement that was sent at `sent_at`.
  void acknowledged(const Delivery& delivery, AckType type, base::Instant sent_at);
  // The holder has not acknowledged before `until`, and its session lasted that long. Fails the run
  // if another consumer got the record within the lock.
  void held(const Delivery& delivery, base::Instant until);

  // Every record must have been accepted or deleted, or be among the dead letters. No accepted
  // record may be among them.
  void check_outcome(const std::set<Value>& dead_letters);
  // Every record that was rejected with a reason must have it in its dead letters.
  void check_reasons(const std::set<Value>& dead_letters_without_reason);
  // The partition's records from `offset` on start over.
  void reset(std::int32_t partition, std::int64_t offset);
  bool was_delivered(std::int32_t partition, std::int64_t offset) const;

 private:
  struct Seen {
    base::Instant at;
    Leadership leadership;  // It is absent if it changed during the request.
  };
  struct Entry {
    std::map<std::int16_t, Seen> deliveries;  // The key is the delivery count.
    std::optional<base::Instant> finished_at;
    Seen not_before;
    // No leader may follow the delivery with this count before this time.
    std::map<std::int16_t, base::Instant> hidden_until;
    bool has_reason = false;
    bool may_be_accepted = false;
    bool is_accepted = false;
  };

  // Returns the delivery's leadership if it has not changed since.
  Leadership unchanged_leadership(const Delivery& delivery) const;
  // Stored locks and delays hold across leaders only while this is true.
  bool have_clocks_agreed() const;
  void wrong(const Delivery& delivery, const std::string& why);

  Cluster& cluster_;
  const Queue& queue_;
  mutable bool has_seen_skew_ = false;
  std::map<std::pair<std::int32_t, std::int64_t>, Entry> entries_;
};

}  // namespace sim
