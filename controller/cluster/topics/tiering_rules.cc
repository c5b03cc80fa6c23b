#include "controller/cluster/topics/tiering_rules.h"

#include <optional>
#include <utility>

#include "common/meta/tier/transport.h"

namespace controller::cluster {
namespace {

// A controller that has just become active has not heard from every broker. A broker without a
// bucket that it misses now is refused when it registers again.
std::optional<std::string> missing_bucket(const std::string& refusal, const meta::Image& image,
                                          const Settings& settings) {
  bool is_known = image.bucket() != nullptr;
  std::optional<base::BrokerId> without;
  for (const auto& [id, broker] : image.brokers()) {
    const auto told = settings.has_bucket.find(id);
    if (told == settings.has_bucket.end()) continue;
    is_known = is_known || told->second;
    if (!told->second && !without) without = id;
  }
  if (!is_known) {
    return refusal +
           ", because the brokers have no bucket. Set moldau.s3.bucket "
           "on all brokers, or spec.tieredStorage in the Cluster.";
  }
  if (!without) return std::nullopt;
  return refusal + ", because broker " + std::to_string(without->value()) +
         " has no bucket. Restart it with moldau.s3.bucket.";
}

std::optional<std::string> why_not_tiered(const std::string& name, const meta::Configs& after,
                                          const meta::Image& image, const Settings& settings) {
  const meta::Topic* topic = image.topic(name);
  const meta::Configs none;
  const meta::Configs& before = topic == nullptr ? none : topic->configs;
  if (meta::enables_tiering(after) && !meta::enables_tiering(before)) {
    if (meta::is_internal_topic(name)) return "The internal topic " + name + " cannot be tiered.";
    if (auto why = missing_bucket("The topic cannot be tiered", image, settings)) return why;
  }
  if (meta::replicates_through_bucket(after) && !meta::replicates_through_bucket(before)) {
    if (meta::is_internal_topic(name))
      return "The internal topic " + name + " always replicates directly.";
    if (auto why = missing_bucket("The topic cannot replicate through the bucket", image, settings))
      return why;
  }
  const auto& refusal = settings.config_rules.tiering_refusal;
  if (!refusal) return std::nullopt;
  auto why = refusal(before, after, image.cluster_configs());
  // A conflict can come from the brokers' defaults or from a mirror's source. It must not prevent
  // changes to other keys.
  if (why && why == refusal(before, before, image.cluster_configs())) return std::nullopt;
  return why;
}

}  // namespace

Verdict<void> check_tiering(const std::string& name, const meta::Configs& after,
                            const meta::Image& image, const Settings& settings) {
  auto why = why_not_tiered(name, after, image, settings);
  if (!why) return {};
  return refuse(wire::ErrorCode::kInvalidConfig, *std::move(why));
}

Verdict<void> check_broker_has_bucket(const proto::RegisterBrokerRequest& request,
                                      const meta::Image& image) {
  if (request.has_bucket()) return {};
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->is_tiered()) continue;
    return refuse(wire::ErrorCode::kInvalidRegistration,
                  "The topic '" + name +
                      "' is tiered, but this broker has no bucket. Set moldau.s3.bucket. To stop "
                      "using the bucket, first turn tiering off for all topics.");
  }
  return {};
}

}  // namespace controller::cluster
