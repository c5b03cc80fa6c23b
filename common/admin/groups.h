// Lists, describes and deletes groups, and computes how far they are behind.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/partitions.h"
#include "common/client/group_offsets.h"

namespace admin {

// The other two types are "classic" and "consumer".
inline constexpr std::string_view kShareGroupType = "share";
inline constexpr std::string_view kStreamsGroupType = "streams";

struct ListedGroup {
  std::string name;
  std::string type;      // It is "classic" or "consumer", for example. Old brokers leave it empty.
  std::string protocol;  // It is "consumer" or "connect", or empty if the group only has offsets.
  std::string state;
  std::int32_t coordinator = -1;  // With -1, the functions below look the coordinator up.
};

struct GroupListing {
  std::vector<ListedGroup> groups;  // They are sorted by name.
  std::vector<Error> errors;        // They say which groups are missing, and why.
};

// Asks every broker once for the groups that it coordinates. Empty `states` select all groups.
io::Task<Try<GroupListing>> list_groups(Client& client, std::vector<std::string> states = {},
                                        base::Duration timeout = kBrokerTimeout);
// This one also has an error if Moldau's brokers have left out a partition whose coordinator is
// moving or offline. Use it to decide anything from the absence of a group.
io::Task<Try<GroupListing>> list_all_groups(Client& client);

// The numbers of partitions by their topic, or those of tasks by their subtopology.
using Assignment = std::map<std::string, std::vector<std::int32_t>>;

// What only the members of Streams groups have.
struct StreamsMember {
  std::string process_id;
  std::optional<std::string> endpoint;  // It is the host and port for interactive queries.
  Assignment active_tasks;
  Assignment standby_tasks;
  Assignment warmup_tasks;
};

struct Subtopology {
  std::string id;
  std::vector<std::string> source_topics;  // They include the repartition topics that it reads.
  std::vector<std::string> repartition_sink_topics;
  std::vector<std::string> changelog_topics;
};

// Returns the tasks by the names that Kafka Streams gives them, such as "0_3".
std::vector<std::string> task_names(const Assignment& tasks);

struct Member {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  Assignment assignment;  // In a Streams group, it has the partitions that the active tasks read.
  std::optional<StreamsMember> streams;
};

struct PartitionLag {
  std::optional<std::int64_t> committed;  // For a share group, it is the start offset.
  std::optional<std::int64_t> end;
  // It is an index into Group::members. The members of a share group share partitions, so it is
  // not set there.
  std::optional<std::size_t> member;
  // The lag of a share group as its coordinator reports it, without the records that were finished
  // out of order.
  std::optional<std::int64_t> reported_lag;
  wire::ErrorCode error = wire::ErrorCode::kNone;  // It says why a start offset is unknown.

  // It is never negative, although the offsets are read one after the other.
  std::optional<std::int64_t> lag() const;
  // A partition that the group has not begun to read has no lag, which is not the same.
  bool is_lag_unknown() const { return error != wire::ErrorCode::kNone || (committed && !lag()); }
};
using GroupOffsets = std::map<TopicPartition, PartitionLag>;

struct Group {
  std::string name;
  std::string type;
  std::string protocol;
  std::string state;
  std::string assignor;
  std::optional<std::int32_t> coordinator;
  std::vector<Member> members;
  std::vector<Subtopology> topology;  // Only a Streams group has one.
  // These are the partitions that have an offset or a member.
  GroupOffsets partitions;
  std::vector<Error> errors;  // They say why lags are unknown.

  bool is_share() const { return type == kShareGroupType; }
  bool is_streams() const { return type == kStreamsGroupType; }
  // Returns the member that reads the partition, or null.
  const Member* member_of(const PartitionLag& partition) const;
  // Returns the sum of the lags that are known.
  std::int64_t total_lag() const;
  // Counts the partitions whose lag is unknown.
  std::int64_t unknown_lags() const;
};

// The next three make one attempt, with many groups in each request. Their results have the order
// of `groups`.

// Returns the members and no partitions. A group that does not exist has the error
// kGroupIdNotFound. So has one that is listed as a share or Streams group, and is none.
io::Task<std::vector<Try<Group>>> describe_groups(Client& client, std::vector<ListedGroup> groups,
                                                  base::Duration timeout = kBrokerTimeout);
// It needs OffsetFetch version 8, which Kafka has had since 3.0.
io::Task<std::vector<Try<client::CommittedOffsets>>> fetch_committed_of(
    Client& client, std::vector<ListedGroup> groups, base::Duration timeout = kBrokerTimeout);
// Returns the start offsets of those that are listed as share groups, and the committed offsets of
// the others. The partitions have no ends and no members.
io::Task<std::vector<Try<GroupOffsets>>> fetch_offsets_of(Client& client,
                                                          std::vector<ListedGroup> groups,
                                                          base::Duration timeout = kBrokerTimeout);

// Returns the sum of the lags. It returns nothing if there is no offset, or if a lag is unknown.
std::optional<std::int64_t> lag_of(const GroupOffsets& offsets, const PartitionOffsets& ends);

// The remaining functions are about one group, and try again until the client's timeout.

io::Task<Try<Group>> describe_group(Client& client, std::string name);
// A group that does not exist is no share group.
io::Task<Try<bool>> is_share_group(Client& client, std::string name);
// Does what fetch_offsets_of() does, also with older brokers.
io::Task<Try<GroupOffsets>> fetch_offsets(Client& client, std::string name, bool is_share);
// Also fills the partitions. It waits for their leaders only for `timeout`.
io::Task<Try<Group>> describe_with_lag(Client& client, std::string name,
                                       base::Duration timeout = kBrokerTimeout);
io::Task<Try<void>> delete_group(Client& client, std::string name);

}  // namespace admin
