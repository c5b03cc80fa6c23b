// Decides the requests for committed offsets, and their expiry. GroupCoordinator owns it and routes
// to it. It owns the offsets, and asks a group of any type only what the Group interface offers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/group_table.h"
#include "broker/group/offsets/offset_store.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/stats.h"
#include "broker/group/turn.h"
#include "common/base/ids.h"
#include "common/base/uuid.h"

namespace broker::group {

struct OffsetRecord;

// A link may put a mark before metadata that has the largest size.
inline constexpr std::size_t kLinkMarkBytesMax = 32;

class OffsetRules {
 public:
  OffsetRules(const Config& config, GroupTable& groups, ShardLog& log, Stats& stats)
      : config_(config), groups_(groups), log_(log), stats_(stats) {}

  // Each of these responds through `turn`, at once or in a later turn. commit() returns whether it
  // accepted the request.
  bool commit(const Call& call, const CommitOffsets& request, Turn& turn);
  void commit_repeats(const Call& call, const CommitOffsets& request, Turn& turn);
  void fetch(const Call& call, const FetchOffsets& request, Turn& turn);
  void delete_offsets(const Call& call, const DeleteOffsets& request, Turn& turn);
  void end_transaction(const Call& call, const EndTransaction& request, Turn& turn);

  // `producer` is set if the record is part of a transaction.
  void replay(OffsetRecord record, std::optional<base::ProducerId> producer);
  void replay_end(base::ProducerId producer, bool is_committed);

  // These two remove offsets and append their tombstones.
  void expire(Group& group, Turn& turn);
  void on_topic_deleted(std::string_view topic, const base::Uuid& topic_id, Turn& turn);
  // Removes all offsets of the group, and returns the tombstones for the caller to append.
  std::vector<Record> remove_all(const std::string& group_id);

  FoundRepeats find_repeats(const Call& call, const FindRepeats& request) const;
  const OffsetStore& store() const { return store_; }

 private:
  wire::ErrorCode check_commit(const Call& call, const CommitOffsets& request,
                               const Group* group) const;
  static bool has_too_many_id_bytes(const CommitOffsets& request);
  void remove_followed(Group& group, std::vector<TopicPartition> partitions, Turn& turn);
  void store(Group& group, const std::map<TopicPartition, CommittedOffset>& values, Turn& turn);
  static Repeat repeat_after(const CommitOffsets& request,
                             const CommitOffsets::Partition& partition,
                             const CommittedOffset* stored);
  void remove(Group& group, const std::vector<TopicPartition>& partitions, Turn& turn);

  const Config& config_;
  GroupTable& groups_;
  ShardLog& log_;
  Stats& stats_;
  OffsetStore store_;
};

}  // namespace broker::group
