// What the configuration of `moldau dev` comes to: flags over environment over file, over the
// defaults of a laptop.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "cli/dev/dev_node.h"
#include "common/config/broker_config.h"

namespace cli {

inline constexpr std::uint16_t kDefaultPort = 9092;
inline constexpr std::uint16_t kDefaultHttpPort = 9644;

// The processes of `moldau dev` are in one cgroup, so each may use only a part of its memory.
struct MemoryShares {
  std::uint64_t broker_bytes = 0;
  std::uint64_t gateway_bytes = 0;
};
MemoryShares share_memory(const DevOptions& options, std::uint64_t broker_count,
                          std::uint64_t controller_count);

// For a single node. All errors, one a line, for people.
std::expected<config::BrokerConfig, std::string> load_dev_config(const DevOptions& options);
// For the nodes of a cluster. Says what of it they will not get.
std::expected<config::GivenValues, std::string> load_cluster_config(const DevOptions& options);

}  // namespace cli
