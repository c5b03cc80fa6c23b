#include "tests/sim/cluster/owners/owners_workload.h"

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/tier/core/owners.h"
#include "tests/sim/cluster/owners/tenant.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds kTenantTimeout{4000};

class OwnersRun {
 public:
  explicit OwnersRun(World& world)
      : world_(world),
        random_(world.random("owners workload")),
        facts_(world),
        bucket_(world),
        broker_count_(random_.chance(1, 2) ? 1 : 3),
        original_(add_tenant(broker_count_)),
        writer_(original_.site.name) {
    bucket_.choose_fault = [this](const SimBucket::Request& request) { return judge(request); };
  }
  ~OwnersRun() {
    for (const auto& each : tenants_) each->site.shut_down_clients();
  }
  OwnersRun(const OwnersRun&) = delete;
  OwnersRun& operator=(const OwnersRun&) = delete;

  void run() {
    original_.start();
    original_.create_topic();
    original_.begin_producing();
    constexpr std::array kDeeds{
        &OwnersRun::drill,          &OwnersRun::clone_beside,  &OwnersRun::clone_in_absence,
        &OwnersRun::forget_restore, &OwnersRun::force_restore, &OwnersRun::restart};
    for (int count = 0; count <= 2 && !world_.failed(); ++count) {
      if (count > 0) (this->*kDeeds[random_.below(kDeeds.size())])();
      original_.await_uploads();
      // The backup catches up, and local segments are freed.
      world_.run_for(backup_interval_ + milliseconds(500));
    }
    original_.check_has_records_of(original_);
    // The bucket alone must have the records too.
    if (!world_.failed()) drill();
  }

 private:
  std::optional<SimBucket::Fault> judge(const SimBucket::Request& request) {
    using enum SimBucket::Operation;
    if (request.operation == kGet || request.operation == kList) return std::nullopt;
    const std::string site = request.client.substr(0, request.client.find('-'));
    const bool is_data = !request.key.starts_with(broker::tier::owners_folder(kBucketPrefix));
    if (is_data && site == successor_) writer_ = std::exchange(successor_, "");
    if (readers_.contains(site) || (is_data && site != writer_))
      facts_.wrong(request.client + " changes " + request.key + ", although " + writer_ +
                   " has the prefix");
    return are_writes_down_ ? std::optional(SimBucket::Fault::kRefused) : std::nullopt;
  }

  Tenant& add_tenant(std::int32_t brokers) {
    config::GivenValues settings;
    settings["moldau.s3.owner.timeout.ms"].value = std::to_string(kTenantTimeout.count());
    settings["moldau.s3.backup.interval.ms"].value = std::to_string(backup_interval_.count());
    settings["log.retention.check.interval.ms"].value = "500";
    const std::string name = "t" + std::to_string(tenants_.size() + 1);
    return *tenants_.emplace_back(
        std::make_unique<Tenant>(facts_, bucket_, name, brokers, settings));
  }
  Tenant& add_restore() {
    Tenant& tenant = add_tenant(1);
    tenant.set("moldau.s3.restore", "latest");
    tenant.set("moldau.s3.restore.brokers", "1");
    return tenant;
  }
  static void await_restore(Tenant& tenant) {
    tenant.start();
    tenant.await("the restore does not finish",
                 [&] { return tenant.record().restore_stage == meta::RestoreStage::kDone; });
    tenant.begin_producing();
  }
  static void await_clone(Tenant& tenant) {
    tenant.await("it does not notice the other cluster",
                 [&] { return tenant.record().access == meta::BucketAccess::kClone; });
  }
  static void remove(Tenant& tenant) {
    tenant.site.shut_down_clients();
    tenant.kill();
  }

  // Starts `tenant` during an outage of the whole bucket, or only of its writes.
  void start_in_outage(Tenant& tenant) {
    are_writes_down_ = random_.chance(1, 2);
    if (!are_writes_down_) bucket_.faults.error = io::ObjectError::Kind::kUnavailable;
    tenant.start();
    world_.run_for(kTenantTimeout * 3 + milliseconds(random_.between(0, 2000)));
    are_writes_down_ = false;
    bucket_.faults = {};
  }
  void cut_off_original() {
    for (const std::string& host : original_.site.cluster.broker_hosts())
      bucket_.faults.cut_off.insert(host);
  }
  // A cluster that has been turned away must not use the original's next absence.
  void tempt(Tenant& tenant) {
    readers_.insert(tenant.site.name);
    tenant.kill();
    cut_off_original();
    tenant.start();
    world_.run_for(kTenantTimeout * 2);
    bucket_.faults = {};
    remove(tenant);
  }

  void drill() {
    const std::int64_t copied = original_.copied_offset();
    Tenant& tenant = add_restore();
    readers_.insert(tenant.site.name);
    tenant.set("moldau.s3.restore.read.only", "true");
    await_restore(tenant);
    tenant.check_has_records_of(original_, copied);
    if (random_.chance(2, 3)) return remove(tenant);
    tenant.set("moldau.s3.restore.read.only", "false");
    tempt(tenant);
  }

  void clone_beside() {
    const std::int64_t copied = original_.copied_offset();
    Tenant& clone = add_tenant(broker_count_);
    if (random_.chance(1, 2)) original_.kill();
    clone.copy_volumes_of(original_);
    original_.start(random_.chance(1, 3));
    original_.await_uploads();
    if (random_.chance(1, 3)) {
      start_in_outage(clone);
    } else {
      readers_.insert(clone.site.name);
      clone.start();
    }
    clone.begin_producing();
    await_clone(clone);
    clone.check_has_records_of(original_, copied);
    tempt(clone);
  }

  // Nobody can tell this from a return to snapshots, so the clone gets the prefix.
  void clone_in_absence() {
    Tenant& clone = add_tenant(broker_count_);
    cut_off_original();
    if (random_.chance(1, 2)) original_.kill();
    clone.copy_volumes_of(original_);
    successor_ = clone.site.name;
    clone.start();
    clone.begin_producing();
    clone.await_uploads();
    bucket_.faults = {};
    if (random_.chance(1, 2)) clone.kill();
    original_.start();
    await_clone(original_);
    clone.start();
    take_back_from(clone);
  }

  void forget_restore() {
    Tenant& tenant = add_restore();
    start_in_outage(tenant);
    tenant.await("the restore is not refused", [&] { return tenant.is_refused(); });
    tempt(tenant);
  }

  void force_restore() {
    Tenant& tenant = add_restore();
    tenant.set("moldau.s3.restore.force", "true");
    successor_ = tenant.site.name;
    await_restore(tenant);
    tenant.await_uploads();
    original_.await("it does not notice its successor",
                    [&] { return original_.record().superseded; });
    take_back_from(tenant);
  }

  // The config is never removed again.
  void take_back_from(Tenant& other) {
    original_.set("moldau.s3.take.over.generation", std::to_string(other.record().generation));
    successor_ = original_.site.name;
    restart();
    original_.await_uploads();
    other.await("it does not notice its successor", [&] { return other.record().superseded; });
    remove(other);
  }

  void restart() {
    if (random_.chance(1, 2)) bucket_.faults = SimBucket::Faults::unreliable();
    for (auto count = random_.between(1, 3); count > 0; --count) {
      const auto& brokers = original_.site.cluster.brokers;
      if (random_.chance(1, 2)) {
        original_.kill();
      } else {
        brokers[random_.below(brokers.size())]->crash(false);
      }
      original_.start(random_.chance(2, 3));
      world_.run_for(milliseconds(random_.between(0, 10'000)));
    }
    bucket_.faults = {};
  }

  World& world_;
  base::Random random_;
  Facts facts_;
  SimBucket bucket_;
  // The world's checks refer to every cluster, so removed ones stay too.
  std::vector<std::unique_ptr<Tenant>> tenants_;
  const std::int32_t broker_count_;
  // Each backup makes the brokers look for a successor, so only a long interval tests the lease.
  const milliseconds backup_interval_{world_.random("backup interval").chance(1, 2) ? 2500 : 8000};
  Tenant& original_;
  std::string writer_;
  std::string successor_;          // It becomes the writer with its first write.
  std::set<std::string> readers_;  // They may not even write the objects of the ownership.
  bool are_writes_down_ = false;
};

}  // namespace

void run_tiered_owners(World& world) { std::make_unique<OwnersRun>(world)->run(); }

void run_tiered_idle(World& world) {
  using enum SimBucket::Operation;
  Facts facts(world);
  SimBucket bucket(world);
  Tenant tenant(facts, bucket, "idle", 3, {});
  for (const auto& broker : tenant.site.cluster.brokers) {
    std::erase_if(broker->given, [](const auto& each) { return each.first.ends_with(".ms"); });
  }
  tenant.start();
  tenant.create_topic();
  world.run_for(std::chrono::minutes(2));
  // A deletion of several objects is a POST, which has the same price.
  const auto costly = [&] {
    return bucket.count(kPut) + bucket.count(kList) + bucket.count(kDelete) +
           bucket.count(kAbortUploads);
  };
  const std::uint64_t costly_before = costly();
  const std::uint64_t reads_before = bucket.count(kGet);
  world.run_for(std::chrono::hours(1));
  const std::uint64_t costly_per_day = 24 * (costly() - costly_before);
  const std::uint64_t reads_per_day = 24 * (bucket.count(kGet) - reads_before);
  const std::string figures = std::to_string(costly_per_day) + " PUTs and LISTs and " +
                              std::to_string(reads_per_day) + " GETs a day";
  world.trace("idle requests", figures);
  if (costly_per_day > 10'000 || reads_per_day > 1000) facts.wrong("idle brokers make " + figures);
  tenant.begin_producing();
  tenant.await_uploads();
  tenant.site.shut_down_clients();
}

}  // namespace sim
