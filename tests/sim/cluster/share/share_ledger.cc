#include "tests/sim/cluster/share/share_ledger.h"

#include <algorithm>

#include "broker/partition/partition.h"

namespace sim {

bool ShareLedger::have_clocks_agreed() const {
  std::set<base::WallMs> times;
  for (const auto& machine : cluster_.brokers) {
    if (machine->serving()) times.insert(machine->broker()->node().clock.wall_ms());
  }
  has_seen_skew_ = has_seen_skew_ || times.size() > 1;
  return !has_seen_skew_;
}

Leadership ShareLedger::leadership_of(const std::string& host, std::int32_t partition) const {
  have_clocks_agreed();
  for (const auto& machine : cluster_.brokers) {
    if (machine->host() != host || !machine->serving()) continue;
    const auto replica = machine->broker()->node().partitions->find(queue_.topic, partition);
    if (replica == nullptr || !replica->bounds().is_leader) break;
    return std::tuple(host, machine->progress().first, replica->bounds().leader_epoch.value());
  }
  return std::nullopt;
}

Leadership ShareLedger::unchanged_leadership(const Delivery& delivery) const {
  if (!delivery.leadership) return std::nullopt;
  const Leadership now = leadership_of(std::get<0>(*delivery.leadership), delivery.partition);
  return now == delivery.leadership ? now : std::nullopt;
}

void ShareLedger::wrong(const Delivery& delivery, const std::string& why) {
  cluster_.facts.wrong("delivery " + std::to_string(delivery.count) + " of offset " +
                       std::to_string(delivery.offset) + " in partition " +
                       std::to_string(delivery.partition) + " " + why);
}

void ShareLedger::delivered(const Delivery& delivery) {
  cluster_.world.trace("delivered", static_cast<std::uint64_t>(delivery.offset),
                       static_cast<std::uint64_t>((100 * delivery.partition) + delivery.count));
  cluster_.facts.history(queue_.topic, delivery.partition).polled(delivery.value, delivery.offset);
  Entry& entry = entries_[{delivery.partition, delivery.offset}];
  const Seen seen{cluster_.world.now(), unchanged_leadership(delivery)};
  if (delivery.count < 1 || delivery.count > queue_.delivery_limit) {
    return wrong(delivery, "is beyond the delivery limit");
  }
  if (entry.finished_at && *entry.finished_at < delivery.asked_at) {
    return wrong(delivery, "follows a confirmed acceptance or rejection");
  }
  // Responses may overtake each other, so only one that arrived before the request is earlier.
  for (const auto& [count, earlier] : entry.deliveries) {
    if (count == delivery.count || (count > delivery.count && earlier.at < delivery.asked_at)) {
      return wrong(delivery, "follows delivery " + std::to_string(count));
    }
  }
  const bool is_latest = entry.deliveries.upper_bound(delivery.count) == entry.deliveries.end();
  if (is_latest && seen.leadership && seen.leadership == entry.not_before.leadership &&
      seen.at < entry.not_before.at) {
    return wrong(delivery, "comes before the end of its delay");
  }
  for (const auto& [count, until] : entry.hidden_until) {
    // Stored times are whole milliseconds.
    if (count < delivery.count && seen.at + std::chrono::milliseconds(2) < until &&
        have_clocks_agreed()) {
      return wrong(delivery, "comes within a stored lock or delay");
    }
  }
  if (delivery.has_stored_lock)
    entry.hidden_until[delivery.count] = delivery.asked_at + queue_.lock;
  entry.deliveries.emplace(delivery.count, seen);
}

void ShareLedger::acknowledging(const Delivery& delivery, AckType type) {
  Entry& entry = entries_[{delivery.partition, delivery.offset}];
  if (type == AckType::kAccept) entry.may_be_accepted = true;
  if (type != AckType::kRenew) entry.hidden_until.erase(delivery.count);
}

void ShareLedger::acknowledged(const Delivery& delivery, AckType type, base::Instant sent_at) {
  Entry& entry = entries_[{delivery.partition, delivery.offset}];
  const base::Instant now = cluster_.world.now();
  // Without the lock, a success may only mean that the window has moved past the record.
  const bool had_lock = unchanged_leadership(delivery) && now < delivery.asked_at + queue_.lock;
  if (type == AckType::kRelease && had_lock) {
    entry.not_before = {sent_at + queue_.redelivery_delay, delivery.leadership};
  }
  if (type == AckType::kAccept && had_lock) entry.is_accepted = true;
  if (type == AckType::kRejectWithReason && had_lock) entry.has_reason = true;
  if (type == AckType::kReleaseWithDelay && had_lock)
    entry.hidden_until[delivery.count] = sent_at + queue_.release_delay;
  if (type == AckType::kRenew && delivery.has_stored_lock) {
    entry.hidden_until[delivery.count] = sent_at + queue_.lock;
    if (entry.finished_at && *entry.finished_at < sent_at)
      wrong(delivery, "was renewed after the record had been finished");
  }
  if ((type == AckType::kAccept || type == AckType::kReject ||
       type == AckType::kRejectWithReason) &&
      !entry.finished_at) {
    entry.finished_at = now;
  }
}

void ShareLedger::held(const Delivery& delivery, base::Instant until) {
  const auto& deliveries = entries_[{delivery.partition, delivery.offset}].deliveries;
  const base::Instant lock_end = std::min(until, delivery.asked_at + queue_.lock);
  for (auto it = deliveries.upper_bound(delivery.count); it != deliveries.end(); ++it) {
    const Seen& next = it->second;
    if (next.leadership && next.leadership == delivery.leadership && next.at < lock_end) {
      return wrong(delivery, "had a second holder within its lock");
    }
  }
}

void ShareLedger::check_outcome(const std::set<Value>& dead_letters) {
  for (std::int32_t partition = 0; partition < queue_.partitions; ++partition) {
    const PartitionHistory& history = cluster_.facts.history(queue_.topic, partition);
    for (const auto& [offset, value] : history.by_offset()) {
      const Entry& entry = entries_[{partition, offset}];
      const bool is_dead = dead_letters.contains(value);
      if (is_dead ? !entry.is_accepted : entry.may_be_accepted || offset < history.deletable())
        continue;
      return cluster_.facts.wrong("offset " + std::to_string(offset) + " in partition " +
                                  std::to_string(partition) +
                                  (is_dead ? " is both accepted and a dead letter"
                                           : " is neither accepted nor a dead letter"));
    }
  }
}

void ShareLedger::check_reasons(const std::set<Value>& dead_letters_without_reason) {
  for (const auto& [at, entry] : entries_) {
    const auto& values = cluster_.facts.history(queue_.topic, at.first).by_offset();
    const auto value = values.find(at.second);
    if (entry.has_reason && value != values.end() &&
        dead_letters_without_reason.contains(value->second)) {
      return cluster_.facts.wrong("the dead letter of offset " + std::to_string(at.second) +
                                  " in partition " + std::to_string(at.first) +
                                  " lacks its reason");
    }
  }
}

void ShareLedger::reset(std::int32_t partition, std::int64_t offset) {
  entries_.erase(entries_.lower_bound({partition, offset}),
                 entries_.lower_bound({partition + 1, 0}));
}

bool ShareLedger::was_delivered(std::int32_t partition, std::int64_t offset) const {
  const auto found = entries_.find({partition, offset});
  return found != entries_.end() && !found->second.deliveries.empty();
}

}  // namespace sim
