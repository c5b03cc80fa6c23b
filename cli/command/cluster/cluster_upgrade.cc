#include "cli/command/cluster_upgrade.h"

#include <fmt/format.h>

#include "cli/command/leaf.h"
#include "cli/text/table.h"
#include "common/wire/msg/update_features_request.h"
#include "common/wire/msg/update_features_response.h"

namespace cli {
namespace {

constexpr const char* kFeature = "moldau.version";

struct FinalizeOptions {
  bool yes = false;
};
struct StatusOptions {};

struct Level {
  std::int16_t now = 1;     // the first release says neither
  std::int16_t newest = 1;  // that the brokers' release knows
  std::string obstacle;     // why the newest cannot be finalized yet
};

std::optional<Trouble> trouble_of(const wire::UpdateFeaturesResponse& answer) {
  // The first release says only that, and not who it is.
  if (answer.error_message.value_or("").ends_with("does not support this feature.")) {
    return refusal("the cluster", answer.error_code, "the leading controller knows levels up to 1");
  }
  if (answer.error_code != wire::ErrorCode::kNone) {
    return refusal("the cluster", answer.error_code, answer.error_message);
  }
  for (const auto& each : answer.results) {
    if (each.error_code == wire::ErrorCode::kNone) continue;
    return refusal(each.feature, each.error_code, each.error_message);
  }
  return std::nullopt;
}

wire::UpdateFeaturesRequest request_for(std::int16_t level, bool validate_only) {
  wire::UpdateFeaturesRequest request;
  request.validate_only = validate_only;
  request.feature_updates.push_back({.feature = kFeature, .max_version_level = level});
  return request;
}

Level find_level(Cluster& cluster) {
  Level level = cluster.retry(cluster.deadline(), [&](Deadline until) -> Try<Level> {
    auto connection = cluster.connect(Target::any(), until);
    if (!connection) return std::unexpected(connection.error());
    const wire::ApiVersionsResponse& told = (*connection)->capabilities();
    Level found;
    for (const auto& each : told.supported_features) {
      if (each.name == kFeature) found.newest = each.max_version;
    }
    for (const auto& each : told.finalized_features) {
      if (each.name == kFeature) found.now = each.max_version_level;
    }
    return found;
  });
  if (level.newest <= level.now) return level;
  cluster.call<wire::UpdateFeaturesResponse>(
      Target::any(), request_for(level.newest, true),
      [&](const wire::UpdateFeaturesResponse& answer) -> std::optional<Trouble> {
        if (const auto trouble = trouble_of(answer)) level.obstacle = trouble->what;
        return std::nullopt;
      });
  return level;
}

void show_status(const StatusOptions&, Context& context) {
  const Level level = find_level(context.cluster());
  if (context.json()) {
    return context.print_json(
        {{"level", level.now},
         {"newest", level.newest},
         {"obstacle", level.obstacle.empty() ? Json(nullptr) : Json(level.obstacle)}});
  }
  Facts facts;
  facts.add("Level", std::to_string(level.now));
  facts.add("Newest", std::to_string(level.newest));
  facts.add("Next", level.newest <= level.now ? "nothing to finalize"
                    : level.obstacle.empty()  ? "`moldau cluster upgrade finalize`"
                                              : level.obstacle);
  context.print(facts.draw(context.color()));
}

void finalize(const FinalizeOptions& options, Context& context) {
  const Level level = find_level(context.cluster());
  if (level.newest <= level.now) {
    if (context.json()) return context.print_json({{"level", level.now}});
    return context.print(fmt::format("level {} is the newest already\n", level.now));
  }
  context.confirm(
      options.yes,
      fmt::format("Finalize level {}? Earlier releases cannot run here after that.", level.newest),
      "finalizing ends the way back to earlier releases");
  context.cluster().call<wire::UpdateFeaturesResponse>(
      Target::any(), request_for(level.newest, false), trouble_of);
  if (context.json()) return context.print_json({{"level", level.newest}});
  context.print(fmt::format("level {} is finalized\n", level.newest));
}

}  // namespace

void add_upgrade_commands(CLI::App& cluster, Context& context) {
  CLI::App* upgrade = cluster.add_subcommand(
      "upgrade", "Show or finalize the level that says which releases can run here");
  upgrade->require_subcommand(1);
  add_leaf(*upgrade, context, "status", "Show the level, the newest, and what keeps it back",
           std::make_shared<StatusOptions>(), show_status);
  auto options = std::make_shared<FinalizeOptions>();
  CLI::App* command =
      add_leaf(*upgrade, context, "finalize",
               "Use what the newest release brought; there is no way back", options, finalize);
  command->add_flag("-y,--yes", options->yes, "Do not ask");
}

}  // namespace cli
