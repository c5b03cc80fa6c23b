// Computes what a follower stores for a batch that no replica has intact. The header of such a
// batch cannot be trusted to begin or end a transaction: a wrong producer ID would hold back the
// last stable offset forever, and a wrong marker would expose aborted records. The leader applied
// the batch while it was intact, so its list of aborted transactions decides. The function is pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "broker/producer/producer_states.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/record/batch_view.h"

namespace broker {

// This identifies an aborted transaction, as a fetch response does.
struct AbortedStart {
  base::ProducerId producer_id;
  base::Offset first_offset;
  friend bool operator==(const AbortedStart&, const AbortedStart&) = default;
};

struct TxnEvidence {
  // `at` has the leader's aborted transactions that have not ended before the batch, and `behind`
  // those that have not ended with it. Each is unset while the leader has an older open
  // transaction.
  std::optional<std::vector<AbortedStart>> at;
  std::optional<std::vector<AbortedStart>> behind;
  std::int64_t next_producer_id = 0;  // of the cluster
};

// `producers` has applied everything before the batch. The result has the size of the batch. It is
// an intact batch for a transaction marker, and still damaged otherwise. The error says why the
// batch cannot be copied at present.
std::expected<base::Bytes, std::string> copy_of_damaged(const record::BatchView& batch,
                                                        const ProducerStates& producers,
                                                        const TxnEvidence& evidence);

}  // namespace broker
