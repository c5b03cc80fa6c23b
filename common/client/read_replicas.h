// The followers to which leaders have sent a client with a rack (KIP-392). A follower may be behind
// or cut off, so only its records are believed. Whatever else it says, such as an error or that the
// log ends, makes the client ask the leader. A Client owns it, and it does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "common/base/time.h"
#include "common/wire/msg/fetch_response.h"

namespace client {

class ReadReplicas {
 public:
  // How one partition was fetched.
  struct Ask {
    std::string topic;
    std::int32_t partition = 0;
    std::int32_t leader = -1;
    std::int32_t broker = -1;  // The request went here.
    std::int64_t offset = 0;
    bool has_rack = false;
    bool expects_records = false;  // The leader is known to have records at `offset`.
  };

  // Returns the broker from which the partition is to be fetched.
  std::int32_t source_of(const std::string& topic, std::int32_t partition, std::int32_t leader,
                         base::Instant now) const;
  // Returns whether requests to the broker carry the rack. Without it, a leader serves the records.
  bool sends_rack_to(std::int32_t broker, base::Instant now) const;

  // Returns whether `answer`, which is part of `response`, may be used. Otherwise the partition has
  // another source now, and must be fetched again.
  bool accept(const Ask& ask, const wire::FetchResponse::PartitionData& answer,
              const wire::FetchResponse& response, base::Instant now);
  // Sends the partitions that are read from a broker which has failed back to their leaders.
  // Returns whether there were any.
  bool leave(std::int32_t follower, base::Instant now);

 private:
  struct Choice {
    std::int32_t leader = -1;
    std::int32_t follower = -1;
    base::Instant chosen_at;
    base::Instant read_at;  // The follower last sent records then.
  };

  void stay_with(std::int32_t leader, base::Instant until);

  std::map<std::pair<std::string, std::int32_t>, Choice> choices_;
  // The rack is a field of the whole request, so it is withheld for all partitions of a leader.
  std::map<std::int32_t, base::Instant> withheld_until_;
};

}  // namespace client
