// What the relocation needs to know of one partition of coordinators, from one reading of its log:
// the newest records of the ids that leave it, and how transactions ended in it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/moldau_relocate_response.h"

namespace broker {

// With a producer: an offset within a transaction that has not ended in this partition.
using MovedRecord = wire::MoldauRelocateResponse::Entry;

class Leavers {
 public:
  struct Place {
    bool of_groups = true;  // else of transactions
    std::int32_t partition = 0;
    std::int32_t partitions = 1;
    std::int32_t offsets_partitions = 0;  // of __consumer_offsets; 0: there is none
  };
  explicit Leavers(Place place) : place_(place) {}

  // Every batch of the log, in order. Returns what is wrong with it, if anything.
  std::string take(const record::BatchView& batch);

  // For the partner, in the order of the log.
  std::vector<MovedRecord> leaving() const;
  // Open transactions that stay and have to be written again: their groups may move.
  std::vector<MovedRecord> widened() const;
  // What is to be written here for a record of the partner; nothing if its transaction was aborted.
  std::optional<MovedRecord> arriving(MovedRecord record) const;
  // What ends the ids that have left.
  std::vector<MovedRecord> tombstones() const;

 private:
  struct Newest {
    std::uint64_t order = 0;
    base::Bytes value;
  };
  using ByKey = std::map<base::Bytes, Newest>;
  struct Producer {
    base::ProducerEpoch epoch{-1};
    bool committed = false;  // its last batch is a marker that says so
  };
  void take(const record::BatchView& batch, base::BytesView key,
            std::optional<base::BytesView> value);
  void end_transaction(base::ProducerId producer, bool commit);
  std::optional<base::Bytes> with_partners(base::BytesView key, base::BytesView value) const;

  const Place place_;
  std::uint64_t order_ = 0;
  ByKey settled_;
  std::map<base::ProducerId, ByKey> pending_;
  std::map<base::ProducerId, Producer> producers_;
  std::map<base::Bytes, base::Bytes> widened_;
  std::set<base::Bytes> to_clear_;
};

}  // namespace broker
