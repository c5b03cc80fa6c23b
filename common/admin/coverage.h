// Decides whether the brokers' lists of groups or transactional IDs are complete together.
//
// A broker lists only the partitions of the coordinator topic that it leads. A partition that has
// no leader, or is just getting a new one, is therefore missing without an error. On request,
// Moldau's brokers say which partitions their list covers.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/client/client.h"

namespace admin {

class Coverage {
 public:
  // `listed` has an entry for each partition, which is 1 if the broker's list covers it. It is
  // empty from Apache Kafka and from earlier releases, and then nothing can be checked.
  void add(const std::vector<std::int8_t>& listed);
  // Returns a retriable error if a partition of `topic` is in no list.
  client::Try<void> check(std::string_view topic) const;

 private:
  std::vector<bool> is_listed_;
  bool is_known_ = true;
  bool has_one_size_ = true;
};

}  // namespace admin
