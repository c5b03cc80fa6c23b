#include "tests/sim/cluster/link/link_faults.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace sim {

using std::chrono::milliseconds;

LinkFaults::LinkFaults(Site& first, Site& second)
    : first_(&first),
      second_(&second),
      world_(first.world),
      network_(first.cluster.facts.network),
      random_(world_.random("link faults")),
      pause_max_ms_(random_.between(700, 4000)) {}

void LinkFaults::start() { step(++round_); }

void LinkFaults::stop_after(base::Duration span) {
  world_.after(span, [this, round = round_] { round_ += round == round_ ? 1 : 0; });
}

void LinkFaults::heal() {
  ++round_;
  is_separated_ = false;
  for (Site* site : {first_, second_}) {
    std::erase_if(kept_down_, [site](const auto& host) { return host.starts_with(site->name); });
    site->cluster.heal();
    if (first_ == second_) break;
  }
}

BrokerMachine& LinkFaults::any_broker(Site& site) {
  return *site.cluster.brokers[random_.below(site.cluster.brokers.size())];
}

// Half of the spans are longer than a broker's session.
base::Duration LinkFaults::any_span() {
  return milliseconds(random_.chance(1, 2) ? random_.between(10, 500)
                                           : random_.between(3000, 5000));
}

void LinkFaults::step(std::uint64_t round) {
  if (round != round_) return;
  world_.after(milliseconds(random_.between(10, pause_max_ms_)), [this, round] { step(round); });
  Site& site = random_.chance(1, 2) ? *first_ : *second_;
  const std::uint64_t kind = random_.below(10);
  if (kind < 3) return crash_or_freeze(any_broker(site));
  if (kind < 5)
    return crash_or_freeze(
        *site.cluster.controllers[random_.below(site.cluster.controllers.size())]);
  if (kind < 9) return harm_network(site);
  BrokerMachine& broker = any_broker(site);
  if (!broker.serving() || broker.frozen()) return;
  broker.stop();
  start_when_stopped(broker);
}

void LinkFaults::start_when_stopped(BrokerMachine& broker) {
  if (!broker.stopping()) return start_later(broker);
  world_.after(milliseconds(100), [this, &broker] { start_when_stopped(broker); });
}

template <class Machine>
void LinkFaults::crash_or_freeze(Machine& machine) {
  if (!machine.up()) return;
  if (random_.chance(1, 3)) {
    machine.freeze();
    return world_.after(any_span(), [&machine] { machine.thaw(); });
  }
  machine.crash(random_.chance(1, 2));
  start_later(machine);
}

template <class Machine>
void LinkFaults::start_later(Machine& machine) {
  world_.after(any_span(), [this, &machine] {
    if (!machine.up() && !kept_down_.contains(machine.host())) machine.start();
  });
}

void LinkFaults::harm_network(Site& site) {
  Site& other = &site == first_ ? *second_ : *first_;
  const std::string host = any_broker(site).host();
  const std::uint64_t kind = random_.below(6);
  world_.trace("network fault at " + host, kind);
  if (kind == 0) {
    for (const std::string& peer : other.cluster.broker_hosts()) network_.reset(host, peer);
    return;
  }
  if (kind == 1) cut_between_sites();
  if (kind == 2) network_.cut(host, any_broker(site).host());
  // The broker still reaches the other cluster, and does not learn that it leads no more.
  if (kind == 3) {
    for (const auto& controller : site.cluster.controllers) {
      site.cluster.rpc.cut(host, controller->host());
    }
  }
  // Requests are carried out, but their responses do not arrive.
  if (kind >= 4) {
    for (const std::string& peer : other.cluster.broker_hosts()) network_.cut_one_way(peer, host);
  }
  world_.after(any_span(), [this] { heal_networks(); });
}

void LinkFaults::cut_between_sites() {
  for (const std::string& one : first_->cluster.broker_hosts()) {
    for (const std::string& other : second_->cluster.broker_hosts()) network_.cut(one, other);
  }
}

void LinkFaults::heal_networks() {
  first_->cluster.rpc.heal();
  second_->cluster.rpc.heal();
  if (!is_separated_) network_.heal();
}

void LinkFaults::separate_sites() {
  world_.trace("the sites are separated");
  is_separated_ = true;
  cut_between_sites();
}

void LinkFaults::end_separation() {
  world_.trace("the sites are joined");
  is_separated_ = false;
  network_.heal();
}

void LinkFaults::lose_deletion(Site& site, const std::string& topic, std::int64_t offset) {
  BrokerMachine* leader = site.leader_of(topic, 0);
  if (leader == nullptr) return;
  for (const std::string& peer : site.cluster.broker_hosts()) {
    if (peer != leader->host()) network_.cut(leader->host(), peer);
  }
  world_.after(milliseconds(random_.between(500, 1500)), [this, leader] {
    leader->crash(false);
    heal_networks();
    start_later(*leader);
  });
  site.delete_records(topic, 0, offset);
}

void LinkFaults::elect_stale_replica(Site& site, const std::string& topic) {
  BrokerMachine* leader = site.leader_of(topic, 0);
  if (leader == nullptr) return;
  std::vector<BrokerMachine*> followers;
  for (const base::BrokerId id : site.image().partition(topic, 0)->replicas) {
    if (id.value() == leader->id()) continue;
    followers.push_back(site.cluster.brokers[static_cast<std::size_t>(id.value() - 1)].get());
  }
  for (BrokerMachine* follower : followers) follower->crash(false);
  world_.run_for(milliseconds(random_.between(500, 2500)));
  leader->crash(false);
  for (BrokerMachine* follower : followers) {
    if (!follower->up()) follower->start();
  }
  site.elect_uncleanly(topic, 0);
  start_later(*leader);
}

void LinkFaults::copy_twice(Site& site, const std::string& topic) {
  BrokerMachine* leader = site.leader_of(topic, 0);
  if (leader == nullptr) return;
  for (const std::string& peer : site.cluster.broker_hosts()) {
    if (peer != leader->host()) network_.cut(leader->host(), peer);
  }
  world_.run_for(milliseconds(random_.between(500, 1500)));
  separate_sites();
  leader->crash(false);
  world_.run_for(milliseconds(random_.between(3000, 5000)));
  end_separation();
  world_.run_for(milliseconds(random_.between(500, 3000)));
  start_later(*leader);
}

void LinkFaults::separate_before_failover(Site& site) {
  const std::uint64_t kind = random_.below(3);
  if (kind == 0) return separate_and_truncate(site, kUnclean);
  if (kind == 1) copy_twice(site, kKeyed);
  separate_sites();
}

void LinkFaults::separate_and_truncate(Site& site, const std::string& topic) {
  BrokerMachine& stale = any_broker(site);
  stale.crash(false);
  world_.run_for(milliseconds(random_.between(1500, 4000)));
  separate_sites();
  for (const auto& broker : site.cluster.brokers) broker->crash(false);
  stale.start();
  site.elect_uncleanly(topic, 0);
  for (const auto& broker : site.cluster.brokers) start_later(*broker);
}

}  // namespace sim
