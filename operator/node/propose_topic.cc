// This file gathers the inputs of a Topic's plan.
#include <algorithm>
#include <charconv>
#include <utility>
#include <variant>

#include "operator/node/users/tenancy.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
#include "operator/plan/topics/topic.h"
#include "operator/plan/topics/topic_limits.h"

namespace kube {
namespace {

// The controller's default replication factor is the smaller of this and the number of brokers.
constexpr std::int64_t kFactorDefault = 3;

constexpr std::int64_t kBrokersDefault = 3;  // This is the default of spec.brokers.replicas.

// A Topic without a grant for its topic causes no conflict. Otherwise any namespace could block any
// name.
void add_grant_and_rivals(const Caches& caches, const Json& cluster, const TenantsSeen& seen,
                          TopicHave& have) {
  std::vector<JsonPtr> all = caches.same_subject(Sort::kTopic, have.resource);
  if (is_guest_topic(have.resource) || all.size() > 1) {
    const Names names(cluster);
    const JsonPtr saved = caches.config_maps.find(names.name_space(), names.saved_state());
    const Tenants tenants(spec_in_force(cluster, saved.get()).fields, names.name_space(), seen);
    have.grant = tenants.topic_grant(meta_namespace(have.resource));
    const bool is_recorded =
        seen.recorded.contains({meta_namespace(have.resource), text_at(have.grant, {"prefix"})});
    std::erase_if(all, [&](const JsonPtr& each) {
      const std::string ns = meta_namespace(*each);
      const Json grant = tenants.topic_grant(ns);
      return check_topic_name(*each, grant).has_value() ||
             (is_recorded && tenants.lacks_record(ns, grant));
    });
  }
  have.rivals = rivals_of(all, have.resource);
}

// The controller's own default counts only the brokers that can take replicas at that moment. A
// topic would keep too few if it were created while the cluster starts or a broker drains. A broker
// that is to leave therefore counts until it has left, because its removal may never finish.
std::int32_t default_factor(const Json& cluster, const TopicHave& have) {
  const std::int64_t brokers =
      std::max<std::int64_t>(have.brokers_wanted, std::ssize(have.brokers));
  std::int64_t factor = std::clamp<std::int64_t>(brokers, 1, kFactorDefault);
  const auto config = config_texts(object_at(cluster, {"spec", "config"}));
  if (const auto at = config.find("default.replication.factor"); at != config.end())
    std::from_chars(at->second.data(), at->second.data() + at->second.size(), factor);
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(factor, 1, INT16_MAX));
}

void reserve_growth(const Plan& plan, Control& control) {
  for (const Action& action : plan.actions) {
    if (const auto* create = std::get_if<CreateTopic>(&action))
      control.reserve(create->topic, std::max(create->partitions, 1));
    if (const auto* grow = std::get_if<CreatePartitions>(&action))
      control.reserve(grow->topic, grow->count);
  }
}

// A Topic at rest may go by an older answer. Any change needs one that is newer than the
// description of the topic, which may have become a mirror a moment ago.
io::Task<ControlResult> observe_links(const Sources* sources, std::shared_ptr<Control> control,
                                      TopicHave* have) {
  for (const bool may_be_old : {true, false}) {
    const auto links = co_await control->links(may_be_old);
    if (!links) co_return std::unexpected(links.error());
    add_link_facts(sources->caches, **links, *have);
    if (plan_topic(*have, sources->clock.wall_ms()).actions.empty()) break;
  }
  co_return ControlResult();
}

io::Task<ControlResult> observe_topic(const Sources* sources, std::shared_ptr<Control> control,
                                      JsonPtr cluster, TopicHave* have) {
  if (!control)
    co_return std::unexpected(
        sources->observer.why_no_control(meta_namespace(*cluster), meta_name(*cluster)));
  have->cluster_id = text_at(*cluster, {"status", "clusterId"});
  auto brokers = co_await control->brokers();
  if (!brokers) co_return std::unexpected(brokers.error());
  have->brokers = std::move(*brokers);
  auto topic = co_await control->topic(topic_name(have->resource));
  if (!topic) co_return std::unexpected(topic.error());
  have->topic = std::move(*topic);
  have->cluster = ClusterPresence::kReachable;
  if (auto asked = co_await observe_links(sources, control, have); !asked) co_return asked;
  if (needs_granted_topics(*have)) {
    const std::string prefix = TopicGrant::read(have->grant).prefix;
    auto counts = co_await control->partition_counts(prefix);
    if (!counts) co_return std::unexpected(counts.error());
    have->granted_topics = std::move(*counts);
  }
  co_return ControlResult();
}

}  // namespace

std::int64_t brokers_wanted_by(const Json& cluster) {
  std::int64_t out = number_at(cluster, {"spec", "brokers", "replicas"}, kBrokersDefault);
  for (const Json& each : list_at(cluster, {"spec", "brokerPools"}))
    out += number_at(each, {"replicas"}, kBrokersDefault);
  return out;
}

bool lacks_brokers(const Json& cluster, const TopicHave& have) {
  if (find(have.resource, {"spec", "replicationFactor"})) return false;
  const auto live = std::ranges::count_if(
      have.brokers, [](const BrokerSeen& each) { return !each.fenced && !each.draining; });
  return live < default_factor(cluster, have);
}

io::Task<Proposal> propose_topic(const Sources* sources, JsonPtr resource,
                                 std::vector<Failure> failures) {
  const auto [ns, name] = home_of_topic(*resource);
  Proposal out;
  TopicHave have;
  have.resource = *resource;
  have.failures = std::move(failures);
  Tenancy tenancy;
  const JsonPtr cluster = sources->caches.clusters.find(ns, name);
  if (cluster && is_being_deleted(*cluster)) {
    have.cluster = ClusterPresence::kDeleting;
  } else if (cluster) {
    have.cluster = ClusterPresence::kUnreachable;
    have.brokers_wanted = brokers_wanted_by(*cluster);
    tenancy = co_await observe_tenants_of_topic(sources, cluster, resource);
    add_grant_and_rivals(sources->caches, *cluster, tenancy.seen, have);
    out.control = sources->observer.control(ns, name);
    have.control_error = tenancy.error;
    if (tenancy.error.empty() && !check_topic_name(*resource, have.grant)) {
      const ControlResult asked = co_await observe_topic(sources, out.control, cluster, &have);
      have.cluster = asked ? ClusterPresence::kReachable : ClusterPresence::kUnreachable;
      if (!asked) have.control_error = asked.error();
    }
  }
  // Nothing is awaited from counting the topics to the reservation, so no two plans use the same
  // part of a limit.
  out.plan = plan_topic(have, sources->clock.wall_ms(),
                        cluster ? std::optional(default_factor(*cluster, have)) : std::nullopt);
  tenancy.amend(!have.failures.empty(), out.plan);
  if (out.control && needs_granted_topics(have)) reserve_growth(out.plan, *out.control);
  co_return out;
}

}  // namespace kube
