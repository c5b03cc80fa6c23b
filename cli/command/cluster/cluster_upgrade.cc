#include "cli/command/cluster/cluster_upgrade.h"

#include <fmt/format.h>

#include <map>
#include <string>

#include "cli/command/leaf.h"
#include "common/cli/table.h"
#include "common/wire/msg/update_features_request.h"
#include "common/wire/msg/update_features_response.h"

namespace cli {
namespace {

constexpr const char* kFeature = "moldau.version";

struct FinalizeOptions {
  bool yes = false;
};
struct StatusOptions {};

struct FeatureVersion {
  std::int16_t finalized = 1;           // The first release reports neither version.
  std::int16_t newest = 1;              // The brokers' release supports this one.
  std::optional<std::string> obstacle;  // It says why the newest cannot be finalized yet.
  // This has the finalized versions of Kafka's features, and 0 for those that are disabled.
  std::map<std::string, std::int16_t> kafka_features;
};

std::optional<ClientError> error_of(const wire::UpdateFeaturesResponse& answer) {
  // The first release sends only this text, which does not name the controller.
  if (answer.error_message.value_or("").ends_with("does not support this feature.")) {
    return refusal("the cluster", answer.error_code,
                   "the leading controller supports only feature version 1");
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

wire::UpdateFeaturesRequest request_for(std::int16_t version, bool validate_only) {
  wire::UpdateFeaturesRequest request;
  request.validate_only = validate_only;
  request.feature_updates.push_back({.feature = kFeature, .max_version_level = version});
  return request;
}

FeatureVersion find_feature_version(Cluster& cluster) {
  FeatureVersion version =
      cluster.retry(cluster.deadline(), [&](Deadline until) -> Try<FeatureVersion> {
        auto connection = cluster.connect(Target::any(), until);
        if (!connection) return std::unexpected(connection.error());
        const wire::ApiVersionsResponse& response = (*connection)->capabilities();
        FeatureVersion found;
        for (const auto& each : response.supported_features) {
          if (each.name == kFeature) found.newest = each.max_version;
          found.kafka_features[each.name] = 0;
        }
        for (const auto& each : response.finalized_features) {
          if (each.name == kFeature) found.finalized = each.max_version_level;
          found.kafka_features[each.name] = each.max_version_level;
        }
        found.kafka_features.erase(kFeature);
        return found;
      });
  if (version.newest <= version.finalized) return version;
  cluster.call<wire::UpdateFeaturesResponse>(
      Target::any(), request_for(version.newest, true),
      [&](const wire::UpdateFeaturesResponse& answer) -> std::optional<ClientError> {
        if (const auto error = error_of(answer)) version.obstacle = error->what;
        return std::nullopt;
      });
  return version;
}

void show_status(const StatusOptions&, Context& context) {
  const FeatureVersion version = find_feature_version(context.cluster());
  Json features = Json::object();
  std::string listed;
  for (const auto& [name, level] : version.kafka_features) {
    features[name] = level;
    listed += fmt::format("{}{}={}", listed.empty() ? "" : ", ", name, level);
  }
  if (context.json()) {
    return context.print_json(
        {{"level", version.finalized},
         {"feature_version", version.finalized},
         {"newest", version.newest},
         {"kafka_features", features},
         {"obstacle", version.obstacle ? Json(*version.obstacle) : Json(nullptr)}});
  }
  Facts facts;
  facts.add("Feature version", std::to_string(version.finalized));
  facts.add("Newest supported", std::to_string(version.newest));
  if (!listed.empty()) facts.add("Kafka features", listed);
  facts.add("Next step", version.newest <= version.finalized
                             ? "there is nothing to finalize"
                             : version.obstacle.value_or("`moldau cluster upgrade finalize`"));
  context.print(facts.draw(context.color()));
}

void finalize(const FinalizeOptions& options, Context& context) {
  const FeatureVersion version = find_feature_version(context.cluster());
  if (version.newest <= version.finalized) {
    if (context.json())
      return context.print_json(
          {{"level", version.finalized}, {"feature_version", version.finalized}});
    return context.print(
        fmt::format("feature version {} is already the newest\n", version.finalized));
  }
  context.confirm(
      options.yes,
      fmt::format("Finalize feature version {}? The cluster cannot be downgraded afterwards.",
                  version.newest),
      "finalizing rules out a downgrade, and needs confirmation");
  context.cluster().call<wire::UpdateFeaturesResponse>(
      Target::any(), request_for(version.newest, false), error_of);
  if (context.json())
    return context.print_json({{"level", version.newest}, {"feature_version", version.newest}});
  context.print(fmt::format("feature version {} is finalized\n", version.newest));
}

}  // namespace

void add_upgrade_commands(CLI::App& cluster, Context& context) {
  CLI::App* upgrade =
      cluster.add_subcommand("upgrade", "Show or finalize the cluster's feature version");
  upgrade->require_subcommand(1);
  add_leaf(*upgrade, context, "status",
           "Show the feature version, and what prevents finalizing a newer one",
           std::make_shared<StatusOptions>(), show_status);
  auto options = std::make_shared<FinalizeOptions>();
  CLI::App* command = add_leaf(
      *upgrade, context, "finalize",
      "Enable the features of the newest release; this rules out a downgrade", options, finalize);
  command->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
}

}  // namespace cli
