// What the applications have written and done, and which losses the operator was told of. It judges
// what they read, and knows nothing of the clusters' insides.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/client/record.h"
#include "tests/sim/node/cluster_facts.h"

namespace sim::product {

enum class Fate : std::uint8_t {
  kUncommitted,  // Nobody has asked to commit it, so it is open or aborted.
  kInDoubt,
  kCommitted,
};

// A restore gives the records of a compacted topic new offsets, which lie before all later ones.
inline constexpr std::int64_t kRestoredOffset = -1;

struct Write {
  std::size_t id = 0;  // The record's value begins with it.
  client::TopicPartition partition;
  std::string key;  // An invoice has the ID of its order here.
  bool is_tombstone = false;
  bool is_transactional = false;
  std::shared_ptr<Fate> fate;          // The writes of a transaction share it.
  std::optional<std::int64_t> offset;  // The acknowledgement had it.

  bool is_named_lost = false;     // A command or a health finding has said that it may be lost.
  bool is_named_skipped = false;  // Consumers have skipped it, even if a mirror still has it.
  bool may_be_deleted = false;
  bool is_deleted = false;
  bool is_at_both_sites = false;  // It has survived a promotion or a failover.
  bool may_be_repeated = false;   // It is older than a failover or a restore.
  bool is_done = false;           // A worker has done this job.

  bool is_owed() const { return offset && *fate == Fate::kCommitted && !is_named_lost; }
  std::string to_string() const;
};

// What a consumer with read_committed has got from a whole topic.
struct Contents {
  std::multiset<std::size_t> ids;
  std::map<std::string, std::size_t> table;  // It has the last write of each key that exists.
  std::vector<std::int64_t> ends;            // These are the last stable offsets.
};

class Ledger {
 public:
  explicit Ledger(Facts& facts) : facts_(facts) {}

  Write& add(Write write);
  std::vector<Write*> writes_to(const std::string& topic);
  // Returns the write of a record that has a value.
  Write& find(const client::FetchedRecord& record);
  // Does the same for a reader with read_committed, and fails the run if it must not get the
  // record.
  Write& find_committed(const client::FetchedRecord& record);

  // A negative partition stands for all. Returns the writes that have these offsets so far.
  std::vector<Write*> name_lost(const client::TopicPartition& partition, std::int64_t start,
                                std::int64_t end);
  // The partition now ends there, and a transaction that was open at that offset is aborted.
  void name_cut(const client::TopicPartition& partition, std::int64_t end);
  // A failover or a restore makes consumers repeat records, and may undo the last deletions.
  void on_disaster();

  // These describe the first thing that is wrong, or return "".
  std::string wrong_record(const std::string& topic, const Contents& contents);
  std::string wrong_key(const Contents& keyed);
  std::string wrong_invoice(const Contents& orders, const Contents& invoices, bool is_exactly_once);
  std::string undone_job(const Contents& jobs);

  // The records have survived, so the losses that were named so far no longer excuse them.
  void confirm(const Contents& contents);

 private:
  Facts& facts_;
  std::deque<Write> writes_;  // The index is the ID.
};

}  // namespace sim::product
