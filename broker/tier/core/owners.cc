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

std::string encode_owner_timeout(base::Duration timeout) {
  return std::string(kOwnerTimeoutLabel) + std::to_string(timeout / std::chrono::milliseconds(1)) +
         "\n";
}

// A later release may add lines.
std::optional<base::Duration> decode_owner_timeout(std::string_view bytes) {
  if (!bytes.starts_with(kOwnerTimeoutLabel)) return std::nullopt;
  bytes.remove_prefix(kOwnerTimeoutLabel.size());
  const auto timeout_ms = parse_owner_digits(bytes.substr(0, bytes.find('\n')));
  if (!timeout_ms || *timeout_ms > kOwnerTimeoutMsMax) return std::nullopt;
  return std::chrono::milliseconds(*timeout_ms);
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
