// Lists, deletes and expires groups of every type, with their offsets. GroupCoordinator owns it and
// routes to it.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/deadlines.h"
#include "broker/group/group_table.h"
#include "broker/group/offsets/offset_rules.h"
#include "broker/group/requests.h"
#include "broker/group/shard_log.h"
#include "broker/group/turn.h"

namespace broker::group {

class GroupLifecycle {
 public:
  GroupLifecycle(const Config& config, GroupTable& groups, OffsetRules& offsets, ShardLog& log,
                 Deadlines& deadlines)
      : config_(config), groups_(groups), offsets_(offsets), log_(log), deadlines_(deadlines) {}

  // Each of these responds through `turn`, at once or in a later turn.
  void list(const Call& call, const ListGroups& request, Turn& turn);
  void delete_group(const Call& call, const DeleteGroup& request, Turn& turn);

  void schedule_expiry(Turn& turn);
  // Expires offsets, deletes the empty groups that have none left, and schedules the next check.
  void expire(Turn& turn);

  // Applies the tombstone that ends a group. The group's offsets have their own records.
  void replay_tombstone(const std::string& group_id);
  // Applies a record of a group of `Type` that changes only through its records.
  template <class Type, class TypedRecord>
  void replay(const TypedRecord& record) {
    if (record.ends_group() || !record.is_tombstone())
      forget_displaced(record.group_id, Type::kType);
    auto* group = groups_.find_as<Type>(record.group_id);
    if (group == nullptr && record.is_tombstone()) return;
    if (record.ends_group()) return replay_tombstone(record.group_id);
    if (group == nullptr) {
      displace(record.group_id);
      group = &groups_.put(Type(record.group_id));
    }
    group->apply(record);
    group->logged = true;
  }
  // Earlier releases skipped the share and Streams groups of a log from Kafka, and let other groups
  // use their IDs. The replay calls this before a record of such a later group. It replaces a share
  // or Streams group with an empty classic group.
  void displace(const std::string& group_id);
  // Displaces all Streams groups at the end of a replay. While their feature is off, no member can
  // reach them, and they would only keep other clients from using their IDs. Their offsets stay.
  void displace_streams_groups();
  // Appends the tombstones of the displaced groups, so that compaction cannot bring them back.
  void delete_displaced(Turn& turn);

 private:
  void forget_displaced(const std::string& group_id, GroupType type);
  void erase(const Group& group);

  const Config& config_;
  GroupTable& groups_;
  OffsetRules& offsets_;
  ShardLog& log_;
  Deadlines& deadlines_;
  std::map<std::pair<std::string, GroupType>, std::vector<Record>> displaced_;
};

}  // namespace broker::group
