#include "tests/sim/cluster/product/deployment.h"

#include <chrono>

namespace sim::product {

Deployment::Deployment(World& at)
    : world(at),
      random(at.random("product workload")),
      features(Features::draw(random)),
      transport_random(at.random("transport")),
      facts(at),
      primary(&add_region()),
      faults(*primary, *primary) {
  world.trace("operator uses", features.to_string() + (switches_transport ? " transport" : ""));
}

Deployment::~Deployment() {
  for (const auto& each : all_applications_) each->kill();
  for (Region& region : regions_) region.shut_down_clients();
}

Region& Deployment::add_region(config::GivenValues settings, SimBucket* bucket) {
  const std::string name(1, static_cast<char>('a' + regions_.size()));
  if (features.tiering && bucket == nullptr)
    bucket = &buckets_.emplace_back(world, "bucket-" + name);
  settings.merge(features.broker_settings(random));
  if (switches_transport) {
    settings["moldau.replication.bucket.interval.ms"].value = "30";
    settings["moldau.replication.bucket.min.bytes.per.second"].value = "0";
  }
  const ClusterOptions shape{.controllers = random.chance(1, 6) ? 3 : 1,
                             .brokers = random.chance(1, 4) ? 4 : 3,
                             .bucket = bucket};
  Region& region = regions_.emplace_back(facts, name, settings, shape);
  for (const auto& broker : region.cluster.brokers) broker->coordinator_partitions = 1;
  region.cluster.start();
  return region;
}

void Deployment::set_regions(Region& first, Region* second) {
  primary = &first;
  standby = second;
  faults.aim_at(first, second != nullptr ? *second : first);
}

// The faults stop by themselves, so that a procedure that they keep from finishing gets its chance.
void Deployment::start_faults() {
  has_faults_ = true;
  faults.start();
  faults.stop_after(std::chrono::milliseconds(random.between(0, 8000)));
  for (SimBucket& bucket : buckets_) {
    if (!random.chance(1, switches_transport ? 2 : 4)) continue;
    bucket.faults = SimBucket::Faults::unreliable();
    world.after(std::chrono::seconds(5),
                [&bucket] { bucket.faults = {.error = bucket.faults.error}; });
  }
}

void Deployment::switch_transport(Region& region) {
  if (!switches_transport) return;
  for (const std::string& topic : features.topics()) {
    if (region.image().topic(topic) == nullptr) continue;
    const char* transport = transport_random.chance(3, 4) ? "bucket" : "direct";
    configure(region, {.name = topic}, {{"moldau.replication.transport", transport}});
  }
}

void Deployment::heal() {
  has_faults_ = false;
  for (SimBucket& bucket : buckets_) bucket.faults = {};
  faults.heal();
}

void Deployment::lose_primary() {
  world.trace("operator loses", primary->name);
  for (Application* each : applications()) each->kill();
  shop_region_ = nullptr;
  for (const auto& each : primary->cluster.brokers) faults.keep_down(*each);
  for (const auto& each : primary->cluster.controllers) faults.keep_down(*each);
  ledger.on_disaster();
}

template <class Kind>
void Deployment::replace(Kind*& application, Region& region) {
  if (application != nullptr) application->kill();
  auto fresh = std::make_unique<Kind>(Application::Context{region, features, ledger});
  application = fresh.get();
  all_applications_.push_back(std::move(fresh));
}

void Deployment::move_shop(Region& region) {
  if (std::exchange(shop_region_, &region) == &region) return;
  if (prepared_shop_ == nullptr) return replace(shop, region);
  shop->kill();
  shop = std::exchange(prepared_shop_, nullptr);
  shop->set_paused(false);
}

void Deployment::prepare_shop(Region& region) {
  replace(prepared_shop_, region);
  stop({prepared_shop_});
}

void Deployment::start_applications() {
  world.trace("operator starts the applications", primary->name);
  move_shop(*primary);
  replace(copier, *primary);
  replace(table, *primary);
  if (!features.queues) return;
  replace(worker, *primary);
  replace(member, *primary);
}

std::vector<Application*> Deployment::applications() const {
  if (features.queues) return {shop, copier, table, worker, member};
  return {shop, copier, table};
}

void Deployment::stop(const std::vector<Application*>& stopped) {
  for (Application* each : stopped) each->set_paused(true);
  for (const Application* each : stopped)
    await("an application does not stop", [&] { return each->is_idle() ? "" : each->to_string(); });
}

void Deployment::await_steps(const Application& application, std::uint64_t count) {
  const std::uint64_t wanted = application.step_count() + count;
  await("an application makes no progress",
        [&] { return application.step_count() >= wanted ? "" : application.to_string(); });
}

void Deployment::run_for_up_to(std::int64_t longest_ms) {
  world.run_for(std::chrono::milliseconds(random.between(0, longest_ms)));
}

bool Deployment::await(const std::string& otherwise,
                       const std::function<std::string()>& objection) {
  return await_no_objection(facts, otherwise, objection);
}

void Deployment::finish(client::Client& kafka, io::Task<void> task) {
  bool is_done = false;
  io::spawn(std::move(task), [&is_done] { is_done = true; });
  const auto has_ended = [&is_done] { return is_done; };
  if (has_faults_ && random.chance(1, 4)) {
    const std::chrono::microseconds timeout(random.below(std::uint64_t{500} << random.below(9)));
    if (!world.run_until(has_ended, timeout)) kafka.cancel();
  }
  if (world.run_until(has_ended, std::chrono::seconds(120))) return;
  facts.no_progress("a command does not end");
  kafka.shut_down();
}

void Deployment::configure(Region& region, const admin::ConfigResource& resource,
                           const Configs& configs) {
  if (configs.empty()) return;
  std::vector<admin::ConfigChange> changes;
  for (const auto& [key, value] : configs) changes.push_back({key, value});
  insist(region, "set " + changes.front().name + " of " + resource.to_string(),
         [&](client::Client& kafka) { return admin::alter_configs(kafka, resource, changes); });
}

}  // namespace sim::product
