// Decides when the forwarded batches of one partition are sent, sent again or given up, so that no
// batch is stored ahead of an earlier one of its producer. It holds no bytes. The caller sends the
// batches that are in flight at one time over one connection, and reports their answers in order.
//
//   add() --> waiting --send()--> in flight --on_answer()--> stored --remove_stored()-->
//                ^                    |
//                +----- returned <----+      (they wait again once nothing is in flight)
//
// All batches without a producer ID count as those of one producer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/link/core/forward_answer.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/wire/error_code.h"

namespace broker {

class ForwardQueue {
 public:
  struct Batch {
    std::uint64_t id = 0;  // The IDs grow in the order of arrival.
    BatchFingerprint fingerprint;
    base::Instant arrived_at;
    base::Instant deadline;
  };
  // The producer of this batch is to be told so. Each batch fails at most once.
  struct Failure {
    std::uint64_t id = 0;
    wire::ErrorCode error = wire::ErrorCode::kNone;
    std::string reason;
  };
  using Failures = std::vector<Failure>;
  // This is the producer's last batch in the mirror's log.
  struct LastMirrored {
    base::ProducerEpoch epoch;
    std::int32_t sequence = -1;
  };

  // `now` is when this broker began to lead the partition.
  explicit ForwardQueue(base::Instant now);

  // Returns whether a batch before this one is missing and will probably be sent again. The source
  // would take this one instead if it does not know the producer.
  bool is_early(const BatchFingerprint& batch, std::optional<LastMirrored> mirrored,
                base::Instant now) const;
  void add(const Batch& batch) { waiting_.push_back({.batch = batch}); }
  // A batch of this producer has failed, so its later batches may be early.
  void note_failure(base::ProducerId producer, base::Instant now);

  // While the queue `is_held`, it only sends what is needed to learn the fate of earlier attempts.
  bool can_send(bool is_held, base::Instant now) const;
  const Batch& next_to_send() const { return waiting_.front().batch; }
  Batch send();
  // Returns the batch that the next answer is about.
  const Batch& oldest_in_flight() const { return in_flight_.front().batch; }
  Failures on_answer(const ForwardAnswer& answer, base::Instant now);
  void remove_stored(std::uint64_t id) { stored_.erase(id); }
  // Delays the next attempt. Batches that time out meanwhile fail with this reason.
  void back_off(std::string reason, base::Instant now);
  bool is_backing_off(base::Instant now) const { return now < retry_at_; }

  Failures expire(base::Instant now);
  // Fails all batches that are not stored. Those in flight stay until their answers arrive.
  Failures give_up(const std::string& reason, base::Instant now);
  // Removes the waiting batches, and returns their IDs in order.
  std::vector<std::uint64_t> take_waiting();

  std::size_t size() const;
  bool has_waiting() const { return !waiting_.empty(); }
  bool has_in_flight() const { return !in_flight_.empty(); }
  bool has_stored() const { return !stored_.empty(); }
  // Returns whether the oldest batch that is not stored has waited for kForwardStalledAfter.
  bool is_stalled(base::Instant now) const;
  std::uint64_t sent_count() const { return sent_count_; }
  // Returns how many attempts have told all that they ever will. While the source may have stored a
  // batch that is going to be sent again, the count stays behind.
  std::uint64_t settled_count() const {
    return uncertain_count_ > 0 ? 0 : sent_count_ - in_flight_.size();
  }

 private:
  struct Entry {
    Batch batch;
    bool is_uncertain = false;  // An earlier attempt may have stored it.
    bool has_failed = false;    // It is in flight, but its producer has had an error.
  };
  struct Producer {
    base::ProducerEpoch stored_epoch{-1};  // The source has acknowledged a batch of this epoch.
    base::Instant known_until{};
    base::Instant early_until{};
  };
  // It maps a producer to the ID of its first batch that has failed.
  using FirstFailed = std::map<base::ProducerId, std::uint64_t>;

  // Visits the batches in the order of their arrival.
  template <class Visit>
  void for_each_unstored(Visit visit) const {
    for (const Entry& entry : returned_) visit(entry);
    for (const Entry& entry : in_flight_) visit(entry);
    for (const Entry& entry : waiting_) visit(entry);
  }
  Producer* remember(base::ProducerId producer, base::Instant now);
  bool has_returned(base::ProducerId producer) const;
  void on_stored(const Entry& entry, base::Instant now);
  void on_not_stored(Entry entry, const ForwardAnswer& answer, base::Instant now,
                     Failures& failures);
  void fail(Entry& entry, wire::ErrorCode error, std::string reason, base::Instant now,
            Failures& failures);
  void fail_from(const FirstFailed& first, const std::string& reason, base::Instant now,
                 Failures& failures);

  std::deque<Entry> waiting_;
  std::deque<Entry> in_flight_;
  std::vector<Entry> returned_;
  std::map<std::uint64_t, Batch> stored_;
  std::map<base::ProducerId, Producer> producers_;
  base::Instant early_until_;  // This counts for all producers.
  base::Instant forget_at_{};
  std::size_t uncertain_count_ = 0;
  std::uint64_t sent_count_ = 0;
  base::Instant retry_at_{};
  base::Duration pause_{};
  std::string trouble_;  // It says why the last attempt failed.
};

}  // namespace broker
