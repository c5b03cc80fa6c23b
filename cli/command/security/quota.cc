// moldau quota list | set | unset.
#include "common/auth/quota.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/command/leaf.h"
#include "cli/command/refusals.h"
#include "cli/command/security/quota_setting.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"
#include "common/wire/msg/alter_client_quotas_request.h"
#include "common/wire/msg/alter_client_quotas_response.h"
#include "common/wire/msg/describe_client_quotas_request.h"
#include "common/wire/msg/describe_client_quotas_response.h"

namespace cli {
namespace {

using AlterQuotas = wire::AlterClientQuotasRequest;

constexpr std::int8_t kMatchExact = 0;
constexpr std::int8_t kMatchDefault = 1;

struct QuotaOptions {
  auth::QuotaEntity entity;  // The name "*" means the default entity.
  std::vector<std::string> quotas;
};

void list_quotas(const QuotaOptions& options, Context& context) {
  wire::DescribeClientQuotasRequest request;
  for (const auth::EntityPart& part : auth::kEntityParts) {
    const auto& name = options.entity.*part.name;
    if (name)
      request.components.push_back({.entity_type = std::string(part.type),
                                    .match_type = name == "*" ? kMatchDefault : kMatchExact,
                                    .match = name == "*" ? std::nullopt : name});
  }
  auto response = context.cluster().call<wire::DescribeClientQuotasResponse>(
      Target::any(), request, whole_refusal("quotas"));
  Table table({{"USER"}, {"CLIENT-ID"}, {"IP"}, {"QUOTA"}, {"LIMIT", true}});
  Json all = Json::array();
  for (const auto& entry : response.entries ? *response.entries : response.entries.emplace()) {
    Json names = Json::object();
    for (const auto& each : entry.entity) names[each.entity_type] = each.entity_name.value_or("*");
    for (const auto& [key, value] : entry.values) {
      const std::string limit = key.ends_with("byte_rate") && value < 1e18
                                    ? human_bytes(static_cast<std::int64_t>(value)) + "/s"
                                    : fmt::format("{}", value);
      table.add({names.value("user", "-"), names.value("client-id", "-"), names.value("ip", "-"),
                 key, limit});
      all.push_back({{"entity", names}, {"quota", key}, {"limit", value}});
    }
  }
  if (context.json()) return context.print_json(all);
  if (table.empty()) return context.remark("no quotas match");
  context.print(table.draw(context.color()));
}

void alter_quotas(const QuotaOptions& options, Context& context, bool removes) {
  AlterQuotas::EntryData entry;
  for (const auth::EntityPart& part : auth::kEntityParts) {
    const auto& name = options.entity.*part.name;
    if (name) entry.entity.push_back({std::string(part.type), name == "*" ? std::nullopt : name});
  }
  if (entry.entity.empty())
    throw usage_failure("no user, client ID or IP address was given",
                        "add --user, --client-id or --ip");
  for (const std::string& each : options.quotas) {
    if (removes) {
      check_quota_key(each);
      entry.ops.push_back({.key = each, .remove = true});
    } else {
      const QuotaSetting setting = parse_quota_setting(each);
      entry.ops.push_back({.key = setting.key, .value = setting.limit});
    }
  }
  using Response = wire::AlterClientQuotasResponse;
  const std::string whose = options.entity.to_string();
  context.cluster().call<Response>(Target::controller(), AlterQuotas{.entries = {entry}},
                                   any_refusal(whose, &Response::entries));
  const char* done = removes ? "unset" : "set";
  if (context.json()) return context.print_json({{"entity", whose}, {done, options.quotas}});
  context.print(fmt::format("{} {} for {}\n", done, joined(options.quotas), whose));
}

}  // namespace

void add_quota_commands(CLI::App& root, Context& context) {
  CLI::App* quota = root.add_subcommand("quota", "List, set and remove client quotas");
  quota->require_subcommand(1);
  auto options = std::make_shared<QuotaOptions>();
  CLI::App* list = add_leaf(*quota, context, "list", "List the quotas", options, list_quotas);
  CLI::App* set =
      add_leaf(*quota, context, "set", "Set quotas", options,
               [](const QuotaOptions& given, Context& in) { alter_quotas(given, in, false); });
  set->add_option("QUOTA=LIMIT", options->quotas,
                  fmt::format("The quotas to set, which apply on each broker: {}",
                              fmt::join(auth::kQuotaKeys, ", ")))
      ->required();
  set->footer("Example: moldau quota set --user alice producer_byte_rate=10MB");
  CLI::App* unset =
      add_leaf(*quota, context, "unset", "Remove quotas", options,
               [](const QuotaOptions& given, Context& in) { alter_quotas(given, in, true); });
  unset->add_option("QUOTA", options->quotas, "The quotas to remove")->required();
  for (CLI::App* command : {list, set, unset}) {
    for (const auth::EntityPart& part : auth::kEntityParts) {
      command
          ->add_option(
              fmt::format("--{}", part.type), options->entity.*part.name,
              fmt::format("The {} that the quota applies to; '*' is the default for each one",
                          part.type))
          ->type_name("NAME");
    }
  }
}

}  // namespace cli
