// Lists and changes SCRAM users and ACLs.
#include <algorithm>

#include "common/admin/users.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/delete_acls_request.h"
#include "common/wire/msg/delete_acls_response.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"
#include "gateway/admin/bodies.h"
#include "gateway/admin/routes.h"

namespace gateway::console_api {
namespace {

using client::Target;
using Acls = std::set<auth::Acl>;
using Salted = std::vector<admin::SaltedPassword>;

// PBKDF2 runs on another thread. The state is shared, because a shutdown ends the wait early.
io::Task<client::Try<Salted>> salt_elsewhere(Context& context, std::string password) {
  std::string seed = std::to_string(context.services.clock.wall_ms());
  for (int word = 0; word < 3; ++word) seed += " " + std::to_string(context.services.random.next());
  const auto salted = std::make_shared<Salted>();
  const auto signal = std::make_shared<client::Signal>();
  context.services.executor.blocking(
      [salted, password = std::move(password), seed = std::move(seed)] {
        *salted = admin::salt_password(password, auth::kIterationsMin, seed);
      },
      [signal] { signal->notify(); });
  const auto waited = co_await context.changes.wait(signal, std::nullopt);
  if (!waited) co_return std::unexpected(waited.error());
  co_return std::move(*salted);
}

io::Task<void> await_user(Context& context, const std::string& name, std::size_t mechanism_count) {
  VisibilityWait wait(context);
  do {
    auto users = co_await admin::list_users(context.reads);
    if (!users || (*users)[name].size() == mechanism_count) co_return;
  } while (co_await wait.again());
}

std::unexpected<Failure> unknown_user(const std::string& name) {
  return fail(404, "The user " + name + " does not exist.");
}

Page set_password(Context& context, NewUser user, bool is_new) {
  const auto users = co_await admin::list_users(context.reads);
  if (!users) co_return fail(users.error());
  if (is_new && users->contains(user.name))
    co_return fail(409, "The user " + user.name + " already exists.");
  if (!is_new && !users->contains(user.name)) co_return unknown_user(user.name);
  const auto salted = co_await salt_elsewhere(context, std::move(user.password));
  if (!salted) co_return fail(salted.error());
  const auto done = co_await admin::set_password(context.changes, user.name, *salted);
  if (!done) co_return fail(done.error());
  co_await await_user(context, user.name, salted->size());
  co_return Json{{"name", user.name}};
}

io::Task<client::Try<Acls>> fetch_acls(Context& context) {
  using Response = wire::DescribeAclsResponse;
  const wire::DescribeAclsRequest request{
      .resource_type_filter = std::to_underlying(auth::Resource::kAny),
      .pattern_type_filter = std::to_underlying(auth::Pattern::kAny),
      .operation = std::to_underlying(auth::Operation::kAny),
      .permission_type = std::to_underlying(auth::Permission::kAny)};
  const auto check = [](const Response& response) {
    return admin::accepted("ACLs", response.error_code, response.error_message);
  };
  const auto response = co_await context.reads.call<Response>(Target::any(), request, check);
  if (!response) co_return std::unexpected(response.error());
  Acls acls;
  for (const auto& resource : response->resources) {
    for (const auto& acl : resource.acls) {
      acls.insert({acl.principal, acl.host, auth::Resource{resource.resource_type},
                   resource.resource_name, auth::Pattern{resource.pattern_type},
                   auth::Operation{acl.operation}, auth::Permission{acl.permission_type}});
    }
  }
  co_return acls;
}

io::Task<void> await_acls(Context& context, const std::vector<auth::Acl>& changed, bool exist) {
  VisibilityWait wait(context);
  do {
    const auto acls = co_await fetch_acls(context);
    const auto is_shown = [&](const auth::Acl& acl) { return acls->contains(acl) == exist; };
    if (!acls || std::ranges::all_of(changed, is_shown)) co_return;
  } while (co_await wait.again());
}

// A creation and a filter that matches exactly one ACL have the same fields.
template <class Entry>
Entry entry_for(const auth::Acl& acl) {
  return {std::to_underlying(acl.resource),
          acl.name,
          std::to_underlying(acl.pattern),
          acl.principal,
          acl.host,
          std::to_underlying(acl.operation),
          std::to_underlying(acl.permission)};
}

template <class Results>
client::Try<void> check_each(const Results& results) {
  for (const auto& result : results) {
    if (auto good = admin::accepted("ACLs", result.error_code, result.error_message); !good)
      return good;
  }
  return {};
}

}  // namespace

Page list_users(Context& context) {
  const auto query = list_query(context.call, {"name"});
  if (!query) co_return std::unexpected(query.error());
  const auto users = co_await admin::list_users(context.reads);
  if (!users) co_return fail(users.error());
  std::vector<SortKey> keys;
  for (const auto& [name, mechanisms] : *users) {
    if (query->matches(name)) keys.push_back({.text = name});
  }
  Json items = Json::array();
  for (const std::size_t index : page_of(keys, *query)) {
    const std::string name(keys[index].text);
    std::vector<std::string> mechanisms;
    for (const auth::Mechanism each : users->at(name)) mechanisms.emplace_back(auth::name(each));
    std::ranges::sort(mechanisms);
    items.push_back({{"name", name}, {"mechanisms", mechanisms}});
  }
  co_return list_json(*query, keys.size(), std::move(items));
}

Page create_user(Context& context) {
  auto user = context.body(read_new_user);
  if (!user) co_return std::unexpected(user.error());
  co_return co_await set_password(context, std::move(*user), true);
}

Page change_password(Context& context) {
  auto password = context.body(read_password);
  if (!password) co_return std::unexpected(password.error());
  NewUser user{context.call.path("user"), std::move(*password)};
  co_return co_await set_password(context, std::move(user), false);
}

Page delete_user(Context& context) {
  const std::string& name = context.call.path("user");
  const auto users = co_await admin::list_users(context.reads);
  if (!users) co_return fail(users.error());
  if (!users->contains(name)) co_return unknown_user(name);
  const auto done = co_await admin::delete_user(context.changes, name, users->at(name));
  if (!done) co_return fail(done.error());
  co_await await_user(context, name, 0);
  co_return Json{{"name", name}};
}

Page list_acls(Context& context) {
  const auto query = list_query(context.call, {"principal", "resource"});
  if (!query) co_return std::unexpected(query.error());
  const std::string_view principal = context.call.request.parameter("principal").value_or("");
  const std::string_view type = context.call.request.parameter("resource_type").value_or("");
  const auto resource = resource_named(type);
  if (!type.empty() && !resource)
    co_return fail(400, "The parameter resource_type must be a type such as Topic or Group.");
  auto acls = co_await fetch_acls(context);
  const bool is_enabled = acls || acls.error().code != wire::ErrorCode::kSecurityDisabled;
  if (!is_enabled) {
    context.warnings.add("The brokers have no authorizer, so every user may do everything.");
    acls = Acls();
  }
  if (!acls) co_return fail(acls.error());
  std::vector<const auth::Acl*> rows;
  std::vector<SortKey> keys;
  for (const auth::Acl& acl : *acls) {
    if (!principal.empty() && acl.principal != principal) continue;
    if (resource && acl.resource != *resource) continue;
    if (!query->matches(acl.principal) && !query->matches(acl.name)) continue;
    rows.push_back(&acl);
    keys.push_back(query->sort == "resource" ? SortKey{std::to_underlying(acl.resource), acl.name}
                                             : SortKey{.text = acl.principal});
  }
  Json items = Json::array();
  for (const std::size_t index : page_of(keys, *query)) items.push_back(acl_json(*rows[index]));
  Json list = list_json(*query, rows.size(), std::move(items));
  append_member(list, "enabled", is_enabled);
  co_return list;
}

Page create_acls(Context& context) {
  using Response = wire::CreateAclsResponse;
  auto acls = context.body(read_acls);
  if (!acls) co_return std::unexpected(acls.error());
  wire::CreateAclsRequest request;
  for (auth::Acl& acl : *acls) {
    acl.host = auth::canonical_host(acl.host);  // Brokers compare addresses as text.
    request.creations.push_back(entry_for<wire::CreateAclsRequest::AclCreation>(acl));
  }
  const auto check = [](const Response& response) { return check_each(response.results); };
  const auto response =
      co_await context.changes.call<Response>(Target::controller(), std::move(request), check);
  if (!response) co_return fail(response.error());
  co_await await_acls(context, *acls, true);
  co_return Json{{"created", acls->size()}};
}

Page delete_acls(Context& context) {
  using Response = wire::DeleteAclsResponse;
  const auto acls = context.body(read_acls);
  if (!acls) co_return std::unexpected(acls.error());
  wire::DeleteAclsRequest request;
  for (const auth::Acl& acl : *acls)
    request.filters.push_back(entry_for<wire::DeleteAclsRequest::DeleteAclsFilter>(acl));
  const auto check = [](const Response& response) { return check_each(response.filter_results); };
  const auto response =
      co_await context.changes.call<Response>(Target::controller(), std::move(request), check);
  if (!response) co_return fail(response.error());
  std::size_t deleted_count = 0;
  for (const auto& result : response->filter_results) {
    if (const auto good = check_each(result.matching_acls); !good) co_return fail(good.error());
    deleted_count += result.matching_acls.size();
  }
  co_await await_acls(context, *acls, false);
  co_return Json{{"deleted", deleted_count}};
}

}  // namespace gateway::console_api
