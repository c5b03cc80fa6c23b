// What the procedures of one run share: the clusters, their faults, the applications and the
// ledger. Calls run the world until they are done, and return at once after the run has failed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/admin/configs.h"
#include "common/meta/tier/loss.h"
#include "tests/sim/cluster/link/link_faults.h"
#include "tests/sim/cluster/product/workers.h"
#include "tests/sim/sim_object_store.h"

namespace sim::product {

// A cluster with its bucket and the operator's client.
struct Region : Site {
  Region(Facts& facts, const std::string& site_name, const config::GivenValues& settings,
         const ClusterOptions& shape)
      : Site(facts, site_name, settings, shape),
        bucket(shape.bucket),
        kafka(new_client("operator", connection_options())) {}

  SimBucket* const bucket;  // It is null without tiering.
  client::Client& kafka;
};

template <class T>
std::string objection_of(const client::Try<T>& result) {
  return result ? "" : "error: " + result.error().what;
}

class Deployment {
  std::deque<SimBucket> buckets_;  // They outlive the regions.

 public:
  explicit Deployment(World& at);
  ~Deployment();

  // Starts a cluster. With tiering, it gets a new bucket unless one is given.
  Region& add_region(config::GivenValues settings = {}, SimBucket* bucket = nullptr);
  // Faults hit only these two from now on. `second` may be null.
  void set_regions(Region& first, Region* second);
  void start_faults();
  void heal();
  // All machines of the primary and its applications lose power, and stay down.
  void lose_primary();

  // Replaces the applications with new ones that use the primary. A shop that is there stays.
  void start_applications();
  void move_shop(Region& region);
  // The next shop gets its producer ID now, and writes after move_shop().
  void prepare_shop(Region& region);
  std::vector<Application*> applications() const;
  // Pauses them, and waits until they are idle.
  void stop(const std::vector<Application*>& stopped);
  // Waits until the application has done so many more steps.
  void await_steps(const Application& application, std::uint64_t count);

  void run_for_up_to(std::int64_t longest_ms);
  bool await(const std::string& otherwise, const std::function<std::string()>& objection);
  // Runs a task that uses `kafka`. While there are faults, it may be interrupted at any point.
  template <class T>
  client::Try<T> attempt(client::Client& kafka, io::Task<client::Try<T>> task) {
    client::Try<T> result = std::unexpected(client::cancelled());
    finish(kafka, admin::store(std::move(task), &result));
    return result;
  }
  // Repeats the task that `command` returns for the operator's client, until it succeeds.
  template <class Command>
  auto insist(Region& region, const std::string& what, Command command) {
    decltype(attempt(region.kafka, command(region.kafka))) result =
        std::unexpected(client::cancelled());
    world.trace("operator at " + region.name, what);
    await("the operator cannot " + what, [&] {
      result = attempt(region.kafka, command(region.kafka));
      return objection_of(result);
    });
    return result;
  }
  void configure(Region& region, const admin::ConfigResource& resource, const Configs& configs);
  // Gives most of the region's topics the bucket as their transport, and the others none.
  void switch_transport(Region& region);

  World& world;
  base::Random random;
  const Features features;
  // It decides whether and when topics replicate through the bucket.
  base::Random transport_random;
  const bool switches_transport = features.tiering && transport_random.chance(1, 2);
  Facts facts;
  Ledger ledger{facts};

 private:
  std::deque<Region> regions_;

 public:
  Region* primary;  // The applications use it.
  Region* standby = nullptr;
  LinkFaults faults;
  // The run has given the clusters a reason for losses of these kinds.
  std::set<meta::LossKind> expected_losses;
  std::int64_t restored_key_count = 0;
  Shop* shop = nullptr;
  Copier* copier = nullptr;
  TableBuilder* table = nullptr;
  Worker* worker = nullptr;  // The workers are null without queues.
  MemberWorker* member = nullptr;

 private:
  template <class Kind>
  void replace(Kind*& application, Region& region);
  void finish(client::Client& kafka, io::Task<void> task);

  std::vector<std::unique_ptr<Application>> all_applications_;
  const Region* shop_region_ = nullptr;
  Shop* prepared_shop_ = nullptr;
  bool has_faults_ = false;
};

}  // namespace sim::product
