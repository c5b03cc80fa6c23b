// The parts of libprotobuf that every file of this folder uses, under a short name.
#pragma once

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gateway/schema/schema.h"

namespace schema::protobuf {

namespace pb = google::protobuf;
using Field = pb::FieldDescriptor;

inline std::unexpected<std::string> refuse(std::string why) {
  return std::unexpected(std::move(why));
}

// This is std::stable_sort by a key, which Clang 19 cannot compile with libstdc++ 12 and -Werror.
template <class Item, class Key>
void sort_stably(std::vector<Item>& items, Key key) {
  std::vector<std::pair<decltype(key(items[0])), std::size_t>> order;
  order.reserve(items.size());
  for (const Item& item : items) order.emplace_back(key(item), order.size());
  std::sort(order.begin(), order.end());
  std::vector<Item> sorted;
  sorted.reserve(items.size());
  for (const auto& each : order) sorted.push_back(std::move(items[each.second]));
  items = std::move(sorted);
}

// Moves the items for which `is_first` is true to the front, in their order, and returns their
// count. It calls the predicate once for each item in order, and no item changes its address.
template <class Repeated, class Predicate>
int move_to_front(Repeated& items, Predicate is_first) {
  std::vector<typename Repeated::value_type*> rest;
  auto next = items.pointer_begin();
  for (auto& item : items) {
    if (is_first(item)) {
      *next++ = &item;
    } else {
      rest.push_back(&item);
    }
  }
  for (auto* item : rest) *next++ = item;
  return items.size() - static_cast<int>(rest.size());
}

}  // namespace schema::protobuf
