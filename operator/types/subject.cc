#include "operator/types/subject.h"

#include <algorithm>
#include <utility>

#include "operator/types/status_schema.h"

namespace kube {
namespace {

using namespace schema;

// The API server stores objects of up to 1.5 MiB, and kubectl keeps a second copy of the spec.
constexpr std::int64_t kSchemaTextBytesMax = 512 << 10;

Json subject_field(std::string_view about) {
  return text(about, {{"minLength", 1}, {"maxLength", 512}});
}

Json subject_cluster() {
  const Json out = object(
      "The Cluster whose gateway has the registry.",
      {{"name", object_name("The name of the Cluster.")},
       {"namespace", object_name("The Cluster's namespace, if it differs. The Cluster must list "
                                 "the Schema's namespace in spec.topicNamespaces.")}},
      {"name"});
  return with_rule(out, "self == oldSelf", "spec.clusterRef: cannot be changed");
}

Json subject_references() {
  const Json reference = object(
      "",
      {{"name", text("How the schema names it: a full name in Avro, an import path in Protobuf, or "
                     "a $ref in JSON Schema.",
                     {{"minLength", 1}, {"maxLength", 1024}})},
       {"subject", subject_field("The subject of the referenced schema.")},
       {"version", integer("The version of that subject. If unset, the Schema follows the latest "
                           "version, and registers a new version of its own for each.",
                           {{"minimum", 1}})}},
      {"name", "subject"});
  return keyed_list("The other schemas that this one uses. The operator waits until they exist.",
                    "name", reference, {{"maxItems", 100}});
}

Json subject_fields() {
  const Json out = object(
      "The desired state of the subject.",
      {{"clusterRef", subject_cluster()},
       {"subject",
        subject_field("The name of the subject, if it differs from metadata.name. "
                      "Serializers use TOPIC-key and TOPIC-value. It cannot be changed.")},
       {"type", choice("The format of the schema.", {"AVRO", "PROTOBUF", "JSON"}, "AVRO")},
       {"schema", text("The text of the schema. A change registers a new version.",
                       {{"minLength", 1}, {"maxLength", kSchemaTextBytesMax}})},
       {"references", subject_references()},
       {"compatibility",
        text("The compatibility level of the subject. If unset, the registry's default applies.",
             {{"enum",
               {"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL",
                "FULL_TRANSITIVE"}}})},
       {"normalize", boolean("If true, the registry normalizes the schema, so that equivalent "
                             "texts are the same version.")},
       {"deletionPolicy",
        choice("What happens when this resource is deleted. Retain keeps the subject. Delete "
               "soft-deletes it, so that consumers still find its schemas by ID.",
               {"Retain", "Delete"}, "Retain")}},
      {"clusterRef", "schema"});
  return with_rule(out,
                   "has(self.subject) == has(oldSelf.subject) && "
                   "(!has(self.subject) || self.subject == oldSelf.subject)",
                   "spec.subject: cannot be changed; create a new Schema instead");
}

// The registry reads some names as another subject, as a whole context or as its global settings.
void check_subject(const std::string& name, const std::string& field, std::vector<Problem>& out) {
  if (std::ranges::any_of(name, [](unsigned char each) { return each < ' ' || each == 0x7F; }))
    out.push_back({field, "must not contain control characters"});
  if (name.starts_with(":.:"))
    out.push_back({field, "must not start with :.:, because the default context needs no prefix"});
  const std::size_t context_end = name.find(':', 1);
  if (name == "__GLOBAL" || (name.starts_with(':') &&
                             (context_end == std::string::npos || context_end + 1 == name.size())))
    out.push_back({field, "must name a subject, not a context"});
}

}  // namespace

const Json& subject_schema() {
  static const Json kSchema = object(
      "A Schema manages one subject in the schema registry of a Moldau cluster.",
      {{"spec", subject_fields()},
       {"status",
        status_schema(
            {{"subject", text("The name of the subject.")},
             {"id", integer("The ID of the schema that was last found registered.")},
             {"version", integer("The version of that schema in the subject.")},
             {"latestVersion",
              integer("The latest version of the subject, whoever registered it.")},
             {"compatibility", text("The compatibility level that the operator has set. It resets "
                                    "the level when it is removed from the spec.")}})}},
      {"spec"});
  return kSchema;
}

std::string subject_name(const Json& resource) {
  return text_at(resource, {"spec", "subject"}, text_at(resource, {"metadata", "name"}));
}

std::vector<std::string> referenced_subjects(const Json& resource) {
  std::vector<std::string> out;
  for (const Json& each : list_at(resource, {"spec", "references"}))
    out.push_back(text_at(each, {"subject"}));
  return out;
}

std::expected<SubjectSpec, std::vector<Problem>> subject_spec(const Json& resource) {
  const Json& fields = object_at(subject_schema(), {"properties", "spec"});
  const Json spec = with_defaults(fields, object_at(resource, {"spec"}));
  auto problems = check(fields, spec, "spec");
  if (!problems.empty()) return std::unexpected(std::move(problems));
  SubjectSpec out{.subject = subject_name(resource),
                  .type = text_at(spec, {"type"}),
                  .text = text_at(spec, {"schema"}),
                  .compatibility = text_at(spec, {"compatibility"}),
                  .normalizes = flag_at(spec, {"normalize"})};
  if (text_at(spec, {"deletionPolicy"}) == "Delete") out.deletion_policy = DeletionPolicy::kDelete;
  check_subject(out.subject, "spec.subject", problems);
  for (const Json& each : list_at(spec, {"references"})) {
    const std::string field = "spec.references[" + std::to_string(out.references.size()) + "]";
    SubjectReference reference{.name = text_at(each, {"name"}),
                               .subject = text_at(each, {"subject"})};
    if (each.contains("version")) reference.version = number_at(each, {"version"});
    check_subject(reference.subject, field + ".subject", problems);
    // Each registration would change the latest version, and so cause the next one.
    if (reference.subject == out.subject && !reference.version)
      problems.push_back({field + ".version", "is required for a reference to the same subject"});
    out.references.push_back(std::move(reference));
  }
  if (!problems.empty()) return std::unexpected(std::move(problems));
  return out;
}

}  // namespace kube
