// Produces records as a caller, with acks=all. All requests of a caller share one idempotent
// producer and its batches. Keys are partitioned as Java's producer does it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "common/client/producer/producer.h"
#include "gateway/api/call.h"
#include "gateway/api/services.h"

namespace gateway {

using client::Produced;

struct NotProduced {
  Failure failure;            // Its code is a plain HTTP status.
  bool is_retriable = false;  // The same record may succeed later.
  // A broker got the record but did not acknowledge it, so it may be in the topic. The gateway does
  // not send it again.
  bool may_be_written = false;
};

using ProduceResult = std::expected<Produced, NotProduced>;

// It is a state of its Caller.
struct SharedProducer {
  explicit SharedProducer(Caller& caller);
  client::Producer sender;
  std::size_t unacknowledged_size = 0;
};

// Returns a result for each record, in their order. Records of one partition are written in that
// order. If the call as a whole fails, nothing was written: the topic is unknown (404) or denied
// (403), the cluster is unavailable (503), or too many records are waiting (429 or 503). A missing
// topic is created if the brokers create topics automatically. Records that have to wait are
// dropped if `exchange` is given and its client has gone.
io::Task<Try<std::vector<ProduceResult>>> produce(Services& services, Caller& caller,
                                                  std::string topic,
                                                  std::vector<client::OutgoingRecord> records,
                                                  const http::Exchange* exchange = nullptr);

// Bounds the memory and the time that the encoding of one request takes. The defaults of a schema
// can make a record much longer than its JSON. The records count as waiting while the budget
// exists, so it is destroyed before they are produced. Its arguments outlive it.
class EncodingBudget {
 public:
  EncodingBudget(Services& services, Caller& caller) : services_(services), caller_(caller) {}
  EncodingBudget(const EncodingBudget&) = delete;
  EncodingBudget& operator=(const EncodingBudget&) = delete;
  ~EncodingBudget();

  // Counts more bytes, and lets other tasks run if that is due. The failure is 413, 429 or 503.
  io::Task<Try<void>> spend(std::size_t size);

 private:
  Services& services_;
  Caller& caller_;
  const base::Instant started_ = services_.clock.now();
  base::Instant resumed_ = started_;
  std::size_t size_ = 0;
};

}  // namespace gateway
