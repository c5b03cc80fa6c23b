// DescribeClientQuotas and AlterClientQuotas, versions 0-1 (KIP-546).
#include <algorithm>
#include <expected>
#include <set>

#include "broker/access/access_control.h"
#include "broker/api/handlers.h"
#include "broker/api/proto_values.h"
#include "broker/api/security/alter_access.h"
#include "broker/node/node.h"
#include "common/wire/msg/alter_client_quotas_request.h"
#include "common/wire/msg/alter_client_quotas_response.h"
#include "common/wire/msg/describe_client_quotas_request.h"
#include "common/wire/msg/describe_client_quotas_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

enum NameMatch : std::int8_t { kExactName, kDefaultName, kAnyName };

const auth::EntityPart* part_called(std::string_view type) {
  const auto* found = std::ranges::find(auth::kEntityParts, type, &auth::EntityPart::type);
  return found == std::end(auth::kEntityParts) ? nullptr : found;
}

wire::Error check_filter(const wire::DescribeClientQuotasRequest& filter) {
  std::set<std::string> types;
  for (const auto& each : filter.components) {
    if (each.entity_type.empty() || !types.insert(each.entity_type).second)
      return {ErrorCode::kInvalidRequest, "A filter must not name an entity type more than once."};
    if (part_called(each.entity_type) == nullptr)
      return {ErrorCode::kUnsupportedVersion, "The entity type must be user, client-id or ip."};
    if (each.match_type < kExactName || each.match_type > kAnyName ||
        each.match.has_value() != (each.match_type == kExactName)) {
      return {
          ErrorCode::kInvalidRequest,
          "A filter component must have a valid match type, and a name only for an exact match."};
    }
  }
  if (types.contains("ip") && types.size() > 1)
    return {ErrorCode::kInvalidRequest,
            "The entity type ip cannot be combined with user or client-id."};
  return {};
}

bool passes(const wire::DescribeClientQuotasRequest& filter, auth::QuotaEntity entity) {
  for (const auto& each : filter.components) {
    const auto name = std::exchange(entity.*part_called(each.entity_type)->name, std::nullopt);
    const std::string wanted = each.match.value_or("");
    if (!name || (each.match_type != kAnyName &&
                  *name != (each.entity_type == "ip" ? auth::canonical_host(wanted) : wanted)))
      return false;
  }
  return !filter.strict || entity == auth::QuotaEntity();
}

// Adds the quotas of `entry` to `to`. The error is the message for the client.
std::expected<void, std::string> read_entry(const wire::AlterClientQuotasRequest::EntryData& entry,
                                            std::set<auth::QuotaEntity>& seen,
                                            proto::AlterAccessRequest::Change& to) {
  auth::QuotaEntity entity;
  for (const auto& each : entry.entity) {
    const auth::EntityPart* part = part_called(each.entity_type);
    if (part == nullptr || entity.*part->name)
      return std::unexpected(
          "The entity type must be user, client-id or ip, and each may appear only once.");
    if (each.entity_name == "") return std::unexpected("An entity name must not be empty.");
    entity.*part->name = each.entity_name.value_or("");
  }
  if (!seen.insert(entity).second)
    return std::unexpected("The entity appears more than once in the request.");
  std::set<std::string> keys;
  for (const auto& op : entry.ops) {
    const auto* key = std::ranges::find(auth::kQuotaKeys, op.key);
    if (key == auth::kQuotaKeys.end() && op.remove) continue;
    if (key == auth::kQuotaKeys.end())
      return std::unexpected("Unknown quota key " + op.key.substr(0, 100) + ".");
    if (!keys.insert(op.key).second)
      return std::unexpected(op.key + " appears more than once in the request.");
    const auto kind = static_cast<auth::QuotaKind>(key - auth::kQuotaKeys.begin());
    *to.add_quotas() = meta::record_of(auth::QuotaKey{entity, kind},
                                       op.remove ? std::nullopt : std::optional(op.value));
  }
  return {};
}

}  // namespace

void describe_client_quotas(Context& context, const wire::DescribeClientQuotasRequest& request,
                            Reply<wire::DescribeClientQuotasResponse> reply) {
  if (const wire::Error wrong = check_filter(request); wrong.code != ErrorCode::kNone) {
    return reply(
        {.error_code = wrong.code, .error_message = wrong.message, .entries = std::nullopt});
  }
  wire::DescribeClientQuotasResponse response;
  auto& entries = response.entries.emplace();
  const auto access = context.node.access_control->access();
  const auth::QuotaEntity* last = nullptr;
  for (const auto& [key, value] : access->quotas) {
    if (!passes(request, key.entity)) continue;
    if (last == nullptr || *last != key.entity) {
      auto& entity = entries.emplace_back().entity;
      for (const auth::EntityPart& part : auth::kEntityParts) {
        const auto& name = key.entity.*part.name;
        if (name) entity.push_back({std::string(part.type), name->empty() ? std::nullopt : name});
      }
    }
    last = &key.entity;
    entries.back().values.push_back(
        {std::string(auth::kQuotaKeys[std::to_underlying(key.kind)]), value});
  }
  reply(response);
}

void alter_client_quotas(Context& context, const wire::AlterClientQuotasRequest& request,
                         Reply<wire::AlterClientQuotasResponse> reply) {
  proto::AlterAccessRequest call;
  call.set_validate_only(request.validate_only);
  wire::AlterClientQuotasResponse response;
  std::set<auth::QuotaEntity> seen;
  for (const auto& entry : request.entries) {
    auto& out = response.entries.emplace_back();
    for (const auto& each : entry.entity)
      out.entity.push_back({each.entity_type, each.entity_name});
    auto& change = *call.add_changes();
    if (const auto read = read_entry(entry, seen, change); !read)
      refuse_change(change, ErrorCode::kInvalidRequest, read.error());
  }
  alter_access(context, call,
               [response, reply = std::move(reply)](const proto::AlterAccessReply& made) mutable {
                 for (int i = 0; auto& out : response.entries)
                   set_error(made.results(i++).error(), out.error_code, out.error_message);
                 reply(response);
               });
}

}  // namespace broker::api
