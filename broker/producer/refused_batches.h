// Remembers which batches of one connection were refused and will come again. A partition accepts
// any sequence of a producer that it does not know, so the next batch in flight would overtake such
// a batch, and some clients then take the refused one for acknowledged. This is a core.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

class RefusedBatches {
 public:
  // A client that has not repeated a batch after Kafka's request.timeout.ms has given it up.
  static constexpr base::Duration kMemory = std::chrono::seconds(30);
  // Beyond this many, every batch of the connection counts as following a refused one for a while.
  static constexpr std::size_t kCountMax = 256;

  struct Key {
    base::ProducerId producer_id;
    base::ProducerEpoch epoch;
    std::uint32_t topic_hash = 0;
    std::int32_t partition = 0;
    bool is_transactional = false;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  bool empty() const { return busy_until_ == base::Instant(); }

  void note(const Key& key, std::int32_t sequence, base::Instant now) {
    busy_until_ = now + kMemory;
    if (const auto found = refused_.find(key); found != refused_.end()) {
      // An abort gives up refused batches. That shows when a later one comes again without them.
      if (key.is_transactional) found->second.sequence = sequence;
      return;
    }
    if (refused_.size() == kCountMax && now >= full_until_) {
      std::erase_if(refused_, [&](const auto& each) { return now >= each.second.until; });
      if (refused_.size() == kCountMax) full_until_ = busy_until_;
    }
    if (refused_.size() < kCountMax) refused_.emplace(key, Refusal{sequence, busy_until_});
  }

  // This is called for each batch that arrives. It forgets the refusal of a batch that is back.
  bool follows_refused(const Key& key, std::int32_t sequence, base::Instant now) {
    if (now >= busy_until_) *this = {};
    const auto found = refused_.find(key);
    if (found == refused_.end()) return now < full_until_;
    if (sequence > found->second.sequence && now < found->second.until) return true;
    refused_.erase(found);
    return false;
  }

 private:
  struct Refusal {
    std::int32_t sequence = 0;
    base::Instant until;
  };
  std::map<Key, Refusal> refused_;
  base::Instant busy_until_{};
  base::Instant full_until_{};
};

}  // namespace broker
