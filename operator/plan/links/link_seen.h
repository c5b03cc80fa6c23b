// These plain values are what the plan of a ClusterLink is made from. operator/node gathers them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/plan/observed.h"
#include "operator/types/link.h"

namespace kube {

struct MirrorSeen {
  bool is_promoted = false;  // A failover counts too.
  bool is_resyncing = false;
  bool needs_resync = false;  // A partition has a truncation, a gap or missed tombstones.
  std::int64_t lag_records = 0;
  std::int64_t lag_ms = 0;
  std::int32_t partitions_with_problems = 0;
  std::int32_t partitions_unknown = 0;
};

struct PartitionProblemSeen {
  std::string topic;
  std::int32_t partition = 0;
  std::string problem;
  std::string message;
  bool is_lasting = true;  // It does not end when the source is available again.
};

struct SkippedSeen {
  std::string kind;
  std::string name;
  std::string reason;
};

// This is a link as Admin/DescribeLinks describes it.
struct LinkSeen {
  LinkSettings settings;
  std::string source_cluster_id;
  std::map<std::string, MirrorSeen> topics;
  std::vector<PartitionProblemSeen> problems;
  std::vector<SkippedSeen> skipped;
  std::vector<std::string> errors;  // The coordinator and the brokers have reported these.
  // The last complete pass over the source's topics began so long ago, if there was one.
  std::optional<std::int64_t> topics_age_ms;
  std::int32_t groups = 0;
  std::int32_t groups_behind = 0;
};

using LinksSeen = std::map<std::string, LinkSeen>;  // The key is the name.

// This is what a dry run of Admin/AlterMirrors says about one topic.
struct MirrorStepSeen {
  enum class Outcome : std::uint8_t { kWaiting, kPossible, kRefused };
  std::string topic;
  Outcome outcome = Outcome::kWaiting;
  std::string reason;
};

struct LinkHave {
  Json resource;
  Json cluster;  // It is null if there is no such Cluster, or if that is being deleted.
  std::string control_error;  // If it is not empty, no controller answered.
  std::int32_t feature_version = 0;
  std::optional<LinkSeen> link;
  // These answer mirrors_question(). `steps_error` says why there is no answer.
  std::vector<MirrorStepSeen> steps;
  std::string steps_error;
  std::map<std::string, SecretSeen> secrets;  // These are the ones that the spec names.
  SecretSeen mounted;                         // This is the Secret that the brokers mount.
  std::vector<Json> broker_pods;
  std::vector<Failure> failures;
};

}  // namespace kube
