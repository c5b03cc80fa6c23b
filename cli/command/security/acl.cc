// moldau acl list | allow | deny | remove | explain.
#include "common/auth/acl.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/command/leaf.h"
#include "cli/command/refusals.h"
#include "cli/text/table.h"
#include "common/auth/split.h"
#include "common/wire/msg/create_acls_request.h"
#include "common/wire/msg/create_acls_response.h"
#include "common/wire/msg/delete_acls_request.h"
#include "common/wire/msg/delete_acls_response.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"

namespace cli {
namespace {

using auth::Operation;
using auth::Resource;
using Acls = std::vector<auth::Acl>;

struct AclOptions {
  std::string user;
  std::map<Resource, std::vector<std::string>> names;
  bool cluster = false;
  std::vector<std::string> operations;
  bool produce = false;
  bool consume = false;
  std::string host;
  bool yes = false;

  std::string principal() const { return user.starts_with("User:") ? user : "User:" + user; }
};

Operation operation_called(const std::string& text) {
  const auto bare = [](std::string word) {
    std::erase_if(word, [](char c) { return c == '-' || c == '_'; });
    for (char& each : word) each |= 0x20;
    return word;
  };
  std::vector<std::string> known;
  for (auto code = std::to_underlying(Operation::kAll);
       Operation{code} <= Operation::kTwoPhaseCommit; ++code) {
    if (bare(known.emplace_back(name(Operation{code}))) == bare(text)) return Operation{code};
  }
  throw usage_failure("there is no operation " + text, "there are " + joined(known));
}

// One for each resource that is named, without its operation.
Acls resources_in(const AclOptions& options) {
  Acls all;
  const auto add = [&](Resource resource, std::string name) {
    const bool is_prefix = name.size() > 1 && name.ends_with('*');
    if (is_prefix) name.pop_back();
    all.push_back({options.principal(), options.host.empty() ? "*" : options.host, resource,
                   std::move(name),
                   is_prefix ? auth::Pattern::kPrefixed : auth::Pattern::kLiteral});
  };
  for (const auto& [resource, names] : options.names) {
    for (const std::string& each : names) add(resource, each);
  }
  if (options.cluster) add(Resource::kCluster, std::string(auth::kClusterName));
  return all;
}

Acls rules_in(const AclOptions& options) {
  if (!options.host.empty() && options.host != "*" && !auth::canonical_address(options.host)) {
    throw usage_failure("--host " + options.host + ": not one IP address",
                        "ACLs know neither names nor ranges");
  }
  Acls rules;
  for (auth::Acl acl : resources_in(options)) {
    std::set<Operation> operations;
    for (const std::string& each : options.operations) operations.insert(operation_called(each));
    const bool is_topic = acl.resource == Resource::kTopic;
    if (options.produce && (is_topic || acl.resource == Resource::kTransactionalId))
      operations.insert(Operation::kWrite);
    if (options.consume && (is_topic || acl.resource == Resource::kGroup))
      operations.insert(Operation::kRead);
    if (operations.empty())
      throw usage_failure(fmt::format("to do what with {} {}?", name(acl.resource), acl.name),
                          "give --produce, --consume or --operation");
    for (const Operation each : operations) rules.emplace_back(acl).operation = each;
  }
  if (rules.empty())
    throw usage_failure("on what?", "give --topic, --group, --transactional-id or --cluster");
  return rules;
}

// Creations and filters have the same fields.
template <class Wire>
Wire on_the_wire(const auth::Acl& acl) {
  return {std::to_underlying(acl.resource),
          acl.name,
          std::to_underlying(acl.pattern),
          acl.principal,
          acl.host,
          std::to_underlying(acl.operation),
          std::to_underlying(acl.permission)};
}

Acls all_acls(Context& context) {
  constexpr std::int8_t kAny = 1;
  const wire::DescribeAclsRequest every{kAny,         std::nullopt, kAny, std::nullopt,
                                        std::nullopt, kAny,         kAny};
  const auto told = context.cluster().call<wire::DescribeAclsResponse>(Target::any(), every,
                                                                       whole_refusal("ACLs"));
  Acls all;
  for (const auto& on : told.resources) {
    for (const auto& each : on.acls) {
      all.push_back({each.principal, each.host, Resource{on.resource_type}, on.resource_name,
                     auth::Pattern{on.pattern_type}, Operation{each.operation},
                     auth::Permission{each.permission_type}});
    }
  }
  std::ranges::sort(all);
  return all;
}

// `covering`: also wildcards and prefixes that apply to a name.
Acls chosen_acls(const AclOptions& options, Context& context, bool covering) {
  const Acls resources = resources_in(options);
  std::set<Operation> operations;
  for (const std::string& each : options.operations) operations.insert(operation_called(each));
  if (options.produce) operations.insert(Operation::kWrite);
  if (options.consume) operations.insert(Operation::kRead);
  Acls all = all_acls(context);
  std::erase_if(all, [&](const auth::Acl& acl) {
    const auto is_named = [&](const auth::Acl& named) {
      return named.resource == acl.resource &&
             (covering ? acl.covers(named.name)
                       : named.name == acl.name && named.pattern == acl.pattern);
    };
    return (!options.user.empty() && acl.principal != options.principal()) ||
           (!options.host.empty() && acl.host != options.host) ||
           (!operations.empty() && !operations.contains(acl.operation)) ||
           (!resources.empty() && std::ranges::none_of(resources, is_named));
  });
  return all;
}

Json acl_as_json(const auth::Acl& acl) {
  return {{"principal", acl.principal},
          {"permission", acl.permission == auth::Permission::kDeny ? "deny" : "allow"},
          {"operation", name(acl.operation)},
          {"resource", name(acl.resource)},
          {"name", acl.name},
          {"prefixed", acl.pattern == auth::Pattern::kPrefixed},
          {"host", acl.host}};
}

// `done`: a line each, which begins so. Empty: a table.
void show_acls(Context& context, const Acls& acls, std::string_view done) {
  Table table({{"PRINCIPAL"}, {"MAY"}, {"ON"}, {"NAME"}, {"FROM"}});
  Json all = Json::array();
  std::string lines;
  for (const auth::Acl& acl : acls) {
    all.push_back(acl_as_json(acl));
    lines += fmt::format("{}: {}\n", done, escape_control(acl.to_string()));
    table.add({acl.principal,
               (acl.permission == auth::Permission::kDeny ? "not " : "") +
                   std::string(name(acl.operation)),
               std::string(name(acl.resource)),
               acl.name + (acl.pattern == auth::Pattern::kPrefixed ? "*" : ""), acl.host});
  }
  if (context.json()) return context.print_json(all);
  if (acls.empty()) return context.remark("no ACLs");
  context.print(done.empty() ? table.draw(context.color()) : lines);
}

void list_acls(const AclOptions& options, Context& context) {
  show_acls(context, chosen_acls(options, context, true), "");
}

template <auth::Permission permission>
void add_acls(const AclOptions& options, Context& context) {
  Acls rules = rules_in(options);
  wire::CreateAclsRequest request;
  for (auth::Acl& acl : rules) {
    acl.permission = permission;
    request.creations.push_back(on_the_wire<wire::CreateAclsRequest::AclCreation>(acl));
  }
  context.cluster().call<wire::CreateAclsResponse>(
      Target::controller(), request, any_refusal("ACLs", &wire::CreateAclsResponse::results));
  show_acls(context, rules, "added");
  if (options.consume && permission == auth::Permission::kAllow &&
      options.names.at(Resource::kGroup).empty()) {
    context.remark("to consume in a group it needs --group too");
  }
}

void remove_acls(const AclOptions& options, Context& context) {
  if (options.user.empty() && resources_in(options).empty())
    throw usage_failure("which ACLs?", "name a user or a resource");
  const Acls acls = chosen_acls(options, context, false);
  if (acls.empty()) throw Failure("no ACL is like that", "see `moldau acl list`");
  wire::DeleteAclsRequest request;
  std::string lines;
  for (const auth::Acl& acl : acls) {
    request.filters.push_back(on_the_wire<wire::DeleteAclsRequest::DeleteAclsFilter>(acl));
    lines += escape_control(acl.to_string()) + "\n";
  }
  const std::string count = counted(std::ssize(acls), "ACL");
  context.confirm(options.yes, lines + "Remove " + count + "?", "not removing " + count);
  // A controller bounds the work of one request.
  constexpr std::ptrdiff_t kFiltersAtOnce = 100;
  for (auto at = request.filters.begin(); at != request.filters.end();) {
    const auto from = std::exchange(at, at + std::min(kFiltersAtOnce, request.filters.end() - at));
    context.cluster().call<wire::DeleteAclsResponse>(
        Target::controller(), wire::DeleteAclsRequest{{from, at}},
        any_refusal("ACLs", &wire::DeleteAclsResponse::filter_results));
  }
  show_acls(context, acls, "removed");
}

// Kafka keeps these two to itself.
std::map<std::string, std::string> authorizer_settings(Context& context) {
  const std::vector<std::string> keys{"super.users", "allow.everyone.if.no.acl.found"};
  const std::int32_t broker =
      context.cluster().metadata(std::vector<std::string>()).brokers.at(0).node_id;
  const wire::DescribeConfigsRequest request{.resources = {{.resource_type = 4,
                                                            .resource_name = std::to_string(broker),
                                                            .configuration_keys = keys}}};
  const auto told =
      context.cluster().call<wire::DescribeConfigsResponse>(Target::broker_id(broker), request);
  std::map<std::string, std::string> settings;
  for (const auto& each : told.results.at(0).configs) {
    if (each.value) settings[each.name] = *each.value;
  }
  if (settings.size() < keys.size())
    context.remark("judged by ACLs alone: the broker does not tell " + joined(keys, " and "));
  return settings;
}

void explain_acls(const AclOptions& options, Context& context) {
  const Acls wanted = rules_in(options);
  for (const auth::Acl& each : wanted) {
    if (each.pattern == auth::Pattern::kPrefixed || each.operation == Operation::kAll)
      throw usage_failure("that is many questions",
                          "name whole resources, and operations other than All");
  }
  const Acls acls = all_acls(context);
  auto settings = authorizer_settings(context);
  const bool is_super = std::ranges::count(auth::split(settings["super.users"], ';'),
                                           options.principal(), auth::trimmed) > 0;
  Json all = Json::array();
  for (const auth::Acl& each : wanted) {
    const auto [rule, has_rules] =
        auth::explain(acls, {each.principal, each.host, each.resource, each.name, each.operation});
    const bool is_open = !has_rules && settings["allow.everyone.if.no.acl.found"] == "true";
    const bool allowed =
        is_super || is_open || (rule != nullptr && rule->permission == auth::Permission::kAllow);
    const std::string why = is_super ? "it is among super.users"
                            : is_open
                                ? "no ACL names it, and allow.everyone.if.no.acl.found is true"
                            : rule != nullptr ? "by the rule: " + rule->to_string()
                                              : "no rule allows it";
    if (!allowed) context.end_with(1);
    all.push_back({{"operation", name(each.operation)},
                   {"resource", name(each.resource)},
                   {"name", each.name},
                   {"allowed", allowed},
                   {"why", why},
                   {"rule", rule != nullptr && !is_super ? acl_as_json(*rule) : Json()}});
    if (context.json()) continue;
    context.print(fmt::format("{}: {} {} on {} {}\n  {}\n", allowed ? "allowed" : "denied",
                              each.principal, name(each.operation), name(each.resource), each.name,
                              escape_control(why)));
  }
  if (context.json()) context.print_json(all);
  const auto has_host = [&](const auth::Acl& acl) {
    return acl.host != "*" &&
           (acl.principal == options.principal() || acl.principal == auth::kEveryUser);
  };
  if (options.host.empty() && std::ranges::any_of(acls, has_host))
    context.remark("rules for single hosts count only with --host");
}

}  // namespace

void add_acl_commands(CLI::App& root, Context& context) {
  CLI::App* acl = root.add_subcommand("acl", "Who may do what");
  acl->require_subcommand(1);
  auto options = std::make_shared<AclOptions>();
  const auto add = [&](const std::string& name, const std::string& about,
                       void (*run)(const AclOptions&, Context&), bool needs_user) {
    CLI::App* command = add_leaf(*acl, context, name, about, options, run);
    command->add_option("USER", options->user, "alice, User:CN=alice, or '*' for everybody")
        ->required(needs_user);
    add_repeatable(*command, "--topic", options->names[Resource::kTopic],
                   "A topic, 'orders-*' or '*'", "NAME")
        ->allow_extra_args(false);
    add_repeatable(*command, "--group", options->names[Resource::kGroup], "A group, likewise",
                   "NAME")
        ->allow_extra_args(false);
    add_repeatable(*command, "--transactional-id", options->names[Resource::kTransactionalId],
                   "A transactional id, likewise", "ID")
        ->allow_extra_args(false);
    command->add_flag("--cluster", options->cluster, "The cluster itself");
    command->add_flag("--produce", options->produce, "Write on topics and transactional ids");
    command->add_flag("--consume", options->consume, "Read on topics and groups");
    add_repeatable(*command, "--operation", options->operations,
                   "Read, Write, Create, Delete, Alter, Describe, All, ...", "NAME")
        ->allow_extra_args(false)
        ->delimiter(',');
    command->add_option("--host", options->host, "From this IP address")->type_name("ADDRESS");
    command->footer("Example: moldau acl " + name +
                    " alice --consume --topic orders --group billing");
    return command;
  };
  add("list", "Show the ACLs", list_acls, false);
  add("allow", "Let a user do something", add_acls<auth::Permission::kAllow>, true);
  add("deny", "Forbid it, whatever else allows it", add_acls<auth::Permission::kDeny>, true);
  add("remove", "Remove ACLs", remove_acls, false)
      ->add_flag("-y,--yes", options->yes, "Do not ask");
  add("explain", "Say whether a user may, and which rule decides", explain_acls, true);
}

}  // namespace cli
