// The committed offsets of one shard's groups, and the offsets that open transactions will commit
// (KIP-98). GroupCoordinator owns it. It knows groups only by their IDs, so offsets stay in place
// when a group changes its type. The caller appends the records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/group/requests.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace broker::group {

struct CommittedOffset {
  std::int64_t offset = -1;
  std::int32_t leader_epoch = -1;
  bool is_followed = false;  // A cluster link has committed it, and may lower it.
  bool has_commits = false;  // A client has committed in this mirror, even if a link has since.
  std::string metadata;
  base::WallMs commit_ms = 0;
  std::optional<base::WallMs> expire_ms;  // OffsetCommit 2 to 4 sets it with a retention time.
  base::Uuid topic_id;                    // It is zero when unknown.
  Repeat repeat;
  // The store numbers offsets as they are written, so that the end of a transaction does not undo a
  // later commit. The number is not in the log and does not count for equality.
  struct Order {
    std::uint64_t number = 0;
    friend bool operator==(Order, Order) { return true; }
  } order;
  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};

struct GroupOffsets {
  std::map<std::string, std::map<std::int32_t, CommittedOffset>, std::less<>> committed;
  std::size_t committed_count = 0;
  // This counts the open transactions that have an offset for each partition.
  std::map<TopicPartition, std::size_t> unstable;

  // Returns the committed offset, or null.
  const CommittedOffset* find(const TopicPartition& at) const;
  // This one ignores the offset of a deleted topic that had the same name.
  const CommittedOffset* find(const TopicPartition& at, const base::Uuid& topic_id) const;
  bool empty() const { return committed_count == 0 && unstable.empty(); }
};

class OffsetStore {
 public:
  using Commit = std::pair<TopicPartition, CommittedOffset>;
  using PendingByGroup =
      std::map<std::string, std::map<TopicPartition, CommittedOffset>, std::less<>>;

  // An unknown group has no offsets. The reference is valid until the store changes.
  const GroupOffsets& of(std::string_view group_id) const;

  // Moves the offsets into the store. With a producer, they count once its transaction commits.
  void put(const std::string& group_id, std::optional<base::ProducerId> producer,
           std::span<Commit> commits);
  // Changes the repeat of a committed offset, and of those that open transactions have below its
  // end.
  void set_repeat(const std::string& group_id, const TopicPartition& at, const Repeat& repeat);
  // Returns the groups that the transaction had offsets for.
  std::vector<std::string> end_transaction(base::ProducerId producer, bool commit);
  // Erases the partition's committed and pending offsets. Returns whether there were any.
  bool erase(const std::string& group_id, const TopicPartition& at);
  void erase_group(const std::string& group_id);

  // Returns the groups that have committed or pending offsets.
  const std::map<std::string, GroupOffsets, std::less<>>& groups() const { return groups_; }
  const std::map<base::ProducerId, PendingByGroup>& pending() const { return pending_; }
  void check_invariants() const;

 private:
  void erase_pending(const std::string& group_id, const TopicPartition& at);

  std::map<std::string, GroupOffsets, std::less<>> groups_;  // No entry is empty.
  std::map<base::ProducerId, PendingByGroup> pending_;
  std::uint64_t last_order_ = 0;
};

}  // namespace broker::group
