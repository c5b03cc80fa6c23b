// The checks of the link workload that need clusters at rest.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/cluster/link/link_producer.h"
#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

// Returns the names of the site's topics, without the brokers' own.
std::vector<std::string> topics_of(Site& site);

// These return what is not yet as it should be, or "". The first asks whether each topic of the
// source has a mirror with its partitions, configs, history and log start offsets.
std::string mirror_difference(Site& source, Site& target, LogWatch& watch);
// Every partition of the source is writable at the target.
std::string unpromoted_partition(Site& source, Site& target);
// All replicas are in sync and have all records, which are committed.
std::string replication_backlog(Site& site, LogWatch& watch);
std::string open_transaction(Site& site, LogWatch& watch);

// All replicas have their leader's history, and a read_committed consumer gets its records.
void check_contents(Site& site, LogWatch& watch);
// The site's history has the producer's records where they were acknowledged.
void check_acknowledged(Site& site, LogWatch& watch, const LinkProducer& producer);
// The history of the topic has each producer's records once, and in their order.
void check_order(Site& site, LogWatch& watch, const std::string& topic);

// Commits the offset 0 of the first partition of kOrders for a followed group, in one attempt.
bool add_idle_group(Site& source, LogWatch& watch);
// That group misses all that the mirror skips, so a loss must cover it.
void check_skips_are_losses(Site& target, LogWatch& watch);

}  // namespace sim
