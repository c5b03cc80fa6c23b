// Plans for a Schema, which manages one subject through the registry API of its Cluster's gateway.
// What the plan needs to know next depends on earlier answers, so it asks one question at a time.
// This code is pure.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "operator/plan/action.h"
#include "operator/plan/readiness.h"
#include "operator/types/subject.h"

namespace kube {

// A Schema with deletionPolicy Delete has this finalizer.
inline constexpr const char* kSchemaFinalizer = "moldau.dev/schema";

struct SubjectHave {
  Json resource;
  std::expected<SubjectSpec, std::vector<Problem>> spec;
  std::vector<Failure> failures;
  bool has_reference_cycle = false;  // References without a version lead back to this subject.
  bool has_cluster = false;          // The Cluster exists and is not being deleted.
  std::optional<ClusterSpec> cluster_spec;  // A Cluster that never had a valid spec has none.
  Json grant;  // This is the entry of spec.topicNamespaces for the Schema's namespace, or null.
  std::vector<Rival> rivals;
  std::optional<Readiness> no_access;         // The operator cannot call the gateway.
  std::map<std::string, HttpAnswer> answers;  // The key is the `what` of a question.
};

struct SubjectStep {
  // If it is set, the caller adds its answer to `answers` and plans again. A question changes
  // nothing, and is asked only if the Cluster has a gateway and `no_access` is empty.
  std::optional<CallHttp> question;
  Plan plan;
};
SubjectStep plan_subject(const SubjectHave& have, base::WallMs now);

// Returns why the Schema may not manage or reference `subject`, or nothing if it may. A subject
// belongs to whoever may manage the topic that it is named after.
std::optional<Readiness> check_subject_grant(const Json& resource, const std::string& subject,
                                             const Json& grant);

}  // namespace kube
