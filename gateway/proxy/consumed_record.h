// A record that a consumer instance has fetched, and its JSON in the response to a poll.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/client/record.h"
#include "gateway/proxy/format.h"
#include "gateway/records/schema_codec.h"

namespace gateway::proxy {

struct ConsumedRecord {
  explicit ConsumedRecord(const client::FetchedRecord& fetched);

  // Returns the size of the key and the value, which is what a poll's max_bytes limits.
  std::size_t data_size() const;
  std::size_t memory_size() const;

  client::TopicPartition where;
  std::int64_t offset = 0;
  std::int32_t leader_epoch = -1;
  base::WallMs timestamp = -1;
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
};

// A value that does not have the format gets 42203. Such a key becomes a string, because most
// applications write plain keys beside structured values. The record outlives the task.
io::Task<Try<std::string>> print_record(const ConsumedRecord& record, Format format,
                                        bool includes_headers, SchemaDecoder& decoder);

}  // namespace gateway::proxy
