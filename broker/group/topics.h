// What a group has to know of the cluster's topics: a view that does not change while it
// is held. Implemented over the metadata image by the owner of the shard, and by tests.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/level.h"
#include "common/base/uuid.h"

namespace broker::group {

struct PartitionId {
  base::Uuid topic_id;
  std::int32_t partition = 0;
  friend auto operator<=>(const PartitionId&, const PartitionId&) = default;
};
using Partitions = std::set<PartitionId>;

struct TopicShape {
  std::string name;
  base::Uuid id;
  std::int32_t partitions = 0;
};

class Topics {
 public:
  virtual ~Topics() = default;

  // Rises with every change of the cluster; equal versions are equal topics.
  virtual std::uint64_t version() const = 0;
  // The cluster's feature version decides which fields a group may store about its topics.
  virtual std::int16_t level() const { return base::kLossLevel; }
  virtual std::optional<TopicShape> find(std::string_view name) const = 0;
  // The name a topic id has now.
  virtual std::optional<std::string> name_of(const base::Uuid& id) const = 0;
  // Racks of the partition's replicas, sorted; empty when they are not known.
  virtual std::vector<std::string> racks(const base::Uuid& id, std::int32_t partition) const = 0;
  // Every topic that clients may subscribe to by expression, in order of name.
  virtual void for_each_name(const std::function<void(std::string_view)>& visit) const = 0;
};

inline std::optional<TopicShape> find_by_id(const Topics& topics, const base::Uuid& id) {
  const auto name = topics.name_of(id);
  return name ? topics.find(*name) : std::nullopt;
}

}  // namespace broker::group
