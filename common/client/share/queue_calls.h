// Uses a share group without a session or membership, by Moldau's own APIs. Records are locked for
// a holder, which is a random ID, so whoever knows that ID can acknowledge them. Apache Kafka lacks
// these APIs, and the calls then fail with Error::Kind::kUnsupported.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/uuid.h"
#include "common/client/client.h"
#include "common/client/share/acquired_records.h"
#include "common/wire/msg/moldau_share_receive_response.h"

namespace client {

// A topic as one share group sees it.
struct Queue {
  std::string group;
  std::shared_ptr<const TopicInfo> topic;
};

// Creates the group if necessary, and waits until it has state for all partitions of the topic.
// With `reads_existing`, those that are new to the group start at their beginning.
io::Task<Try<void>> try_subscribe(Client& client, Queue queue, base::Instant until,
                                  bool reads_existing = false);

struct QueueReceive {
  std::int32_t leader = -1;
  std::vector<std::int32_t> partitions;
  base::Uuid holder;
  std::int32_t records_max = 0;  // With zero, the leader only reports where records are available.
  std::int32_t bytes_max = 1;
  std::chrono::milliseconds wait{0};
  std::chrono::milliseconds lock{0};  // Zero means the group's duration.
};
// Makes one attempt. The partitions of the response have errors of their own.
io::Task<Try<Reply<wire::MoldauShareReceiveResponse>>> try_receive(Client& client, Queue queue,
                                                                   QueueReceive receive);

// Offsets that a holder has acquired. Both ends are included.
struct HeldRange {
  base::Uuid holder;
  std::int32_t partition = 0;
  std::int64_t first = 0;
  std::int64_t last = 0;
  Acknowledgement type = Acknowledgement::kAccept;
};
// Each member is for one type of acknowledgement.
struct AcknowledgeDetails {
  std::chrono::milliseconds lock{0};  // Zero means the group's duration.
  std::chrono::milliseconds delay{0};
  std::string reason;
};
struct Acknowledged {
  std::vector<Try<void>> results;     // There is one for each range.
  std::chrono::milliseconds lock{0};  // Renewed locks last so long.
};
// Acknowledges the ranges, and follows their leaders until `until`. Each range succeeds or fails
// alone. Ranges of one holder must not overlap.
io::Task<Acknowledged> acknowledge(Client& client, Queue queue, std::vector<HeldRange> ranges,
                                   AcknowledgeDetails details, base::Instant until);

}  // namespace client
