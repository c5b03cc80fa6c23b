// DescribeAcls, CreateAcls and DeleteAcls, versions 1-3.
#include <map>
#include <tuple>

#include "broker/access/access_control.h"
#include "broker/api/handlers.h"
#include "broker/api/proto_values.h"
#include "broker/api/security/alter_access.h"
#include "broker/node/node.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/delete_acls_request.h"
#include "common/wire/msg/delete_acls_response.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

constexpr const char* kNoAuthorizer = "No Authorizer is configured: set authorizer.class.name.";

auth::AclFilter filter_in(const auto& asked) {
  return {.principal = asked.principal_filter,
          .host = asked.host_filter,
          .resource = static_cast<auth::Resource>(asked.resource_type_filter),
          .name = asked.resource_name_filter,
          .pattern = static_cast<auth::Pattern>(asked.pattern_type_filter),
          .operation = static_cast<auth::Operation>(asked.operation),
          .permission = static_cast<auth::Permission>(asked.permission_type)};
}

void put_acl(const auth::Acl& acl, auto& resource, auto& entry) {
  resource.resource_type = std::to_underlying(acl.resource);
  resource.resource_name = acl.name;
  resource.pattern_type = std::to_underlying(acl.pattern);
  entry.principal = acl.principal;
  entry.host = acl.host;
  entry.operation = std::to_underlying(acl.operation);
  entry.permission_type = std::to_underlying(acl.permission);
}

}  // namespace

void describe_acls(Context& context, const wire::DescribeAclsRequest& request,
                   Reply<wire::DescribeAclsResponse> reply) {
  if (!context.node.access_control->settings.has_authorizer)
    return reply({.error_code = ErrorCode::kSecurityDisabled, .error_message = kNoAuthorizer});
  const auth::AclFilter filter = filter_in(request);
  if (!filter.is_valid())
    return reply({.error_code = ErrorCode::kInvalidRequest,
                  .error_message = "The ACL filter has an unknown resource type, pattern type, "
                                   "operation or permission type."});
  wire::DescribeAclsResponse response;
  const auto access = context.node.access_control->access();
  std::map<std::tuple<auth::Resource, std::string_view, auth::Pattern>, std::size_t> places;
  for (const auto& [acl, nothing] : access->acls) {
    if (!filter.matches(acl)) continue;
    const auto [place, is_new] =
        places.try_emplace({acl.resource, acl.name, acl.pattern}, places.size());
    auto& resource = is_new ? response.resources.emplace_back() : response.resources[place->second];
    put_acl(acl, resource, resource.acls.emplace_back());
  }
  reply(response);
}

void create_acls(Context& context, const wire::CreateAclsRequest& request,
                 Reply<wire::CreateAclsResponse> reply) {
  if (!context.node.access_control->settings.has_authorizer) {
    return reply(
        {.results = {request.creations.size(), {ErrorCode::kSecurityDisabled, kNoAuthorizer}}});
  }
  proto::AlterAccessRequest call;
  for (const auto& each : request.creations) {
    *call.add_changes()->add_acls() = meta::record_of(
        auth::Acl{.principal = each.principal,
                  .host = each.host,
                  .resource = static_cast<auth::Resource>(each.resource_type),
                  .name = each.resource_name,
                  .pattern = static_cast<auth::Pattern>(each.resource_pattern_type),
                  .operation = static_cast<auth::Operation>(each.operation),
                  .permission = static_cast<auth::Permission>(each.permission_type)});
  }
  alter_access(context, call,
               [reply = std::move(reply)](const proto::AlterAccessReply& made) mutable {
                 wire::CreateAclsResponse response;
                 for (const auto& result : made.results()) {
                   auto& out = response.results.emplace_back();
                   set_error(result.error(), out.error_code, out.error_message);
                 }
                 reply(response);
               });
}

void delete_acls(Context& context, const wire::DeleteAclsRequest& request,
                 Reply<wire::DeleteAclsResponse> reply) {
  if (!context.node.access_control->settings.has_authorizer) {
    return reply({.filter_results = {request.filters.size(),
                                     {ErrorCode::kSecurityDisabled, kNoAuthorizer}}});
  }
  proto::AlterAccessRequest call;
  for (const auto& each : request.filters)
    *call.add_changes()->mutable_remove_matching() = meta::record_of(filter_in(each));
  alter_access(context, call,
               [reply = std::move(reply)](const proto::AlterAccessReply& made) mutable {
                 wire::DeleteAclsResponse response;
                 for (const auto& result : made.results()) {
                   auto& out = response.filter_results.emplace_back();
                   set_error(result.error(), out.error_code, out.error_message);
                   for (const auto& record : result.removed()) {
                     auto& removed = out.matching_acls.emplace_back();
                     put_acl(meta::acl_of(record), removed, removed);
                   }
                 }
                 reply(response);
               });
}

}  // namespace broker::api
