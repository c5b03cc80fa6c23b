#include "broker/link/core/forward_queue.h"

#include <algorithm>
#include <utility>

#include "broker/link/core/limits.h"
#include "common/base/check.h"
#include "common/base/mutant.h"
#include "common/record/batch_view.h"

namespace broker {
namespace {

// Returns whether the batch follows `last` or repeats an earlier one. Sequences count modulo 2^31.
bool leaves_no_gap_after(std::int32_t last, const BatchFingerprint& batch) {
  const std::uint32_t ahead =
      (static_cast<std::uint32_t>(batch.first_sequence) - static_cast<std::uint32_t>(last)) &
      0x7fffffffU;
  return ahead <= 1 || ahead >= 0x40000000U;
}

bool continues_forwarded(const BatchFingerprint& earlier, const BatchFingerprint& batch) {
  return earlier.producer_id == batch.producer_id &&
         earlier.producer_epoch == batch.producer_epoch &&
         record::add_sequence(earlier.first_sequence, earlier.offset_count) == batch.first_sequence;
}

// Java and librdkafka retry both errors. The first tells them that the batch may be stored.
wire::ErrorCode retriable_forward_error(bool may_be_stored) {
  return may_be_stored ? wire::ErrorCode::kRequestTimedOut : wire::ErrorCode::kNotEnoughReplicas;
}

}  // namespace

ForwardQueue::ForwardQueue(base::Instant now) : early_until_(now + kForwardEarlyBatchWindow) {}

// ---- admitting

bool ForwardQueue::is_early(const BatchFingerprint& batch, std::optional<LastMirrored> mirrored,
                            base::Instant now) const {
  if (!batch.is_idempotent() || batch.first_sequence <= 0) return false;
  if (MUTANT("link-forwards-out-of-order")) return false;
  const auto producer = producers_.find(batch.producer_id);
  const bool has_failed = producer != producers_.end() && now < producer->second.early_until;
  if (!has_failed && now >= early_until_) return false;
  if (mirrored && (mirrored->epoch > batch.producer_epoch ||
                   (mirrored->epoch == batch.producer_epoch &&
                    leaves_no_gap_after(mirrored->sequence, batch)))) {
    return false;
  }
  const auto precedes = [&](const Entry& entry) {
    return !entry.has_failed && continues_forwarded(entry.batch.fingerprint, batch);
  };
  const auto is_stored_before = [&](const auto& stored) {
    return continues_forwarded(stored.second.fingerprint, batch);
  };
  return std::none_of(waiting_.rbegin(), waiting_.rend(), precedes) &&
         std::ranges::none_of(in_flight_, precedes) && std::ranges::none_of(returned_, precedes) &&
         std::none_of(stored_.rbegin(), stored_.rend(), is_stored_before);
}

void ForwardQueue::note_failure(base::ProducerId producer, base::Instant now) {
  if (producer.value() < 0) return;
  Producer* known = remember(producer, now);
  (known != nullptr ? known->early_until : early_until_) = now + kForwardEarlyBatchWindow;
}

ForwardQueue::Producer* ForwardQueue::remember(base::ProducerId producer, base::Instant now) {
  if (now >= forget_at_) {
    forget_at_ = now + kForwardEarlyBatchWindow;
    std::erase_if(producers_, [now](const auto& each) {
      return now >= each.second.known_until && now >= each.second.early_until;
    });
  }
  if (producers_.size() >= kForwardProducersMax && !producers_.contains(producer)) return nullptr;
  return &producers_[producer];
}

// ---- sending

bool ForwardQueue::can_send(bool is_held, base::Instant now) const {
  if (waiting_.empty() || !returned_.empty() || is_backing_off(now)) return false;
  if (is_held && (uncertain_count_ == 0 || std::ranges::none_of(waiting_, &Entry::is_uncertain)))
    return false;
  const BatchFingerprint& next = waiting_.front().batch.fingerprint;
  if (!next.is_idempotent() || MUTANT("link-forwards-out-of-order")) return true;
  // The source refuses a batch behind a failed one only if it knows the producer.
  const auto producer = producers_.find(next.producer_id);
  if (producer != producers_.end() && now < producer->second.known_until &&
      producer->second.stored_epoch == next.producer_epoch) {
    return true;
  }
  return std::ranges::none_of(in_flight_, [&](const Entry& entry) {
    return entry.batch.fingerprint.producer_id == next.producer_id;
  });
}

ForwardQueue::Batch ForwardQueue::send() {
  CHECK(!waiting_.empty());
  in_flight_.push_back(waiting_.front());
  waiting_.pop_front();
  ++sent_count_;
  return in_flight_.back().batch;
}

void ForwardQueue::back_off(std::string reason, base::Instant now) {
  trouble_ = std::move(reason);
  if (is_backing_off(now)) return;
  pause_ = std::clamp<base::Duration>(2 * pause_, kForwardPauseMin, kForwardPauseMax);
  retry_at_ = now + pause_;
}

// ---- answers

ForwardQueue::Failures ForwardQueue::on_answer(const ForwardAnswer& answer, base::Instant now) {
  CHECK(!in_flight_.empty());
  Entry entry = in_flight_.front();
  in_flight_.pop_front();
  Failures failures;
  const BatchFingerprint& batch = entry.batch.fingerprint;
  const bool is_stored = answer.kind == ForwardAnswer::Kind::kStored;
  const bool may_be_stored = is_stored || answer.kind == ForwardAnswer::Kind::kUncertain;
  if (is_stored) {
    on_stored(entry, now);
  } else if (!entry.has_failed) {
    on_not_stored(entry, answer, now, failures);
  }
  // Another attempt at an earlier batch without a producer ID would store it behind this one.
  if (may_be_stored && !batch.is_idempotent() && has_returned(batch.producer_id))
    fail_from({{batch.producer_id, 0}}, trouble_, now, failures);
  if (in_flight_.empty()) {
    waiting_.insert(waiting_.begin(), returned_.begin(), returned_.end());
    returned_.clear();
  }
  return failures;
}

void ForwardQueue::on_stored(const Entry& entry, base::Instant now) {
  const BatchFingerprint& batch = entry.batch.fingerprint;
  if (Producer* known = batch.is_idempotent() ? remember(batch.producer_id, now) : nullptr) {
    known->stored_epoch = batch.producer_epoch;
    known->known_until = now + kForwardEarlyBatchWindow;
  }
  if (returned_.empty()) {
    pause_ = {};
    trouble_.clear();
  }
  if (entry.is_uncertain) --uncertain_count_;
  if (!entry.has_failed) stored_.emplace(entry.batch.id, entry.batch);
}

void ForwardQueue::on_not_stored(Entry entry, const ForwardAnswer& answer, base::Instant now,
                                 Failures& failures) {
  using Kind = ForwardAnswer::Kind;
  const base::ProducerId producer = entry.batch.fingerprint.producer_id;
  const bool is_idempotent = entry.batch.fingerprint.is_idempotent();
  if (answer.kind == Kind::kOutOfOrder && has_returned(producer)) return returned_.push_back(entry);
  if (answer.kind == Kind::kNotStored || (answer.kind == Kind::kUncertain && is_idempotent)) {
    if (answer.kind == Kind::kUncertain && !std::exchange(entry.is_uncertain, true))
      ++uncertain_count_;
    back_off(answer.reason, now);
    return returned_.push_back(entry);
  }
  if (answer.kind == Kind::kRejected || answer.kind == Kind::kOutOfOrder) {
    fail(entry, answer.error, answer.reason, now, failures);
    // The producer drops this batch. Later ones depend on it only through their sequences.
    if (!is_idempotent) return;
  } else {
    back_off(answer.reason, now);
    fail(entry, retriable_forward_error(answer.kind == Kind::kUncertain || entry.is_uncertain),
         answer.reason, now, failures);
  }
  fail_from({{producer, entry.batch.id}}, "an earlier batch has failed, because " + answer.reason,
            now, failures);
}

bool ForwardQueue::has_returned(base::ProducerId producer) const {
  return std::ranges::any_of(returned_, [producer](const Entry& entry) {
    return entry.batch.fingerprint.producer_id == producer;
  });
}

// ---- giving up

ForwardQueue::Failures ForwardQueue::expire(base::Instant now) {
  Failures failures;
  std::erase_if(stored_, [&](const auto& stored) {
    if (now < stored.second.deadline) return false;
    note_failure(stored.second.fingerprint.producer_id, now);
    failures.push_back({stored.first, retriable_forward_error(true),
                        "the source has stored it, but it has not reached the mirror in time"});
    return true;
  });
  FirstFailed first;
  for_each_unstored([&](const Entry& entry) {
    if (!entry.has_failed && now >= entry.batch.deadline)
      first.emplace(entry.batch.fingerprint.producer_id, entry.batch.id);
  });
  if (!first.empty())
    fail_from(first, trouble_.empty() ? "it has timed out" : trouble_, now, failures);
  return failures;
}

ForwardQueue::Failures ForwardQueue::give_up(const std::string& reason, base::Instant now) {
  FirstFailed first;
  for_each_unstored([&](const Entry& entry) {
    first.emplace(entry.batch.fingerprint.producer_id, entry.batch.id);
  });
  Failures failures;
  fail_from(first, reason, now, failures);
  return failures;
}

void ForwardQueue::fail(Entry& entry, wire::ErrorCode error, std::string reason, base::Instant now,
                        Failures& failures) {
  entry.has_failed = true;
  if (std::exchange(entry.is_uncertain, false)) --uncertain_count_;
  note_failure(entry.batch.fingerprint.producer_id, now);
  failures.push_back({entry.batch.id, error, std::move(reason)});
}

// Fails each of these producers' batches from the given one on, so that it sends them all again.
void ForwardQueue::fail_from(const FirstFailed& first, const std::string& reason, base::Instant now,
                             Failures& failures) {
  const auto fail_if_later = [&](Entry& entry, bool is_in_flight) {
    const auto found = first.find(entry.batch.fingerprint.producer_id);
    if (entry.has_failed || found == first.end() || entry.batch.id < found->second) return;
    fail(entry, retriable_forward_error(is_in_flight || entry.is_uncertain), reason, now, failures);
  };
  for (Entry& entry : returned_) fail_if_later(entry, false);
  for (Entry& entry : in_flight_) fail_if_later(entry, true);
  for (Entry& entry : waiting_) fail_if_later(entry, false);
  const auto has_failed = [](const Entry& entry) { return entry.has_failed; };
  std::erase_if(returned_, has_failed);
  std::erase_if(waiting_, has_failed);
}

std::vector<std::uint64_t> ForwardQueue::take_waiting() {
  std::vector<std::uint64_t> ids;
  ids.reserve(waiting_.size());
  for (const Entry& entry : std::exchange(waiting_, {})) {
    if (entry.is_uncertain) --uncertain_count_;
    ids.push_back(entry.batch.id);
  }
  return ids;
}

std::size_t ForwardQueue::size() const {
  return waiting_.size() + in_flight_.size() + returned_.size() + stored_.size();
}

bool ForwardQueue::is_stalled(base::Instant now) const {
  const Entry* oldest = nullptr;
  if (!waiting_.empty()) oldest = &waiting_.front();
  if (!in_flight_.empty()) oldest = &in_flight_.front();
  if (!returned_.empty()) oldest = &returned_.front();
  return oldest != nullptr && now - oldest->batch.arrived_at >= kForwardStalledAfter;
}

}  // namespace broker
