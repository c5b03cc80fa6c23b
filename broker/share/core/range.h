// The values that describe the records in the window of a share partition, and who holds them.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/share_state/requests.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::share {

using share_state::DeliveryState;

// Locks and delays run on the monotonic clock. The wall clock only carries them to the next
// leader.
struct Now {
  base::Instant instant;
  base::WallMs wall_ms = 0;
};

struct Span {
  base::Offset start;
  base::Offset end;

  std::int64_t size() const { return end - start; }
  friend bool operator==(const Span&, const Span&) = default;
};

// A holder is either a share session or a caller that has chosen an ID. No ID equals a session.
struct Holder {
  std::uint64_t session = 0;
  base::Uuid id;
  std::string member_id;  // It is empty without a session.
  std::string client_id;
  std::string client_host;
  // The session has ended, so its requests acquire nothing more. Any thread may use this.
  mutable std::atomic<bool> has_ended{false};

  bool is(const Holder& other) const { return session == other.session && id == other.id; }
};
using HolderPtr = std::shared_ptr<const Holder>;

using ReasonPtr = std::shared_ptr<const std::string>;

// This delivery count marks finished records whose outcomes were forgotten. It wins every merge at
// the share coordinator, so they become one batch there too.
inline constexpr std::int16_t kForgottenCount = INT16_MAX;

// Consecutive offsets that have everything in common.
struct Range {
  // Says how far the last change is on its way to the share coordinator.
  enum class Progress : std::uint8_t { kChanged, kWriting, kStored };

  Span span;
  DeliveryState state = DeliveryState::kAvailable;
  Progress progress = Progress::kStored;
  // The last delivery is counted, but the records have not left the broker. Acquired records are
  // waiting for their write. Available ones keep their count when they are acquired again.
  bool is_unsent = false;
  bool is_rejected = false;  // An Archiving range has otherwise reached the delivery limit.
  std::int16_t delivery_count = 0;
  // This is the end of the lock or of the delay, and the maximum without either.
  base::Instant until = base::Instant::max();
  // These three are as in share_state::StateBatch.
  base::WallMs not_before_ms = 0;
  std::int32_t duration_ms = 0;
  std::int32_t revision = 0;
  HolderPtr holder;
  ReasonPtr reason;

  bool has_stored_lock() const { return state == DeliveryState::kAcquired && duration_ms > 0; }
  bool is_delayed() const {
    return state == DeliveryState::kAvailable && until != base::Instant::max();
  }
  bool is_ready() const { return state == DeliveryState::kAvailable && !is_delayed(); }
  bool is_finished() const {
    return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
  }
  // Returns the number of deliveries that have left the broker.
  std::int16_t sent_count() const {
    return static_cast<std::int16_t>(delivery_count - (is_unsent ? 1 : 0));
  }
};

// Records of one response, with the number of this delivery. The first delivery has number 1.
struct Acquired {
  Span span;
  std::int16_t delivery_count = 0;

  friend bool operator==(const Acquired&, const Acquired&) = default;
};

// Records whose producer has asked for a delay, with the time that is left of it.
struct Deferred {
  Span span;
  std::int32_t delay_ms = 0;
  std::int32_t passed_ms = 0;  // This much of the delay is over already.
};

}  // namespace broker::share
