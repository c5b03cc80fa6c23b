// Defines the custom resource Schema, which manages one subject of a schema registry, and reads its
// spec. This code is pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "operator/types/cluster.h"
#include "operator/types/schema.h"

namespace kube {

struct SubjectReference {
  std::string name;
  std::string subject;
  std::optional<std::int64_t> version;  // Without it, the latest version is meant.
};

struct SubjectSpec {
  std::string subject;
  std::string type;  // It has the registry's spelling, such as "AVRO".
  std::string text;
  std::vector<SubjectReference> references;
  std::string compatibility;  // If it is empty, the operator sets none.
  bool normalizes = false;
  DeletionPolicy deletion_policy = DeletionPolicy::kRetain;
};

// Returns the OpenAPI v3 schema of the whole resource, without apiVersion, kind and metadata.
const Json& subject_schema();
std::expected<SubjectSpec, std::vector<Problem>> subject_spec(const Json& resource);

// These two functions also work for an invalid spec.
std::string subject_name(const Json& resource);
std::vector<std::string> referenced_subjects(const Json& resource);

}  // namespace kube
