#include "cli/command/cluster/cluster_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/admin.h"
#include "cli/command/missing_permission.h"
#include "cli/text/wrap.h"
#include "common/admin/health.h"
#include "common/admin/tiers.h"
#include "common/cli/table.h"
#include "proto/methods.h"

namespace cli {
namespace {

using admin::Finding;
using admin::Health;
using std::chrono::milliseconds;

constexpr milliseconds kPatience{5000};  // whoever asks for health wants to know soon
constexpr std::size_t kNamedMax = 8;
constexpr std::size_t kWidth = 96;

Health examine(Context& context) {
  Admin& admin = context.admin();
  auto told = admin.try_call<proto::ClusterHealthReply>(
      proto::methods::kClusterHealth, proto::ClusterHealthRequest(), "cluster", kPatience);
  if (!told) {
    name_missing_permission(told.error(), "checking the cluster's health", "Describe");
    if (!admin::is_controller_failure(told.error()))
      throw Failure(told.error().what, told.error().hint);
    return admin::health_without_controller(told.error(), context.cluster().metadata(std::nullopt));
  }
  Health health = admin::health_of(*told);
  auto quorum = admin.try_call<proto::DescribeQuorumReply>(
      proto::methods::kDescribeQuorum, proto::DescribeQuorumRequest(), "quorum", kPatience);
  if (quorum) admin::add_quorum(*quorum, health);
  Cluster& cluster = context.cluster();
  cluster.run(admin::add_tier_findings(cluster.client(), health, kPatience));
  return health;
}

std::string of_total(std::optional<std::int32_t> live, std::optional<std::int32_t> all,
                     std::string_view noun) {
  if (!all || !live) return fmt::format("{}s unknown", noun);
  if (*live == *all) return counted(*all, noun);
  return fmt::format("{} of {}", *live, counted(*all, noun));
}

std::vector<std::string> partition_names(const Finding& finding) {
  std::vector<std::string> names;
  names.reserve(finding.partitions.size());
  for (const auto& [topic, partition] : finding.partitions)
    names.push_back(fmt::format("{}-{}", topic, partition));
  return names;
}

std::string named(const Finding& finding) {
  std::vector<std::string> names = partition_names(finding);
  const auto shown = std::min(names.size(), kNamedMax);
  names.resize(shown);
  std::string text = joined(names);
  const auto more = static_cast<std::size_t>(finding.count) - shown;
  if (shown > 0 && more > 0) text += fmt::format(" and {} more", more);
  return text;
}

// The kinds are fixed for programs. Those that are not the usual term are shown with it.
std::string heading_of(const Finding& finding) {
  if (finding.kind == "broker-away") return "broker-away (down or fenced)";
  if (finding.kind == "controller-away") return "controller-away (down)";
  return finding.kind == "moving" ? "moving (reassignment in progress)" : finding.kind;
}

std::string health_text(const Health& health, bool color, const std::string& where) {
  std::string text =
      fmt::format("{}: {}, {}, {}\n", bold(health.healthy ? "healthy" : "NOT healthy", color),
                  of_total(health.brokers_live, health.brokers, "broker"),
                  of_total(health.controllers_live, health.controllers, "controller"),
                  health.partitions ? counted(*health.partitions, "partition")
                                    : std::string("partitions unknown"));
  for (const Finding& finding : health.findings) {
    text += fmt::format("\n{}\n", bold(heading_of(finding), color && finding.bad));
    text += wrap(escape_control(finding.message), kWidth, "  ");
    if (!finding.partitions.empty()) text += wrap(escape_control(named(finding)), kWidth, "  ");
    if (const std::string command = command_for(finding); !command.empty())
      text += "    " + command + where + "\n";
  }
  return text;
}

Json health_json(const Health& health) {
  const auto maybe = [](const auto& value) { return value ? Json(*value) : Json(nullptr); };
  Json findings = Json::array();
  for (const Finding& finding : health.findings) {
    findings.push_back({{"kind", finding.kind},
                        {"bad", finding.bad},
                        {"count", finding.count},
                        {"broker", maybe(finding.broker)},
                        {"message", finding.message},
                        {"command", command_for(finding)},
                        {"partitions", partition_names(finding)}});
  }
  return {{"healthy", health.healthy},
          {"brokers", maybe(health.brokers)},
          {"brokers_live", maybe(health.brokers_live)},
          {"controllers", maybe(health.controllers)},
          {"controllers_live", maybe(health.controllers_live)},
          {"partitions", maybe(health.partitions)},
          {"findings", std::move(findings)}};
}

}  // namespace

void show_health(const HealthOptions& options, Context& context) {
  show(context, options.watch, [&context] {
    const Health health = examine(context);
    context.end_with(static_cast<int>(health.healthy ? Exit::kOk : Exit::kFailure));
    return View{.text = health_text(health, context.color(), context.connection_words()),
                .json = health_json(health)};
  });
}

}  // namespace cli
