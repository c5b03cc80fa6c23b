// Turns what the controllers and the brokers report into findings, which say what is wrong and what
// to do. The callers ask, because they reach the controllers in different ways. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/client/error.h"
#include "common/client/record.h"
#include "common/wire/msg/metadata_response.h"

namespace proto {
class ClusterHealthReply;
class DescribeQuorumReply;
}  // namespace proto

namespace admin {

struct Finding {
  std::string kind;  // It is a fixed word for programs, such as "under-replicated".
  bool bad = true;   // Otherwise it is only worth knowing.
  std::string message;
  std::int32_t count = 1;
  std::optional<std::int32_t> broker;
  std::vector<client::TopicPartition> partitions;  // These may be only the first of `count`.
  std::string command;                             // If it is empty, the kind decides.
};

// A count has no value if nobody knows it.
struct Health {
  bool healthy = true;
  std::optional<std::int32_t> brokers;
  std::optional<std::int32_t> brokers_live;
  std::optional<std::int32_t> controllers;
  std::optional<std::int32_t> controllers_live;
  std::optional<std::int64_t> partitions;
  std::vector<Finding> findings;  // The worst comes first.

  void add(Finding finding);
};

// Returns a `moldau` command that helps with the finding and loses no records, or an empty text.
std::string command_for(const Finding& finding);

Health health_of(const proto::ClusterHealthReply& reply);
void add_quorum(const proto::DescribeQuorumReply& quorum, Health& health);

// Returns whether a broker passed the request on, and no controller answered it. Any other error
// says nothing about the cluster's health.
bool is_controller_failure(const client::Error& error);
// Returns what a broker still knows after such an error.
Health health_without_controller(const client::Error& error,
                                 const wire::MetadataResponse& metadata);

// These findings have counts and partitions, but no message. A partition is in at most one.
struct PartitionFindings {
  Finding offline{.kind = "offline", .count = 0};
  Finding under_replicated{.kind = "under-replicated", .count = 0};
  std::int64_t partitions = 0;  // It also counts the healthy ones.
};
PartitionFindings partition_findings(const wire::MetadataResponse& metadata);

// Returns "1 partition" or "1,200 partitions".
std::string partition_count(std::int64_t count);

struct QuorumMember {
  std::int32_t id = 0;
  std::string role;   // It is "controller" or "broker".
  std::string state;  // It is "leads", "follows", "away", "joining" or "reads".
  std::optional<std::string> address;
  // The numbers are -1 if they are unknown.
  std::int64_t end_offset = -1;
  std::int64_t lag = -1;
  std::int64_t last_contact_ms = -1;
  std::int64_t last_caught_up_ms = -1;

  // Returns the usual term for the state. The states themselves are fixed for programs.
  std::string status() const;
};
// The voters come first.
std::vector<QuorumMember> members_of(const proto::DescribeQuorumReply& quorum);

}  // namespace admin
