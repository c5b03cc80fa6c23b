// moldau quota list | set | unset.
#include "common/auth/quota.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <nlohmann/json.hpp>

#include "cli/command/leaf.h"
#include "cli/command/refusals.h"
#include "cli/command/suggest.h"
#include "cli/text/quantity.h"
#include "cli/text/table.h"
#include "common/wire/msg/alter_client_quotas_request.h"
#include "common/wire/msg/alter_client_quotas_response.h"
#include "common/wire/msg/describe_client_quotas_request.h"
#include "common/wire/msg/describe_client_quotas_response.h"

namespace cli {
namespace {

using AlterQuotas = wire::AlterClientQuotasRequest;

struct QuotaOptions {
  auth::QuotaEntity entity;  // "*" is the default
  std::vector<std::string> quotas;
};

void list_quotas(const QuotaOptions& options, Context& context) {
  wire::DescribeClientQuotasRequest request;
  for (const auth::EntityPart& part : auth::kEntityParts) {
    const auto& name = options.entity.*part.name;
    if (name)
      request.components.push_back(
          {std::string(part.type), name == "*", name == "*" ? std::nullopt : name});
  }
  auto told = context.cluster().call<wire::DescribeClientQuotasResponse>(Target::any(), request,
                                                                         whole_refusal("quotas"));
  Table table({{"USER"}, {"CLIENT ID"}, {"IP"}, {"QUOTA"}, {"LIMIT", true}});
  Json all = Json::array();
  for (const auto& entry : told.entries ? *told.entries : told.entries.emplace()) {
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
  if (table.empty()) return context.remark("no quotas");
  context.print(table.draw(context.color()));
}

AlterQuotas::OpData quota_change(const std::string& text, bool removes) {
  const std::vector<std::string> keys(auth::kQuotaKeys.begin(), auth::kQuotaKeys.end());
  AlterQuotas::OpData change{.key = removes ? text : text.substr(0, text.find('=')),
                             .remove = removes};
  if (std::ranges::count(keys, change.key) == 0) {
    const auto near = nearest(change.key, keys);
    throw usage_failure("there is no quota " + change.key,
                        near ? "did you mean " + *near + "?" : "there are " + joined(keys));
  }
  if (removes) return change;
  const std::map<std::string, double> units{{"", 1},        {"KB", 1e3},     {"MB", 1e6},
                                            {"GB", 1e9},    {"KiB", 0x1p10}, {"MiB", 0x1p20},
                                            {"GiB", 0x1p30}};
  const auto read = std::from_chars(text.data() + std::min(text.size(), change.key.size() + 1),
                                    text.data() + text.size(), change.value);
  if (read.ec != std::errc() || !units.contains(read.ptr))
    throw usage_failure(text + ": no limit",
                        "write it as producer_byte_rate=10MB, or request_percentage=50");
  if (*read.ptr != '\0') change.value = std::round(change.value * units.at(read.ptr));
  return change;
}

void alter_quotas(const QuotaOptions& options, Context& context, bool removes) {
  AlterQuotas::EntryData entry;
  for (const auth::EntityPart& part : auth::kEntityParts) {
    const auto& name = options.entity.*part.name;
    if (name) entry.entity.push_back({std::string(part.type), name == "*" ? std::nullopt : name});
  }
  if (entry.entity.empty()) throw usage_failure("whose quota?", "give --user, --client-id or --ip");
  for (const std::string& each : options.quotas) entry.ops.push_back(quota_change(each, removes));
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
  CLI::App* quota = root.add_subcommand("quota", "How much clients may take of each broker");
  quota->require_subcommand(1);
  auto options = std::make_shared<QuotaOptions>();
  CLI::App* list = add_leaf(*quota, context, "list", "Show the quotas", options, list_quotas);
  CLI::App* set =
      add_leaf(*quota, context, "set", "Set quotas", options,
               [](const QuotaOptions& given, Context& in) { alter_quotas(given, in, false); });
  set->add_option("QUOTA=LIMIT", options->quotas,
                  fmt::format("Of {}", fmt::join(auth::kQuotaKeys, ", ")))
      ->required();
  set->footer("Example: moldau quota set --user alice producer_byte_rate=10MB");
  CLI::App* unset =
      add_leaf(*quota, context, "unset", "Remove quotas", options,
               [](const QuotaOptions& given, Context& in) { alter_quotas(given, in, true); });
  unset->add_option("QUOTA", options->quotas, "Their names")->required();
  for (CLI::App* command : {list, set, unset}) {
    for (const auth::EntityPart& part : auth::kEntityParts) {
      command
          ->add_option(fmt::format("--{}", part.type), options->entity.*part.name,
                       fmt::format("Of this {}; '*' is the default for each", part.type))
          ->type_name("NAME");
    }
  }
}

}  // namespace cli
