// Reads the topics, configs, groups and ACLs of Apache Kafka 2.8 or newer, or of Moldau. Each
// function batches its requests, asks all brokers at once, and gives up after the client's timeout
// at the latest. The client outlives the tasks.
//
// Functions about many items return a result for each, so that one denied item fails no other.
// admin::list_all_groups() lists the groups, and admin::describe_groups() returns their members.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/followed_topics.h"
#include "common/admin/groups.h"
#include "common/auth/acl.h"
#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "common/wire/msg/metadata_response.h"

namespace broker {

// Returns whether the cluster refused because the user lacks a permission.
bool is_denied(wire::ErrorCode code);
inline bool is_denied(const client::Error& error) { return is_denied(error.code); }

struct TopicListing {
  std::string cluster_id;
  std::vector<ListedTopic> topics;  // They are sorted by name.
  std::vector<std::int32_t> brokers;

  // Returns null if the topic is not listed.
  const ListedTopic* find(std::string_view name) const;
  // A partition of the offsets topic that has no leader hides its groups from ListGroups without an
  // error.
  bool has_offline_coordinators() const;
};
// Without names, it returns all topics that the user may describe; a cluster hides the others
// without an error. A topic that is named and is denied or unknown has an `error`.
io::Task<client::Try<TopicListing>> read_topics(client::Client& client,
                                                client::Client::TopicNames names = std::nullopt);
TopicListing listing_of(wire::MetadataResponse response);
// A broker that is cut off from its controllers does not list new topics. This asks two brokers,
// and returns the topics that `listing` lacks. `listing` outlives the task.
io::Task<std::set<std::string>> read_unlisted_topics(client::Client& client,
                                                     const TopicListing* listing);
// Asks every broker, and fails unless all answer. A broker knows which partitions it leads, so the
// result has each partition that was written to before the call, with that leader or a later one.
io::Task<client::Try<TopicListing>> read_newest_topics(client::Client& client);

// A question to the leader of one partition.
struct OffsetQuestion {
  client::TopicPartition partition;
  ListedTopic::Partition leader;  // The leader refuses if it has another epoch, unless this is -1.
  // It is client::kEarliest or client::kLatest for read_offsets(), and a leader epoch for
  // read_epoch_ends().
  std::int64_t what = client::kLatest;
};
using OffsetAnswers = std::map<client::TopicPartition, client::Try<std::int64_t>>;

// Appends a question for each partition of the topic.
void ask_each_partition(const ListedTopic& topic, std::int64_t what,
                        std::vector<OffsetQuestion>& questions);
// These four make one attempt, and return an entry for each question. A partition may be named
// once. Returns log start offsets or high watermarks.
io::Task<OffsetAnswers> read_offsets(client::Client& client, std::vector<OffsetQuestion> questions);
io::Task<OffsetAnswers> read_stable_offsets(client::Client& client,
                                            std::vector<OffsetQuestion> questions);
// Returns the offset at which the records of later leader epochs begin.
io::Task<OffsetAnswers> read_epoch_ends(client::Client& client,
                                        std::vector<OffsetQuestion> questions);
// Returns the largest leader epoch of the log that is not above the one in the question.
io::Task<OffsetAnswers> read_last_epochs(client::Client& client,
                                         std::vector<OffsetQuestion> questions);

// This does what read_epoch_ends() does, for several epochs of a partition.
using EpochEnds =
    std::map<std::pair<client::TopicPartition, std::int64_t>, client::Try<std::int64_t>>;
io::Task<EpochEnds> read_many_epoch_ends(client::Client& client,
                                         std::vector<OffsetQuestion> questions);

// The results have the order of `topics`.
io::Task<std::vector<client::Try<SourceConfigs>>> read_topic_configs(
    client::Client& client, std::vector<std::string> topics);

inline bool is_share_group(const admin::ListedGroup& group) {
  return group.type == admin::kShareGroupType;
}

struct GroupOffsets {
  client::CommittedOffsets committed;
  // An open transaction may still change the offsets of these partitions, so they are not above.
  // For a share group, these are the partitions whose start offset could not be read.
  std::set<client::TopicPartition> unstable;
  std::set<client::TopicPartition> followed;  // A link has committed these offsets.
  std::set<std::string> shared_topics;  // A share group reads these, even if it has no start yet.
  std::int32_t coordinator = -1;        // This broker has answered.
  bool is_unsupported = false;          // The cluster does not tell the offsets of share groups.
  bool has_commits = false;             // The group has committed in a mirror of this cluster.
  std::map<client::TopicPartition, std::int64_t> repeat_starts;  // It lacks those at 0.

  bool is_empty() const { return committed.empty() && unstable.empty() && shared_topics.empty(); }
};
// A consumer may get a lower offset than the stored one; see promotion_lookup.h. Only the stored
// offsets come with their marks.
enum class OffsetView : std::uint8_t { kConsumer, kStored };
// Returns the stable offsets in the order of `groups`, in one attempt. It finds the coordinators
// that are -1. A cluster hides the topics that the user may not describe. A group that is
// listed as a share group has its start offsets instead.
io::Task<std::vector<client::Try<GroupOffsets>>> read_group_offsets(
    client::Client& client, std::vector<admin::ListedGroup> groups,
    OffsetView view = OffsetView::kConsumer);

// Returns all ACLs, or nothing if the cluster has no authorizer.
io::Task<client::Try<std::optional<std::vector<auth::Acl>>>> read_acls(client::Client& client);

// Returns the topics that are or were mirrors in the cluster. Apache Kafka has none.
io::Task<client::Try<SourceMirrors>> read_source_mirrors(client::Client& client);

}  // namespace broker
