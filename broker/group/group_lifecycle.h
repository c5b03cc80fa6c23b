// Lists, deletes and expires groups of every type, with their offsets. GroupCoordinator owns it and
// routes to it.
#pragma once

#include <string>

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

 private:
  void erase(const Group& group);

  const Config& config_;
  GroupTable& groups_;
  OffsetRules& offsets_;
  ShardLog& log_;
  Deadlines& deadlines_;
};

}  // namespace broker::group
