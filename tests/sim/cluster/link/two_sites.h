// What the links of one run share: two clusters, their faults, their producers and the watch.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/link/link_faults.h"
#include "tests/sim/cluster/link/link_producer.h"
#include "tests/sim/cluster/link/log_watch.h"
#include "tests/sim/cluster/link/site.h"

namespace sim {

class TwoSites {
 public:
  explicit TwoSites(World& at);

  // Calls await_no_objection().
  bool await(const std::string& otherwise, const std::function<std::string()>& objection);
  // Does the same until an attempt succeeds.
  bool insist(const std::string& otherwise, const std::function<bool()>& attempt);
  std::chrono::milliseconds any_span(std::int64_t longest_ms);

  LinkProducer& add_producer(Site& site, LinkProducer::Options options);
  // Starts idempotent producers for each of the first topics, and a transactional one for all.
  void start_producers(Site& site);
  // Pauses the site's running producers, and returns them.
  std::vector<LinkProducer*> pause_producers(const Site& site);
  // Names a paused producer of the site that still has batches in flight, or returns "".
  std::string busy_producer(const Site& site) const;
  // Deletes some or all of the stable records of one partition.
  void delete_records(Site& site);

  World& world;
  base::Random random;
  Facts facts;
  Site a;
  Site b;
  LogWatch watch;
  LinkFaults faults;
  std::vector<std::unique_ptr<LinkProducer>> producers;
};

inline constexpr const char* kLongTombstoneRetentionMs = "86400000";
// Starts both clusters with their topics and producers. Returns false if the run has failed.
bool start_sites(TwoSites& sites, bool has_short_retention);

}  // namespace sim
