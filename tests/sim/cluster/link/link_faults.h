// Makes the machines and networks of two linked clusters fail at random. Every fault ends by itself
// within seconds, and none loses what a partition with enough replicas has acknowledged.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "tests/sim/cluster/link/site.h"

namespace sim {

class LinkFaults {
 public:
  LinkFaults(Site& first, Site& second);
  // Later faults and heal() concern these sites, which may be the same.
  void aim_at(Site& first, Site& second) {
    first_ = &first;
    second_ = &second;
  }

  void start();
  // Begins no other faults after that time. Those that have begun end by themselves.
  void stop_after(base::Duration span);
  // Ends all faults, and begins no others.
  void heal();
  // Cuts the machine's power, and no end of another fault starts it before heal() does.
  template <class Machine>
  void keep_down(Machine& machine) {
    machine.crash(true);
    kept_down_.insert(machine.host());
  }
  // No broker reaches one of the other cluster until the networks are healed, which no random fault
  // does before end_separation().
  void separate_sites();
  void end_separation();
  // Makes a replica lead the partition that lacks its last records. It runs the world for seconds.
  void elect_stale_replica(Site& site, const std::string& topic);
  // Separates the sites, perhaps while the mirrors of `site` are in one of the two states below.
  void separate_before_failover(Site& site);
  // The leader of partition 0 deletes records while its followers cannot reach it, and then dies.
  void lose_deletion(Site& site, const std::string& topic, std::int64_t offset);

 private:
  // The mirror's leader copies records that no follower gets, and crashes. It returns after the
  // next leader has copied some of them again, which the source has had the time to compact.
  void copy_twice(Site& site, const std::string& topic);
  // One broker misses committed records. It is elected uncleanly once the sites are separated.
  void separate_and_truncate(Site& site, const std::string& topic);
  void step(std::uint64_t round);
  template <class Machine>
  void crash_or_freeze(Machine& machine);
  template <class Machine>
  void start_later(Machine& machine);
  void start_when_stopped(BrokerMachine& broker);
  void harm_network(Site& site);
  void cut_between_sites();
  void heal_networks();
  BrokerMachine& any_broker(Site& site);
  base::Duration any_span();

  Site* first_;
  Site* second_;
  World& world_;
  SimNetwork& network_;
  base::Random random_;
  const std::int64_t pause_max_ms_;
  std::uint64_t round_ = 0;  // It tells the steps of this start() from those of earlier ones.
  bool is_separated_ = false;
  std::set<std::string> kept_down_;
};

}  // namespace sim
