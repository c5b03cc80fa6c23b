#include "broker/tier/core/owners.h"

#include <algorithm>
#include <charconv>

#include "common/base/mutant.h"
#include "common/base/text.h"

namespace broker::tier {
namespace {

// It exceeds every time in milliseconds until the year 30000.
constexpr std::int64_t kDescendingMax = 999'999'999'999'999;
constexpr std::size_t kDescendingDigits = 15;
constexpr std::string_view kOwnerTimeoutLabel = "timeout.ms=";
constexpr std::size_t kHeartbeatBytesMax = 4096;
// A longer time in an owner object is taken for damage.
constexpr std::int64_t kOwnerTimeoutMsMax = std::int64_t{24} * 3600 * 1000;

std::optional<std::int64_t> parse_owner_digits(std::string_view digits) {
  std::int64_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number);
  if (error != std::errc() || stop != end || digits.starts_with('-')) return std::nullopt;
  return number;
}

const OwnerObject* first_owner_object(const Owners& owners, bool is_claim, bool is_own) {
  const auto found = std::ranges::find_if(owners.objects, [&](const OwnerObject& each) {
    return each.name.is_claim == is_claim && (each.name.owner_id == owners.self) == is_own;
  });
  return found == owners.objects.end() ? nullptr : &*found;
}

}  // namespace

std::string descending_digits(std::int64_t number) {
  const std::string digits =
      std::to_string(kDescendingMax - std::clamp<std::int64_t>(number, 0, kDescendingMax));
  return std::string(kDescendingDigits - digits.size(), '0') + digits;
}

std::optional<std::int64_t> parse_descending_digits(std::string_view digits) {
  const auto number = parse_owner_digits(digits);
  if (!number || digits.size() != kDescendingDigits) return std::nullopt;
  return kDescendingMax - *number;
}

// No topic's folder has this name, because those end with the topic's ID.
std::string owners_folder(std::string_view prefix) {
  return std::string(prefix) + "moldau/owners/";
}

std::string owner_key(std::string_view prefix, const OwnerName& name) {
  return owners_folder(prefix) + descending_digits(name.generation) + "." +
         name.cluster_id.to_string() + "." + name.owner_id.to_string() +
         (name.is_claim ? ".claim" : ".owner");
}

std::optional<OwnerName> parse_owner_key(std::string_view prefix, std::string_view key) {
  const std::string folder = owners_folder(prefix);
  if (!key.starts_with(folder)) return std::nullopt;
  const auto parts = base::split(key.substr(folder.size()), '.');
  if (parts.size() != 4 || (parts[3] != "claim" && parts[3] != "owner")) return std::nullopt;
  const auto generation = parse_descending_digits(parts[0]);
  const auto cluster_id = base::Uuid::parse(parts[1]);
  const auto owner_id = base::Uuid::parse(parts[2]);
  if (!generation || *generation == 0 || !cluster_id || !owner_id) return std::nullopt;
  return OwnerName{*generation, *cluster_id, *owner_id, parts[3] == "claim"};
}

std::string session_key(std::string_view prefix, const SessionName& name) {
  return owners_folder(prefix) + "session." + name.owner_id.to_string() + "." +
         name.session.to_string();
}

std::optional<SessionName> parse_session_key(std::string_view prefix, std::string_view key) {
  const std::string folder = owners_folder(prefix);
  if (!key.starts_with(folder)) return std::nullopt;
  const auto parts = base::split(key.substr(folder.size()), '.');
  if (parts.size() != 3 || parts[0] != "session") return std::nullopt;
  const auto owner_id = base::Uuid::parse(parts[1]);
  const auto session = base::Uuid::parse(parts[2]);
  if (!owner_id || !session) return std::nullopt;
  return SessionName{*owner_id, *session};
}

std::string encode_heartbeat(const Heartbeat& heartbeat) {
  return std::string(kOwnerTimeoutLabel) +
         std::to_string(heartbeat.timeout / std::chrono::milliseconds(1)) +
         "\nsession=" + heartbeat.session.to_string() +
         "\nsettled.ms=" + std::to_string(heartbeat.settled_ms) + "\nplace=" + heartbeat.place +
         "\n";
}

// A later release may add lines.
std::optional<Heartbeat> decode_heartbeat(std::string_view bytes) {
  const auto lines = base::split(bytes.substr(0, kHeartbeatBytesMax), '\n');
  const auto value_of = [&lines](std::string_view label) {
    for (const std::string_view line : lines) {
      if (line.starts_with(label)) return line.substr(label.size());
    }
    return std::string_view();
  };
  const auto timeout_ms = parse_owner_digits(value_of(kOwnerTimeoutLabel));
  if (!timeout_ms || *timeout_ms > kOwnerTimeoutMsMax) return std::nullopt;
  return Heartbeat{.timeout = std::chrono::milliseconds(*timeout_ms),
                   .session = base::Uuid::parse(value_of("session=")).value_or(base::Uuid()),
                   .settled_ms = parse_owner_digits(value_of("settled.ms=")).value_or(0),
                   .place = std::string(value_of("place="))};
}

base::Duration OwnerObject::lease_left_at_most(base::Duration timeout) const {
  if (MUTANT("tier-restore-ignores-lease")) return {};
  return std::clamp<base::Duration>(timeout - age + kHeartbeatAgeError, {}, timeout);
}

base::Duration OwnerObject::lease_left_at_least(base::Duration timeout) const {
  // A heartbeat from the future shows that the clock was set back, so its age is unknown.
  if (age < -kHeartbeatAgeError) return {};
  return std::clamp<base::Duration>(timeout - age - kHeartbeatAgeError, {}, timeout);
}

const OwnerObject* Owners::own() const { return first_owner_object(*this, false, true); }

const OwnerObject* Owners::other_owner() const { return first_owner_object(*this, false, false); }

const OwnerObject* Owners::owner() const {
  const OwnerObject* ours = own();
  const OwnerObject* theirs = other_owner();
  if (ours == nullptr || theirs == nullptr) return ours != nullptr ? ours : theirs;
  if (MUTANT("tier-old-owner-goes-on")) return ours;
  return ours->name.generation > theirs->name.generation ? ours : theirs;
}

const OwnerObject* Owners::rival() const {
  const OwnerObject* claim = first_owner_object(*this, true, false);
  const std::int64_t owned = owner() == nullptr ? 0 : owner()->name.generation;
  return claim != nullptr && claim->name.generation > owned ? claim : nullptr;
}

base::Uuid Owners::newest_session() const {
  return sessions.empty() ? base::Uuid() : sessions.rbegin()->first;
}

void Owners::drop_unclaimed() {
  if (first_owner_object(*this, true, true) != nullptr) return;
  std::erase_if(objects, [this](const OwnerObject& each) { return each.name.owner_id == self; });
}

// The brokers of one cluster claim independently, and agree because their own claim is reused.
std::int64_t Owners::next_generation(std::int64_t floor) const {
  std::int64_t next = floor + 1;
  for (const OwnerObject& each : objects)
    next = std::max(next, each.name.generation + (each.name.owner_id == self ? 0 : 1));
  return next;
}

bool Owners::has_won(std::int64_t generation) const {
  return MUTANT("tier-claim-ignores-rival") ||
         std::ranges::none_of(objects, [&](const OwnerObject& each) {
           return each.name.owner_id != self && each.name.generation >= generation;
         });
}

}  // namespace broker::tier
