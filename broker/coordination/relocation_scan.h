// Collects what the relocation needs from one pass over the log of a coordinator partition: the
// newest records of the IDs that move out, and how its transactions ended. It does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/coordination/load_result.h"
#include "common/base/ids.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/moldau_relocate_response.h"

namespace broker {

// A record with a producer ID is an offset of a transaction that is still open in this partition.
using MovedRecord = wire::MoldauRelocateResponse::Entry;

class RelocationScan {
 public:
  struct Location {
    bool is_offsets_topic = true;  // Otherwise it is __transaction_state.
    std::int32_t partition = 0;
    std::int32_t partitions = 1;
    // This is the partition count of __consumer_offsets, or 0 if that topic does not exist.
    std::int32_t offsets_partitions = 0;
  };
  explicit RelocationScan(Location location) : location_(location) {}

  // Call this for every batch of the log, in order.
  LoadResult add_batch(const record::BatchView& batch);

  // Returns the records for the partner, in the order of the log.
  std::vector<MovedRecord> outgoing() const;
  // Returns the open transactions that stay but must be written again, because their groups may
  // move.
  std::vector<MovedRecord> updated_transactions() const;
  // Returns what to write here for a record of the partner, or nothing if its transaction was
  // aborted.
  std::optional<MovedRecord> incoming(MovedRecord record) const;
  // Returns the tombstones for the IDs that have moved out.
  std::vector<MovedRecord> tombstones() const;

 private:
  struct Newest {
    std::uint64_t order = 0;
    base::Bytes value;
  };
  using ByKey = std::map<base::Bytes, Newest>;
  struct Producer {
    base::ProducerEpoch epoch{-1};
    bool committed = false;  // Its last batch is a commit marker.
  };
  void add_record(const record::BatchView& batch, base::BytesView key,
                  std::optional<base::BytesView> value);
  void end_transaction(base::ProducerId producer, bool commit);
  std::optional<base::Bytes> with_partners(base::BytesView key, base::BytesView value) const;

  const Location location_;
  std::uint64_t order_ = 0;
  ByKey committed_;
  std::map<base::ProducerId, ByKey> pending_;
  std::map<base::ProducerId, Producer> producers_;
  std::map<base::Bytes, base::Bytes> updated_transactions_;
  std::set<base::Bytes> to_delete_;
};

}  // namespace broker
