// Finds the groups that miss records if a mirror goes on at its source's log start offset.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "common/meta/link.h"

namespace broker {

struct MissingReaders {
  // These are the offsets of the groups that have not reached a partition's new start.
  std::map<client::TopicPartition, std::map<std::string, std::int64_t>> offsets;
  client::FirstError errors;  // With an error, other groups may miss records too.
};

// Asks about all groups of this cluster and those that the link follows, in one attempt. A group
// that has members here goes by its offset here, and any other by the later of its two. The clients
// outlive the task.
io::Task<MissingReaders> find_missing_readers(client::Client& source, client::Client& local,
                                              meta::Link link, client::Positions starts);

}  // namespace broker
