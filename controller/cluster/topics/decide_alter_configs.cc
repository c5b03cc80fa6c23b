#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>

#include "common/base/text.h"
#include "common/meta/mirror_configs.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/topics/config_effects.h"
#include "controller/cluster/topics/tiering_rules.h"
#include "controller/cluster/topics/topic_rules.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

using wire::ErrorCode;

// Brokers match every telemetry request against all subscriptions to client metrics.
constexpr std::size_t kSubscriptionsMax = 100;
constexpr std::size_t kSubscriptionNameBytesMax = 255;

struct Resource {
  proto::ConfigResource kind = proto::CONFIG_RESOURCE_UNKNOWN;
  const meta::Configs* current = nullptr;
};

// The resource, if it exists and has overrides that the controller keeps.
Verdict<Resource> find_resource(int type, const std::string& name, const meta::Image& image) {
  switch (type) {
    case proto::CONFIG_RESOURCE_TOPIC: {
      const meta::Topic* topic = image.topic(name);
      if (!topic) {
        return refuse(ErrorCode::kUnknownTopicOrPartition,
                      "The topic '" + name + "' does not exist.");
      }
      return Resource{proto::CONFIG_RESOURCE_TOPIC, &topic->configs};
    }
    case proto::CONFIG_RESOURCE_BROKER: {
      if (name.empty()) return Resource{proto::CONFIG_RESOURCE_BROKER, &image.cluster_configs()};
      std::int32_t id = 0;
      const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
      // "007" would be another name of the same broker.
      if (error != std::errc{} || end != name.data() + name.size() || std::to_string(id) != name) {
        return refuse(ErrorCode::kInvalidRequest, "A broker is named by its id, a decimal number.");
      }
      if (id < 0) return refuse(ErrorCode::kInvalidRequest, "A broker's id is not negative.");
      if (!image.broker(base::BrokerId(id))) {
        return refuse(ErrorCode::kBrokerIdNotRegistered, "No broker with id " + name + " found.");
      }
      return Resource{proto::CONFIG_RESOURCE_BROKER, &image.broker_configs(base::BrokerId(id))};
    }
    case proto::CONFIG_RESOURCE_GROUP:
      if (name.empty()) {
        return refuse(ErrorCode::kInvalidRequest,
                      "Groups have no defaults that can be set: name a group.");
      }
      return Resource{proto::CONFIG_RESOURCE_GROUP, &image.group_configs(name)};
    case proto::CONFIG_RESOURCE_CLIENT_METRICS:
      if (name.empty() || name.size() > kSubscriptionNameBytesMax) {
        return refuse(ErrorCode::kInvalidRequest, "The name of a subscription must have 1 to " +
                                                      std::to_string(kSubscriptionNameBytesMax) +
                                                      " bytes.");
      }
      return Resource{proto::CONFIG_RESOURCE_CLIENT_METRICS, &image.client_metrics_configs(name)};
    default:
      return refuse(ErrorCode::kInvalidRequest,
                    "Configs of resource type " + std::to_string(type) + " are not known.");
  }
}

// APPEND and SUBTRACT drop empty items, which config::split_list() keeps.
std::vector<std::string> non_empty_items(std::string_view list) {
  std::vector<std::string> items;
  for (const std::string_view part : base::split(list, ',')) {
    if (const auto item = base::trim(part, " \t"); !item.empty()) items.emplace_back(item);
  }
  return items;
}

// The list after APPEND or SUBTRACT.
Verdict<std::string> edit_list(const Resource& resource, const std::string& key, bool append,
                               const std::string& operand, const meta::Configs& configs,
                               const ConfigRules& rules) {
  if (!rules.is_list || !rules.is_list(resource.kind, key)) {
    return refuse(ErrorCode::kInvalidConfig, std::string("Can't ") +
                                                 (append ? "APPEND" : "SUBTRACT") + " to key " +
                                                 key + " because its type is not LIST.");
  }
  std::string before;
  if (auto found = configs.find(key); found != configs.end()) {
    before = found->second;
  } else if (rules.default_value) {
    before = rules.default_value(resource.kind, key);
  }
  std::vector<std::string> parts = non_empty_items(before);
  std::set<std::string> kept(parts.begin(), parts.end());
  for (const std::string& each : non_empty_items(operand)) {
    if (!append) {
      kept.erase(each);
    } else if (kept.insert(each).second) {
      parts.push_back(each);
    }
  }
  std::erase_if(parts, [&](const std::string& each) { return !kept.contains(each); });
  return base::join(parts, ",");
}

Verdict<meta::Configs> apply_ops(const proto::IncrementalAlterConfigsRequest::Resource& request,
                                 const Resource& resource, const ConfigRules& rules) {
  meta::Configs configs = *resource.current;
  std::set<std::string> seen;
  for (const auto& each : request.configs()) {
    if (!seen.insert(each.key()).second) {
      return refuse(ErrorCode::kInvalidRequest, "A config is named twice.");
    }
    if (each.op() != proto::CONFIG_OP_DELETE && !each.has_value()) {
      return refuse(ErrorCode::kInvalidRequest, "No value is given for the config " + each.key());
    }
    switch (each.op()) {
      case proto::CONFIG_OP_SET:
        configs[each.key()] = each.value();
        break;
      case proto::CONFIG_OP_DELETE:
        configs.erase(each.key());
        break;
      case proto::CONFIG_OP_APPEND:
      case proto::CONFIG_OP_SUBTRACT: {
        auto edited = edit_list(resource, each.key(), each.op() == proto::CONFIG_OP_APPEND,
                                each.value(), configs, rules);
        if (!edited) return std::unexpected(edited.error());
        configs[each.key()] = std::move(*edited);
        break;
      }
      default:
        return refuse(ErrorCode::kInvalidRequest,
                      "Unknown operation type " + std::to_string(each.op()) + ".");
    }
  }
  return configs;
}

Verdict<meta::Configs> replace_all(const proto::AlterConfigsRequest::Resource& request) {
  meta::Configs configs;
  for (const auto& each : request.configs()) {
    if (!each.has_value()) {
      return refuse(ErrorCode::kInvalidRequest, "No value is given for the config " + each.key());
    }
    if (!configs.emplace(each.key(), each.value()).second) {
      return refuse(ErrorCode::kInvalidRequest, "A config is named twice.");
    }
  }
  return configs;
}

// One broker is to have its own value of what leaders and controllers must judge alike.
std::optional<std::string> overrides_cluster_config(const Resource& resource,
                                                    const std::string& name,
                                                    const meta::Configs& after,
                                                    const ConfigRules& rules) {
  if (resource.kind != proto::CONFIG_RESOURCE_BROKER || name.empty()) return std::nullopt;
  for (const auto& [key, value] : after) {
    const auto before = resource.current->find(key);
    const bool is_new = before == resource.current->end() || before->second != value;
    if (is_new && rules.for_all.contains(key)) {
      return "Cannot set " + key +
             " for one broker: it is the same for all of them. Set it for the "
             "topic, or as the default of all brokers.";
    }
  }
  return std::nullopt;
}

// The link would undo the change, and a mirror with another cleanup policy would lose records.
Verdict<void> check_mirror_configs(const Resource& resource, const std::string& name,
                                   const meta::Configs& after, const meta::Image& image) {
  if (resource.kind != proto::CONFIG_RESOURCE_TOPIC) return {};
  const meta::Topic& topic = *image.topic(name);
  if (!topic.is_mirror()) return {};
  std::vector<proto::Record> changes;
  add_config_records(resource.kind, name, topic.configs, after, changes);
  for (const proto::Record& change : changes) {
    if (meta::is_local_topic_config(change.config().key())) continue;
    return refuse(ErrorCode::kPolicyViolation,
                  "The topic '" + name + "' is a mirror of the link '" + topic.mirror->link +
                      "', so " + change.config().key() +
                      " follows the source. Change it there, or promote the topic first.");
  }
  return {};
}

// An earlier release may have stored a value that this one refuses. It stays in force, and does not
// keep the other keys from being changed.
std::optional<std::string> why_invalid(const Resource& resource, meta::Configs after,
                                       const ConfigRules& rules) {
  const meta::Configs& before = *resource.current;
  if (!rules.validate || after == before) return std::nullopt;
  if (rules.validate(resource.kind, before)) {
    std::erase_if(after, [&](const auto& each) {
      const auto found = before.find(each.first);
      return found != before.end() && found->second == each.second;
    });
  }
  return rules.validate(resource.kind, after);
}

// Returns the error code with which Kafka refuses invalid configs.
ErrorCode code_of_invalid(const Resource& resource, const meta::Configs& after,
                          const ConfigRules& rules) {
  if (resource.kind == proto::CONFIG_RESOURCE_BROKER) return ErrorCode::kInvalidRequest;
  if (resource.kind != proto::CONFIG_RESOURCE_CLIENT_METRICS) return ErrorCode::kInvalidConfig;
  const auto match = after.find("match");
  const bool is_bad_match = match != after.end() && rules.validate(resource.kind, {*match});
  return is_bad_match ? ErrorCode::kInvalidConfig : ErrorCode::kInvalidRequest;
}

// Adds the subscription that the change creates, if any, to `count`.
Verdict<void> count_subscription(const Resource& resource, const meta::Configs& after,
                                 std::size_t& count) {
  const bool is_new = resource.kind == proto::CONFIG_RESOURCE_CLIENT_METRICS &&
                      resource.current->empty() && !after.empty();
  if (!is_new || ++count <= kSubscriptionsMax) return {};
  return refuse(ErrorCode::kPolicyViolation,
                "A cluster can have at most " + std::to_string(kSubscriptionsMax) +
                    " subscriptions to client metrics. Delete one first.");
}

// `next` makes the new overrides of one resource of the request.
template <class Request, class Next>
Decision<proto::AlterConfigsReply> alter(const Request& request, const meta::Image& image,
                                         const Settings& settings, Next next) {
  Decision<proto::AlterConfigsReply> out;
  std::size_t subscription_count = image.client_metrics_subscriptions().size();
  std::map<std::pair<int, std::string>, int> times;
  for (const auto& each : request.resources()) ++times[{each.type(), each.name()}];
  for (const auto& each : request.resources()) {
    auto* reply = out.reply.add_resources();
    reply->set_type(each.type());
    reply->set_name(each.name());
    const auto judge = [&]() -> Verdict<void> {
      if (times[{each.type(), each.name()}] > 1) {
        return refuse(ErrorCode::kInvalidRequest, "A resource is named twice.");
      }
      auto resource = find_resource(each.type(), each.name(), image);
      if (!resource) return std::unexpected(resource.error());
      Verdict<meta::Configs> configs = next(each, *resource);
      if (!configs) return std::unexpected(configs.error());
      if (auto why =
              overrides_cluster_config(*resource, each.name(), *configs, settings.config_rules)) {
        return refuse(ErrorCode::kInvalidConfig, std::move(*why));
      }
      if (auto why = why_invalid(*resource, *configs, settings.config_rules)) {
        return refuse(code_of_invalid(*resource, *configs, settings.config_rules), std::move(*why));
      }
      auto known = check_config_versions(resource->kind, *configs, image, settings.config_rules);
      if (!known) return known;
      auto allowed = check_mirror_configs(*resource, each.name(), *configs, image);
      if (allowed && resource->kind == proto::CONFIG_RESOURCE_TOPIC)
        allowed = check_tiering(each.name(), *configs, image, settings);
      if (allowed) allowed = count_subscription(*resource, *configs, subscription_count);
      if (!allowed) return allowed;
      if (!request.validate_only()) {
        add_config_records(resource->kind, each.name(), *resource->current, *configs, out.records);
        follow_config_change(resource->kind, each.name(), *configs, image, settings, out.records);
      }
      return {};
    };
    if (auto good = judge(); !good) set_error(reply->mutable_error(), good.error());
  }
  return out;
}

}  // namespace

Decision<proto::AlterConfigsReply> incremental_alter_configs(
    const proto::IncrementalAlterConfigsRequest& request, const meta::Image& image,
    const Settings& settings) {
  return alter(request, image, settings, [&](const auto& each, const Resource& resource) {
    return apply_ops(each, resource, settings.config_rules);
  });
}

Decision<proto::AlterConfigsReply> alter_configs(const proto::AlterConfigsRequest& request,
                                                 const meta::Image& image,
                                                 const Settings& settings) {
  return alter(request, image, settings,
               [](const auto& each, const Resource&) { return replace_all(each); });
}

}  // namespace controller::cluster
