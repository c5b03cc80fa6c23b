// Appends to the registry's topic on the condition that no other gateway has appended since the
// reader's position. All gateways share one idempotent producer ID, so the partition's leader
// accepts each sequence number only once. One task uses it at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/bytes.h"
#include "common/io/clock.h"
#include "gateway/registry/records.h"
#include "gateway/subjects/topic_reader.h"

namespace gateway {

class TopicWriter {
 public:
  // A replication factor of -1 stands for three, or one on each broker of a smaller cluster.
  TopicWriter(client::Client& client, const io::Clock& clock, base::Diag& diag, TopicReader& reader,
              std::int16_t replication_factor)
      : client_(client),
        clock_(clock),
        diag_(diag),
        reader_(reader),
        replication_factor_(replication_factor) {}

  // Creates the topic if it is missing, and fails if it would lose schemas.
  io::Task<registry::Try<void>> prepare(base::Instant until);

  // Writes the records as one batch, and returns true once the reader has applied them. It returns
  // false if the log went on without them, and they can then never be written. After kTimeout the
  // outcome is unknown.
  io::Task<registry::Try<bool>> append(registry::Records records, base::Instant until);

 private:
  io::Task<client::Try<void>> create_topic(base::Instant until);
  io::Task<client::Try<void>> create_with(std::int16_t replicas, base::Instant until);
  io::Task<client::Try<void>> check_topic(base::Instant until);
  base::Bytes batch_of(const registry::Records& records, WritePosition position) const;
  io::Task<client::Try<void>> produce(base::BytesView batch, base::Instant until);

  client::Client& client_;
  const io::Clock& clock_;
  base::Diag& diag_;
  TopicReader& reader_;
  const std::int16_t replication_factor_;
  std::optional<base::Instant> checked_at_;
  std::uint64_t checked_generation_ = 0;
};

// Returns the failure of a request that could not read the topic.
std::unexpected<registry::Failure> unreadable(const TopicReader& reader,
                                              const client::Error& error);

}  // namespace gateway
