// The operations that read a schema by its ID or its GUID.
#include <algorithm>

#include "gateway/registry/replies.h"
#include "gateway/registry/subject_name.h"

namespace registry {
namespace {

using gateway::append_member;

bool is_under(const StoredSchema* schema, const std::string& subject) {
  if (schema == nullptr) return false;
  const auto first = schema->versions.lower_bound({subject, 0});
  return first != schema->versions.end() && first->subject == subject;
}

std::unexpected<Failure> schema_not_found(const std::string& id) {
  return fail(Code::kSchemaNotFound, "Schema " + id + " not found.");
}

std::unexpected<Failure> denied(const std::string& id) {
  return fail(Code::kDenied, "Access to schema " + id +
                                 " is denied. It needs Read, Write or Describe on a topic that "
                                 "uses the schema.");
}

Try<const StoredSchema*> requested_schema(Registry& registry, const Request& request) {
  const auto id = parse_int32(request.id);
  if (!id) return schema_not_found(request.id);
  return find_by_id(registry, *id, request.subject);
}

// Most requests end here, so the usual body is printed only once.
Try<Decision> schema_reply(Registry& registry, const StoredSchema& schema, const Request& request) {
  const auto printed = [&](std::string text) {
    Json object = Json::object();
    append_content(object, schema.content);
    object["schema"] = std::move(text);
    std::string body = gateway::to_text(object);
    body.pop_back();
    return body;
  };
  constexpr std::size_t kEndSize = 80;
  Decision decision{.id = schema.id, .is_final = !request.fetch_max_id};
  if (request.format.empty()) {
    if (schema.reply.empty()) schema.reply = printed(schema.content.text);
    decision.body.reserve(schema.reply.size() + kEndSize);
    decision.body = schema.reply;
  } else {
    auto text = text_of(registry, schema, request);
    if (!text) return std::unexpected(text.error());
    decision.body = printed(std::move(*text));
  }
  if (request.accepts_new_members) decision.body += R"(,"guid":")" + to_guid(schema.guid) + '"';
  if (request.fetch_max_id) {
    const Context& context = registry.state.contexts().at(schema.context);
    decision.body += R"(,"maxId":)" + std::to_string(context.highest_id);
  }
  decision.body += '}';
  return decision;
}

// Returns the versions with the request's ID that the caller may see.
Try<std::vector<SubjectVersion>> visible_versions(Registry& registry, const Request& request) {
  const auto schema = requested_schema(registry, request);
  if (!schema) return std::unexpected(schema.error());
  std::vector<SubjectVersion> visible;
  for (const SubjectVersion& which : (*schema)->versions) {
    if ((request.deleted || !registry.state.find(which)->is_deleted) &&
        registry.permissions.may_read(which.subject)) {
      visible.push_back(which);
    }
  }
  return visible;
}

}  // namespace

// A deserializer that knows nothing of contexts names only its subject, so another context that has
// the ID under that subject is preferred to the default context that has it elsewhere.
Try<const StoredSchema*> find_by_id(Registry& registry, std::int32_t id, std::string_view subject) {
  const State& state = registry.state;
  const StoredSchema* schema = state.find(context_of(subject), id);
  if (!subject.empty() && !subject.starts_with(":.") && !is_under(schema, std::string(subject))) {
    for (const auto& [name, context] : state.contexts()) {
      const StoredSchema* other = state.find(name, id);
      if (other == schema || !is_under(other, qualified(name, subject))) continue;
      schema = other;
      break;
    }
  }
  if (schema == nullptr) return schema_not_found(std::to_string(id));
  if (!registry.permissions.may_read(*schema)) return denied(std::to_string(id));
  return schema;
}

bool is_final(const State& state, const StoredSchema& schema, std::string_view subject) {
  return subject.empty() || subject.starts_with(":.") || state.contexts().size() == 1 ||
         is_under(&schema, std::string(subject));
}

Try<const StoredSchema*> find_by_guid(Registry& registry, const Digest& guid) {
  const auto schemas = registry.state.with_guid(guid);
  if (schemas.empty()) return schema_not_found(to_guid(guid));
  for (const StoredSchema* schema : schemas) {
    if (registry.permissions.may_read(*schema)) return schema;
  }
  return denied(to_guid(guid));
}

Try<Decision> get_schema(Registry& registry, const Request& request) {
  const auto schema = requested_schema(registry, request);
  if (!schema) return std::unexpected(schema.error());
  auto decision = schema_reply(registry, **schema, request);
  if (decision && !is_final(registry.state, **schema, request.subject)) decision->is_final = false;
  return decision;
}

Try<Decision> get_schema_text(Registry& registry, const Request& request) {
  const auto schema = requested_schema(registry, request);
  if (!schema) return std::unexpected(schema.error());
  auto text = text_of(registry, **schema, request);
  if (!text) return std::unexpected(text.error());
  return Decision{.body = std::move(*text),
                  .is_final = is_final(registry.state, **schema, request.subject)};
}

Try<Decision> get_subjects_of_schema(Registry& registry, const Request& request) {
  const auto versions = visible_versions(registry, request);
  if (!versions) return std::unexpected(versions.error());
  Json::array_t subjects;
  for (const SubjectVersion& which : *versions) {
    if (subjects.empty() || subjects.back() != which.subject) subjects.emplace_back(which.subject);
  }
  return page_of(std::move(subjects), request);
}

Try<Decision> get_versions_of_schema(Registry& registry, const Request& request) {
  const auto versions = visible_versions(registry, request);
  if (!versions) return std::unexpected(versions.error());
  Json::array_t list;
  for (const SubjectVersion& which : *versions) {
    append_member(list.emplace_back(), "subject", which.subject);
    append_member(list.back(), "version", which.version);
  }
  return page_of(std::move(list), request);
}

Try<Decision> get_schema_by_guid(Registry& registry, const Request& request) {
  const auto guid = parse_guid(request.id);
  if (!guid) return schema_not_found(request.id);
  const auto schema = find_by_guid(registry, *guid);
  if (!schema) return std::unexpected(schema.error());
  return schema_reply(registry, **schema, request);
}

Try<Decision> get_ids_of_guid(Registry& registry, const Request& request) {
  const auto guid = parse_guid(request.id);
  if (!guid) return schema_not_found(request.id);
  if (const auto any = find_by_guid(registry, *guid); !any) return std::unexpected(any.error());
  Json::array_t list;
  for (const StoredSchema* schema : registry.state.with_guid(*guid)) {
    if (!registry.permissions.may_read(*schema)) continue;
    append_member(list.emplace_back(), "context", schema->context);
    append_member(list.back(), "id", schema->id);
  }
  return page_of(std::move(list), request);
}

Try<Decision> list_types(Registry& /*registry*/, const Request& /*request*/) {
  return Decision{.body = R"(["JSON","PROTOBUF","AVRO"])", .is_final = true};
}

}  // namespace registry
