// Checks a Topic of another namespace against what its Cluster grants. Each function returns the
// reason for a refusal, or nothing. This code is pure.
#pragma once

#include <optional>
#include <string>

#include "operator/plan/readiness.h"
#include "operator/types/topic.h"
#include "operator/types/topic_grant.h"

namespace kube {

// Whether the Topic may manage its topic at all. `grant` is as in TopicHave. A Topic in the
// Cluster's own namespace always may.
std::optional<Readiness> check_topic_name(const Json& resource, const Json& grant);

// Checks the limits on a single Topic.
std::optional<Readiness> check_topic_spec(const TopicSpec& spec, const TopicGrant& grant);

// Whether the plan could create or grow the topic under a limit, and so reads granted_topics.
bool needs_granted_topics(const TopicHave& have);
// Checks the limits on all topics of the namespace, before this one is created or grows.
std::optional<Readiness> check_topic_growth(const TopicHave& have, const TopicSpec& spec,
                                            const TopicGrant& grant);

}  // namespace kube
