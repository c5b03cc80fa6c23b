// The groups of one shard by ID. All types of group share one space of IDs. GroupCoordinator owns
// the table. A pointer to a group is valid until that group is erased or replaced.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/group/group.h"

namespace broker::group {

class GroupTable {
 public:
  Group* find(std::string_view id);
  const Group* find(std::string_view id) const;
  // Returns null also if the group has another type.
  template <class Type>
  Type* find_as(std::string_view id) {
    return group_cast<Type>(find(id));
  }
  template <class Type>
  const Type* find_as(std::string_view id) const {
    return group_cast<Type>(find(id));
  }

  // Returns the group that holds the offsets of `id`. A new one is an empty classic group.
  Group& find_or_create(const std::string& id);
  // Adds the group. If it replaces one, it takes over `last_append` and `logged`.
  template <class Type>
  Type& put(Type group) {
    return static_cast<Type&>(put_owned(std::make_unique<Type>(std::move(group))));
  }
  void erase(std::string_view id);

  // Visits the groups of one type in the order of their IDs.
  template <class Type, class Visit>
  void for_each(const Visit& visit) {
    for (auto& [id_, group] : groups_) {
      if (auto* typed = group_cast<Type>(group.get())) visit(*typed);
    }
  }
  auto begin() const { return groups_.begin(); }
  auto end() const { return groups_.end(); }
  std::size_t size() const { return groups_.size(); }
  bool empty() const { return groups_.empty(); }
  // A request must not create a group in a full table. A replay may.
  bool is_full() const;

 private:
  Group& put_owned(std::unique_ptr<Group> group);

  std::map<std::string, std::unique_ptr<Group>, std::less<>> groups_;
};

}  // namespace broker::group
