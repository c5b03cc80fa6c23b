#include "common/admin/group_batches.h"

#include <numeric>

namespace admin {

Indexes all_indexes(std::size_t count) {
  Indexes indexes(count);
  std::iota(indexes.begin(), indexes.end(), std::size_t{0});
  return indexes;
}

std::vector<Batch> batches_of(const std::vector<ListedGroup>& groups, const Indexes& wanted) {
  std::vector<Batch> batches;
  std::map<std::int32_t, std::size_t> open;  // It has each coordinator's latest batch.
  for (const std::size_t index : wanted) {
    const ListedGroup& group = groups[index];
    const auto [entry, is_new] = open.try_emplace(group.coordinator);
    if (is_new || group.coordinator < 0 ||
        batches[entry->second].names.size() == kGroupsPerRequestMax) {
      entry->second = batches.size();
      batches.push_back({.target = group.coordinator < 0 ? Target::coordinator(group.name)
                                                         : Target::broker_id(group.coordinator)});
    }
    batches[entry->second].names.push_back(group.name);
    batches[entry->second].indexes.push_back(index);
  }
  return batches;
}

}  // namespace admin
