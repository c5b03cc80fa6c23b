// This file gathers the inputs of a ClusterLink's plan, and what a Topic's plan needs to know about
// links.
#include <algorithm>
#include <utility>

#include "common/meta/link_pattern.h"
#include "operator/node/proposal.h"
#include "operator/plan/labels.h"
#include "operator/plan/links/link_plan.h"
#include "operator/plan/links/link_request.h"
#include "operator/plan/names.h"
#include "operator/plan/topics/topic.h"

namespace kube {
namespace {

io::Task<void> observe_link(const Sources* sources, std::shared_ptr<Control> control,
                            LinkHave* have) {
  const auto links = co_await control->links(false);
  if (!links) {
    have->control_error = links.error();
    co_return;
  }
  have->feature_version = control->feature_version();
  const auto at = (*links)->find(link_name(have->resource));
  if (at == (*links)->end()) co_return;
  have->link = at->second;
  const auto spec = link_spec(have->resource);
  if (!spec) co_return;
  auto question = mirrors_question(have->resource, *spec, sources->clock.wall_ms());
  if (!question) co_return;
  auto steps = co_await control->try_mirrors(std::move(*question));
  if (steps) {
    have->steps = std::move(*steps);
  } else {
    have->steps_error = steps.error();
  }
}

// All Secrets are in the resource's own namespace.
io::Task<void> read_link_secrets(Secrets* secrets, LinkHave* have) {
  const std::string ns = meta_namespace(have->resource);
  have->mounted = co_await secrets->read(ns, Names(have->cluster).link_credentials());
  const auto spec = link_spec(have->resource);
  if (!spec) co_return;
  const std::vector names{spec->security.ca_secret, spec->security.user_secret};
  for (const std::string& name : names) {
    if (name.empty()) continue;
    SecretSeen seen = co_await secrets->read(ns, name);
    have->secrets[name] = std::move(seen);
  }
}

bool selects_topic(const std::vector<std::string>& patterns,
                   const std::vector<std::string>& excluded, const std::string& topic) {
  return meta::follows_topic({.topics = patterns, .excluded_topics = excluded}, topic);
}

// A link whose topics are all promoted has probably lost its source, and would never list it again.
bool may_mirror(const LinkSeen& link, const std::string& topic) {
  return selects_topic(link.settings.topics, link.settings.excluded_topics, topic) &&
         (link.topics.empty() || !std::ranges::all_of(link.topics, [](const auto& each) {
            return each.second.is_promoted;
          }));
}

}  // namespace

io::Task<Proposal> propose_link(const Sources* sources, JsonPtr resource,
                                std::vector<Failure> failures) {
  const auto [ns, name] = home_of_link(*resource);
  Proposal out;
  LinkHave have{.resource = *resource, .failures = std::move(failures)};
  const JsonPtr cluster = sources->caches.clusters.find(ns, name);
  if (cluster && !is_being_deleted(*cluster)) {
    have.cluster = *cluster;
    co_await read_link_secrets(&sources->secrets, &have);
    out.control = sources->observer.control(ns, name);
    if (out.control) {
      co_await observe_link(sources, out.control, &have);
    } else {
      have.control_error = sources->observer.why_no_control(ns, name);
    }
    const Names names(*cluster);
    for (const JsonPtr& pod : sources->caches.pods.of(cluster_index(ns, name))) {
      if (meta_label(*pod, label::kComponent) == "broker" && names.owns(*pod))
        have.broker_pods.push_back(*pod);
    }
  }
  out.plan = plan_link(have, sources->clock.wall_ms());
  co_return out;
}

// A Topic at rest would otherwise notice only after minutes that a reversal has made it a mirror.
io::Task<std::string> poll_mirrors(const Sources* sources, JsonPtr cluster) {
  const std::string index = cluster_index(meta_namespace(*cluster), meta_name(*cluster));
  std::string out;
  for (const JsonPtr& each : sources->caches.of(Sort::kLink).of(index)) {
    const std::int64_t mirrors =
        number_at(*each, {"status", "topics"}) - number_at(*each, {"status", "promotedTopics"});
    out += link_name(*each) + "=" + std::to_string(mirrors) + " ";
  }
  co_return out;
}

void add_link_facts(const Caches& caches, const LinksSeen& links, TopicHave& have) {
  const auto [ns, cluster] = home_of_topic(have.resource);
  const std::string topic = topic_name(have.resource);
  have.mirrored_by.clear();
  have.candidate_links.clear();
  for (const auto& [name, link] : links) {
    const auto mirror = link.topics.find(topic);
    if (mirror != link.topics.end() && !mirror->second.is_promoted) have.mirrored_by = name;
    if (have.topic || !may_mirror(link, topic)) continue;
    // The source has a topic that the link skips, and the link may yet mirror it.
    const bool is_skipped = std::ranges::any_of(link.skipped, [&](const SkippedSeen& each) {
      return each.kind == "topic" && each.name == topic;
    });
    have.candidate_links[name] = is_skipped ? std::nullopt : link.topics_age_ms;
  }
  if (have.topic) return;
  // The spec of a ClusterLink counts before the cluster has it.
  for (const JsonPtr& each : caches.of(Sort::kLink).of(cluster_index(ns, cluster))) {
    const auto link = links.find(link_name(*each));
    const bool is_applied =
        link != links.end() &&
        selects_topic(link->second.settings.topics, link->second.settings.excluded_topics, topic);
    if (!is_applied && !is_being_deleted(*each) &&
        selects_topic(link_patterns(*each, "topics"), link_patterns(*each, "excludeTopics"), topic))
      have.candidate_links[link_name(*each)] = std::nullopt;
  }
}

}  // namespace kube
