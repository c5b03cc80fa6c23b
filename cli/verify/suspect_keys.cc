#include "cli/verify/suspect_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace cli {

BrokerIds brokers_of(ReplicaMask mask, const BrokerIds& brokers) {
  BrokerIds selected;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    if (mask[i]) selected.push_back(brokers[i]);
  }
  return selected;
}

SuspectKeys::SuspectKeys(BrokerIds brokers, std::size_t count_max)
    : brokers_(std::move(brokers)), count_max_(count_max) {}

void SuspectKeys::collect(const CommittedRecord& record, ReplicaMask holders) {
  auto& shared = last_shared_.try_emplace(record.leader_epoch, -1).first->second;
  if (holders.count() == brokers_.size()) shared = std::max(shared, record.offset);
  if (record.key_hash < hash_min_ || record.key_hash > hash_max_) return;
  if (holders.count() == brokers_.size()) return forget(record.key_hash);
  suspects_[record.key_hash] = {.offset = record.offset,
                                .leader_epoch = record.leader_epoch,
                                .is_transactional = record.is_transactional,
                                .holders = holders};
  if (suspects_.size() <= count_max_) return;
  hash_max_ = suspects_.rbegin()->first - 1;
  forget(hash_max_ + 1);
}

void SuspectKeys::confirm(const CommittedRecord& record, ReplicaMask holders) {
  const auto found = suspects_.find(record.key_hash);
  if (found == suspects_.end()) return;
  Suspect& suspect = found->second;
  // The newest record may be gone by the time this reading reaches it. It has replaced the older
  // ones all the same.
  if (record.offset < suspect.offset) holders &= ~suspect.holders;
  suspect.with_value =
      record.has_value ? suspect.with_value | holders : suspect.with_value & ~holders;
}

void SuspectKeys::remember_name(std::uint64_t key_hash, std::string_view key) {
  if (names_.size() == kShownKeysMax) return;
  const auto found = suspects_.find(key_hash);
  if (found != suspects_.end() && found->second.with_value.any())
    names_.try_emplace(key_hash, key.substr(0, kShownKeyBytesMax));
}

// A replica misses a tombstone or a marker only if another has already removed it, together with
// what it deleted. So the one that has less is right, whichever leads or has the majority.
ReplicaDifference SuspectKeys::blame(const Suspect& suspect) const {
  using Kind = ReplicaDifference::Kind;
  const auto difference = [&](Kind kind, ReplicaMask wrong) {
    return ReplicaDifference{
        .kind = kind, .brokers = brokers_of(wrong, brokers_), .offset = suspect.offset};
  };
  if ((suspect.holders | suspect.with_value).count() < brokers_.size())
    return difference(Kind::kStaleValue, suspect.with_value);
  // All others have an older value, which is right only if the record was not committed.
  if (suspect.is_transactional) return difference(Kind::kAbortedRecord, suspect.holders);
  if (last_shared_.at(suspect.leader_epoch) > suspect.offset ||
      last_shared_.rbegin()->first == suspect.leader_epoch) {
    return difference(Kind::kMissingRecord, ~suspect.holders);
  }
  ReplicaDifference conflict = difference(Kind::kConflict, suspect.holders);
  conflict.detail = fmt::format(
      "The other replicas lack the record at offset {}. It is among the last of leader epoch {}, "
      "so "
      "it may never have been committed.",
      suspect.offset, suspect.leader_epoch);
  return conflict;
}

bool SuspectKeys::conclude(std::int64_t start, PartitionVerdict& verdict) {
  for (const auto& [key_hash, suspect] : suspects_) {
    if (suspect.with_value.none() || suspect.offset < start) continue;
    ReplicaDifference difference = blame(suspect);
    if (const auto name = names_.find(key_hash); name != names_.end())
      difference.keys.push_back(name->second);
    verdict.add(std::move(difference));
  }
  suspects_.clear();
  if (hash_max_ == UINT64_MAX) return true;
  hash_min_ = std::exchange(hash_max_, UINT64_MAX) + 1;
  return false;
}

}  // namespace cli
