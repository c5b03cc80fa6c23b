// Reads and writes the committed offsets of a group, from outside or as a member.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/client/record.h"

namespace client {

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  bool is_followed = false;     // A cluster link marks its commits so.
  std::int64_t repeat_end = 0;  // The group was here before a link or a restore set it back.
  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};
using CommittedOffsets = std::map<TopicPartition, CommittedOffset>;
// The offset of the next record to read, for each partition.
using Positions = std::map<TopicPartition, std::int64_t>;

// Returns everything that the group has committed. With `stable`, it waits for the offsets that
// open transactions hold up.
io::Task<Try<CommittedOffsets>> fetch_committed(Client& client, std::string group, bool stable);
// Returns the stable offsets at which a consumer starts in these partitions. A broker tells
// consumers from tools by their naming the partitions, and reports the records that they miss.
io::Task<Try<CommittedOffsets>> fetch_start_offsets(
    Client& client, std::string group, std::map<std::string, std::vector<std::int32_t>> partitions);

// Who commits. A group without members accepts commits from anybody.
struct Committer {
  std::string group;
  std::int32_t generation = -1;
  std::string member_id;
  // It replaces offsets.retention.minutes for these offsets, which then have no leader epoch.
  std::optional<std::chrono::milliseconds> retention = std::nullopt;
};

// Makes one attempt to commit. The error's code says whether a member has lost its membership.
io::Task<Try<void>> try_commit(Client& client, Committer committer, Positions offsets,
                               base::Instant until);
// Does the same with a leader epoch and metadata for each offset.
io::Task<Try<void>> try_commit_with_metadata(Client& client, Committer committer,
                                             CommittedOffsets offsets, base::Instant until);

}  // namespace client
