// The objects that say which cluster owns a prefix, and what a listing of them means. It is pure.
//
// A cluster that wants a generation writes a claim and then lists. Only if it sees no other
// cluster's claim or owner object of that or a higher generation does it write its owner object, so
// a generation has at most one. The highest owner object names the owner, which rewrites it as its
// heartbeat.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::tier {

// Returns a fixed number of digits that sort in the reverse order of `number`, which is not
// negative.
std::string descending_digits(std::int64_t number);
std::optional<std::int64_t> parse_descending_digits(std::string_view digits);

struct OwnerName {
  std::int64_t generation = 0;
  base::Uuid cluster_id;
  base::Uuid owner_id;  // It tells apart two clusters that were given the same cluster ID.
  bool is_claim = false;
  friend bool operator==(const OwnerName&, const OwnerName&) = default;
};

std::string owners_folder(std::string_view prefix);
std::string owner_key(std::string_view prefix, const OwnerName& name);
std::optional<OwnerName> parse_owner_key(std::string_view prefix, std::string_view key);

// The highest session under an owner's name is the one whose brokers may write.
struct SessionName {
  base::Uuid owner_id;
  base::Uuid session;
  friend bool operator==(const SessionName&, const SessionName&) = default;
};

std::string session_key(std::string_view prefix, const SessionName& name);
std::optional<SessionName> parse_session_key(std::string_view prefix, std::string_view key);

// The contents of an owner object. Earlier releases write and read only the timeout.
struct Heartbeat {
  base::Duration timeout{};  // One heartbeat lets its cluster write for this long.
  base::Uuid session;
  base::WallMs settled_ms = 0;  // The writer's controllers had no join request at this time.
  std::string place;            // It identifies the writer's data directory, or is empty.
  friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
};

std::string encode_heartbeat(const Heartbeat& heartbeat);
std::optional<Heartbeat> decode_heartbeat(std::string_view bytes);

// Both times of the bucket's clock count whole seconds, so an age may be wrong by this much.
inline constexpr std::chrono::seconds kHeartbeatAgeError{1};

struct OwnerObject {
  OwnerName name;
  base::WallMs written_ms = 0;
  base::Duration age{};

  // Returns how much longer its cluster may be writing, if it does not renew the heartbeat.
  base::Duration lease_left_at_most(base::Duration timeout) const;
  // Returns how much longer its cluster may certainly write.
  base::Duration lease_left_at_least(base::Duration timeout) const;
};

// One listing of the folder, as the cluster with the ID `self` sees it.
struct Owners {
  base::Uuid self;
  std::vector<OwnerObject> objects;  // The highest generation is first.
  // These are the sessions of `self`, each with the time at which it began to write.
  std::map<base::Uuid, base::WallMs> sessions;

  // The next four return null if there is no such object.
  const OwnerObject* owner() const;
  const OwnerObject* own() const;
  const OwnerObject* other_owner() const;
  // Returns another cluster's claim above the owner. That cluster may be about to become the owner.
  const OwnerObject* rival() const;

  // Returns zero, which is every owner's first session, if there is no other.
  base::Uuid newest_session() const;
  // Leaves out the cluster's owner objects that have no claim. Heartbeats are written without
  // looking, so such an object does not show that the prefix still has the cluster's data.
  void drop_unclaimed();

  bool is_owner() const { return owner() != nullptr && owner()->name.owner_id == self; }
  // Returns the generation to claim, which is above `floor`.
  std::int64_t next_generation(std::int64_t floor) const;
  // Call this on a listing that began after the claim was written.
  bool has_won(std::int64_t generation) const;
};

}  // namespace broker::tier
