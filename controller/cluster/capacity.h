// Bounds the metadata in bytes, so that every node can hold it and load it again. Each kind has a
// limit of its own, so a tenant who fills one kind leaves room for the others. Only growth is
// refused: an image above a limit still loads and can shrink. The check is pure.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/meta/image.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {

struct Capacity {
  std::int64_t meta::Footprint::* used;
  std::int64_t bytes_max;
  std::string_view label;  // in metrics
  std::string_view name;   // in errors
};

inline constexpr std::array kCapacities{
    Capacity{&meta::Footprint::topics, 384 << 20, "topics", "topics and partitions"},
    Capacity{&meta::Footprint::topic_configs, 64 << 20, "topic_configs", "topic configs"},
    Capacity{&meta::Footprint::group_configs, 32 << 20, "group_configs", "group configs"},
    Capacity{&meta::Footprint::other_configs, 16 << 20, "other_configs",
             "configs of brokers and client metrics"},
    Capacity{&meta::Footprint::access, 64 << 20, "access", "ACLs, users and quotas"},
};

// A restore creates a topic with all its partitions and configs in one entry of the log.
inline constexpr std::size_t kTopicPartitionsMax = 300'000;
inline constexpr std::size_t kTopicConfigBytesMax = 4 << 20;

// Refuses records that make the image grow beyond a limit, with POLICY_VIOLATION.
Verdict<void> check_capacity(const std::vector<proto::Record>& records, const meta::ImagePtr& image,
                             std::span<const Capacity> capacities = kCapacities);

}  // namespace controller::cluster
