// What the tasks of one preview or verification share. They run on the home executor, and end at
// once when the clients are shut down.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/link/core/link_comparison.h"
#include "broker/link/link_clients.h"
#include "broker/link/sync/cluster_reads.h"
#include "common/io/task.h"

namespace broker {

struct CheckCall {
  Node& node;
  meta::Link link;
  std::shared_ptr<LinkClients> clients;

  client::Client& source() const { return clients->source(); }
  client::Client& local() const { return clients->local(); }
  bool is_cancelled() const { return !clients->source().retries(); }
};

// Runs long computations away from the reactor. It returns false if the call is cancelled first, so
// `work` must own everything that it touches.
io::Task<bool> compute_aside(const CheckCall& call, std::move_only_function<void()> work);

// Returns text that may stand in a reply: it is bounded, and is UTF-8 as protobuf requires.
std::string reply_text(std::string_view text);
// Returns what a client's error says and advises, without a full stop.
std::string cause_of(const client::Error& error);
// Returns a serialized reply of either method that has only this error.
std::string failed_check(wire::ErrorCode code, std::string_view message);

// A partition that both sides have.
struct PairedPartition {
  client::TopicPartition name;
  ListedTopic::Partition at_source;
  ListedTopic::Partition here;
  std::optional<base::LeaderEpoch> promoted_epoch;
};
// `topic` is or was a mirror. Returns nothing if one of the sides does not have the partition.
std::optional<PairedPartition> pair_partition(const meta::Topic& topic, const ListedTopic& source,
                                              std::int32_t index);
// Makes one attempt. The results have the order of `partitions`, which are distinct.
io::Task<std::vector<client::Try<PartitionBounds>>> read_bounds(
    const CheckCall& call, std::vector<PairedPartition> partitions);

}  // namespace broker
