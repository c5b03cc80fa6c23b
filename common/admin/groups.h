// Lists, describes and deletes groups, and computes how far they are behind.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/admin/partitions.h"
#include "common/client/group_offsets.h"

namespace admin {

struct ListedGroup {
  std::string name;
  std::string type;      // It is "classic" or "consumer", for example. Old brokers leave it empty.
  std::string protocol;  // It is "consumer" or "connect", or empty if the group only has offsets.
  std::string state;
  std::int32_t coordinator = -1;  // With -1, the functions below look the coordinator up.
};

struct GroupListing {
  std::vector<ListedGroup> groups;  // They are sorted by name.
  std::vector<Error> errors;        // There is one for each broker whose groups are missing.
};

// Asks every broker once for the groups that it coordinates. Empty `states` select all groups.
io::Task<Try<GroupListing>> list_groups(Client& client, std::vector<std::string> states = {},
                                        base::Duration timeout = kBrokerTimeout);

struct Member {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::map<std::string, std::vector<std::int32_t>> assignment;
};

struct PartitionLag {
  std::optional<std::int64_t> committed;
  std::optional<std::int64_t> end;
  std::optional<std::size_t> member;  // It is an index into Group::members.

  // It needs both offsets. It is never negative, although the two are read one after the other.
  std::optional<std::int64_t> lag() const;
};

struct Group {
  std::string name;
  std::string type;
  std::string protocol;
  std::string state;
  std::string assignor;
  std::optional<std::int32_t> coordinator;
  std::vector<Member> members;
  // These are the partitions that have a committed offset or a member.
  std::map<TopicPartition, PartitionLag> partitions;
  std::vector<Error> errors;  // They say why ends are missing.

  // Returns the member that reads the partition, or null.
  const Member* member_of(const PartitionLag& partition) const;
  // Returns the sum of the lags that are known.
  std::int64_t total_lag() const;
  // Counts the partitions that have a committed offset, but whose end is not known.
  std::int64_t unknown_lags() const;
};

// The next two make one attempt, with many groups in each request. Their results have the order of
// `groups`.

// Returns the members and no partitions. A group that does not exist, or that is neither a classic
// nor a consumer group (KIP-848), has the error kGroupIdNotFound.
io::Task<std::vector<Try<Group>>> describe_groups(Client& client, std::vector<ListedGroup> groups,
                                                  base::Duration timeout = kBrokerTimeout);
// It needs OffsetFetch version 8, which Kafka has had since 3.0.
io::Task<std::vector<Try<client::CommittedOffsets>>> fetch_committed_of(
    Client& client, std::vector<ListedGroup> groups, base::Duration timeout = kBrokerTimeout);

// Returns the sum of the lags. It returns nothing if nothing is committed, or if an end is unknown.
std::optional<std::int64_t> lag_of(const client::CommittedOffsets& committed,
                                   const PartitionOffsets& ends);

// The remaining functions are about one group, and try again until the client's timeout.

io::Task<Try<Group>> describe_group(Client& client, std::string name);
// Also fills the partitions. It waits for their leaders only for `timeout`.
io::Task<Try<Group>> describe_with_lag(Client& client, std::string name,
                                       base::Duration timeout = kBrokerTimeout);
io::Task<Try<void>> delete_group(Client& client, std::string name);

}  // namespace admin
