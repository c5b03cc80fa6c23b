#include "broker/group/group_table.h"

#include "broker/group/classic/classic_group.h"
#include "broker/group/limits.h"
#include "common/base/check.h"

namespace broker::group {

Group* GroupTable::find(std::string_view id) {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second.get();
}

const Group* GroupTable::find(std::string_view id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second.get();
}

Group& GroupTable::find_or_create(const std::string& id) {
  std::unique_ptr<Group>& slot = groups_[id];
  if (slot == nullptr) slot = std::make_unique<ClassicGroup>(id);
  return *slot;
}

Group& GroupTable::put_owned(std::unique_ptr<Group> group) {
  std::unique_ptr<Group>& slot = groups_[group->id];
  if (slot != nullptr) {
    group->last_append = slot->last_append;
    group->logged = slot->logged;
  }
  slot = std::move(group);
  return *slot;
}

void GroupTable::erase(std::string_view id) {
  const auto found = groups_.find(id);
  CHECK(found != groups_.end());
  groups_.erase(found);
}

bool GroupTable::is_full() const { return groups_.size() >= kGroupsMax; }

}  // namespace broker::group
