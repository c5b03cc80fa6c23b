// Reads Kafka Connect's status topics. It remembers what it has read, so that the next request
// fetches only new records. All callers share that memory, but a request gets a table only after a
// broker has accepted a Fetch of its own caller. It lives on one executor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/admin/partitions.h"
#include "common/client/batch_walk.h"
#include "gateway/admin/connect/status_table.h"
#include "gateway/admin/limits.h"
#include "gateway/records/gate.h"

namespace gateway::console_api {

struct StatusReading {
  // Other requests change the table whenever its holder awaits something.
  std::shared_ptr<const StatusTable> table;
  // The topic has records, and none of those that were read is Connect's.
  bool is_other_topic = false;
  // It says why the table lacks the latest records of some partitions.
  std::optional<client::Error> gap;
};

class StatusTopics {
 public:
  explicit StatusTopics(io::Executor& executor, client::WalkLimits limits = {})
      : limits_(limits), readers_(executor, kStatusReadersMax) {}

  // Reads up to the topic's end, but starts no further round of fetches after `until`. It fails if
  // no partition can be read. The references outlive the task.
  io::Task<client::Try<StatusReading>> read(client::Client& kafka,
                                            const admin::TopicMetadata& topic, base::Instant until);

 private:
  struct Memory;
  class Reader;

  std::shared_ptr<Memory> memory_of(const admin::TopicMetadata& topic,
                                    const admin::PartitionOffsets& starts, base::Instant now);
  void trim();

  const client::WalkLimits limits_;
  Gate readers_;
  std::map<std::string, std::shared_ptr<Memory>> memories_;
};

}  // namespace gateway::console_api
