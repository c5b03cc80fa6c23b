#include "tests/sim/cluster/link/two_sites.h"

#include <utility>

namespace sim {

using std::chrono::milliseconds;

namespace {

config::GivenValues link_broker_settings(base::Random& random) {
  // A small limit takes many fetches to catch up.
  const char* fetch_bytes = random.chance(1, 3) ? "1024" : "65536";
  return {{"log.cleaner.backoff.ms", {"1000"}},
          {"group.initial.rebalance.delay.ms", {"0"}},
          {"moldau.link.fetchers", {std::to_string(random.between(1, 4))}},
          {"moldau.link.fetch.max.bytes", {fetch_bytes}}};
}

}  // namespace

TwoSites::TwoSites(World& at)
    : world(at),
      random(at.random("link workload")),
      facts(at),
      a(facts, "a", link_broker_settings(random)),
      b(facts, "b", link_broker_settings(random)),
      watch(facts, {&a, &b}),
      faults(a, b) {
  const milliseconds distance(random.chance(1, 3) ? 0 : random.between(1, 60));
  for (const std::string& one : a.cluster.broker_hosts()) {
    for (const std::string& other : b.cluster.broker_hosts()) {
      facts.network.paths.set_distance(one, other, distance);
    }
  }
}

bool TwoSites::await(const std::string& otherwise, const std::function<std::string()>& objection) {
  return await_no_objection(facts, otherwise, objection);
}

bool TwoSites::insist(const std::string& otherwise, const std::function<bool()>& attempt) {
  return await(otherwise, [&] { return attempt() ? "" : "every attempt has failed"; });
}

milliseconds TwoSites::any_span(std::int64_t longest_ms) {
  return milliseconds(random.between(0, longest_ms));
}

LinkProducer& TwoSites::add_producer(Site& site, LinkProducer::Options options) {
  return *producers.emplace_back(std::make_unique<LinkProducer>(site, &watch, std::move(options)));
}

void TwoSites::start_producers(Site& site) {
  add_producer(site, {.topics = {kOrders}});
  add_producer(site, {.topics = {kOrders}, .is_short_lived = true});
  add_producer(site, {.topics = {kKeyed}, .pause_max = milliseconds(800)});
  add_producer(site, {.topics = {kUnclean}});
  add_producer(site, {.topics = {kOrders, kKeyed, kUnclean}, .transactional_id = "transactional"});
}

std::vector<LinkProducer*> TwoSites::pause_producers(const Site& site) {
  std::vector<LinkProducer*> paused;
  for (const auto& producer : producers) {
    if (&producer->site() != &site || producer->is_paused()) continue;
    producer->set_paused(true);
    paused.push_back(producer.get());
  }
  return paused;
}

std::string TwoSites::busy_producer(const Site& site) const {
  for (const auto& producer : producers) {
    if (&producer->site() == &site && producer->is_paused() && !producer->is_idle()) {
      return producer->name() + " is still writing";
    }
  }
  return "";
}

void TwoSites::delete_records(Site& site) {
  const std::string topic = random.chance(1, 4) ? kUnclean : kOrders;
  const std::int64_t stable = watch.view(site, topic, 0).last_stable;
  site.delete_records(topic, 0, random.chance(1, 2) ? stable : random.between(0, stable + 1));
}

bool start_sites(TwoSites& sites, bool has_short_retention) {
  constexpr const char* kTopicOfSecondSite = "local";
  sites.a.cluster.start();
  sites.b.cluster.start();
  const bool has_topics = sites.insist("the topics are not created", [&] {
    return sites.a.create_topic(kOrders, 2, 3, {}) &&
           sites.a.create_topic(kKeyed, 1, 3,
                                {{"cleanup.policy", "compact"},
                                 {"segment.ms", "1500"},
                                 {"min.cleanable.dirty.ratio", "0.01"},
                                 {"delete.retention.ms",
                                  has_short_retention ? "10000" : kLongTombstoneRetentionMs}}) &&
           sites.a.create_topic(kUnclean, 1, 2, {{"min.insync.replicas", "1"}}) &&
           sites.b.create_topic(kTopicOfSecondSite, 1, 3, {});
  });
  if (!has_topics) return false;
  sites.start_producers(sites.a);
  // The second cluster's brokers hand out producer IDs before it has a link.
  for (int count = 0; count < 2; ++count) sites.add_producer(sites.b, {{kTopicOfSecondSite}});
  sites.world.run_for(std::chrono::milliseconds(sites.random.between(500, 3000)));
  if (sites.random.chance(1, 3)) sites.delete_records(sites.a);
  sites.pause_producers(sites.b);
  return true;
}

}  // namespace sim
