#include "tests/sim/cluster/restore/restore_workload.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "broker/tier/core/owners.h"
#include "common/text/when.h"
#include "tests/sim/cluster/restore/generation.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

using std::chrono::milliseconds;

class RestoreRun {
 public:
  explicit RestoreRun(World& world)
      : world_(world), random_(world.random("restore workload")), facts_(world), bucket_(world) {
    bucket_.choose_fault = [this](const SimBucket::Request& request) {
      check_single_writer(request);
      return std::nullopt;
    };
  }
  ~RestoreRun() {
    for (const auto& each : generations_) each->site.shut_down_clients();
  }
  RestoreRun(const RestoreRun&) = delete;
  RestoreRun& operator=(const RestoreRun&) = delete;

  void run() {
    Generation& first = add_generation(3, {});
    if (!first.create_topics() || !await_uploads(first)) return;
    std::vector<Generation::Moment> moments;
    for (int count = 0; count < 2; ++count) {
      work(first);
      moments.push_back(first.moment());
    }
    if (random_.chance(1, 4)) delete_owners(first);
    work(first);
    const bool is_to_time = random_.chance(1, 3);
    Generation* second = replace(first, first, is_to_time ? &moments.front() : nullptr);
    if (second == nullptr || copy_ != nullptr || random_.chance(1, 2)) return;
    work(*second);
    // The second restore either corrects the time of the first, or builds on it.
    if (random_.chance(1, 2)) {
      replace(*second, first, &moments.back());
    } else {
      replace(*second, *second, nullptr);
    }
  }

 private:
  // Once a cluster has written under the prefix, no earlier one may begin another write.
  void check_single_writer(const SimBucket::Request& request) {
    using enum SimBucket::Operation;
    if (request.operation == kGet || request.operation == kList ||
        request.key.starts_with(broker::tier::owners_folder(kBucketPrefix))) {
      return;
    }
    const std::string site = request.client.substr(0, request.client.find('-'));
    if (!writers_.empty() && writers_.back() == site) return;
    if (std::ranges::count(writers_, site) > 0)
      facts_.wrong(request.client + " writes " + request.key + " after " + writers_.back() +
                   " has");
    writers_.push_back(site);
  }

  Generation& add_generation(std::int32_t brokers, config::GivenValues settings) {
    settings["moldau.s3.owner.timeout.ms"].value = "6000";
    settings["moldau.s3.backup.interval.ms"].value = "400";
    settings["moldau.s3.backup.topics"].value = kKeyed;
    settings["group.initial.rebalance.delay.ms"].value = "0";
    settings["moldau.s3.restore.rewind"].value = rewinds_ ? "true" : "false";
    const std::string name = "c" + std::to_string(generations_.size() + 1);
    return *generations_.emplace_back(
        std::make_unique<Generation>(facts_, bucket_, name, brokers, settings));
  }

  static bool await_uploads(Generation& generation) {
    return generation.await("nothing reaches the bucket", [&] {
      const Generation::Moment now = generation.moment();
      return now.committed < 0 ? "no backup has the group" : now.copied[0] > 0 ? "" : "no segment";
    });
  }

  static void await_backup(Generation& generation) {
    const std::int64_t end = generation.moment().end[0];
    generation.await("no further backup is made", [&] {
      return generation.moment().committed > end ? "" : "the last one has an old offset";
    });
  }

  // The cluster recognizes its backup, and becomes the owner again.
  void delete_owners(Generation& owner) {
    const std::string folder = broker::tier::owners_folder(kBucketPrefix);
    std::erase_if(bucket_.objects,
                  [&](const auto& each) { return each.first.starts_with(folder); });
    owner.await("a deleted owner object is not written again", [&] {
      const bool exists = std::ranges::any_of(
          bucket_.objects, [](const auto& each) { return each.first.ends_with(".owner"); });
      return exists ? "" : "it is still missing";
    });
  }

  // Lets the clients work while the bucket or one broker may fail.
  void work(Generation& generation) {
    auto& brokers = generation.site.cluster.brokers;
    BrokerMachine& victim = *brokers[random_.below(brokers.size())];
    if (random_.chance(1, 3)) bucket_.faults = SimBucket::Faults::unreliable();
    const bool crashes = random_.chance(1, 2);
    if (crashes) victim.crash(false);
    world_.run_for(milliseconds(random_.between(200, 2000)));
    if (crashes) victim.start();
    bucket_.faults = {};
    generation.await("the brokers do not recover", [&] {
      return generation.site.cluster.everybody_serves() ? "" : "one does not serve";
    });
    world_.run_for(milliseconds(random_.between(0, 1000)));
  }

  // Restores `source` as of the moment `cut`, or as it is at the end, and takes the prefix from
  // `owner`. Returns the new owner, or null if the run has failed.
  Generation* replace(Generation& owner, Generation& source, const Generation::Moment* cut) {
    config::GivenValues settings;
    settings["moldau.s3.restore"].value =
        cut != nullptr ? text::format_when(cut->time_ms) : "latest";
    const bool stays = random_.chance(1, 3);
    if (stays && random_.chance(1, 2)) expect_refusal(owner, settings);
    // These defaults would expire all that is restored.
    if (random_.chance(1, 2))
      settings[random_.chance(1, 2) ? "log.retention.ms" : "log.retention.bytes"].value = "1";
    const bool is_partial =
        !stays && cut == nullptr && &owner == generations_.front().get() && random_.chance(1, 2);
    if (is_partial) await_backup(owner);
    if (!stays && random_.chance(1, 3)) lose_coordinator_first(owner);
    const Generation::Moment moment = cut != nullptr ? *cut : source.moment();
    if (!stays) owner.lose();
    if (is_partial) {
      world_.run_for(2 * bucket_.faults.late_max);  // The copy is made after the last write.
      copy_ = std::make_unique<PartialCopy>(bucket_, owner.site.image(), random_);
    }
    settings["moldau.s3.restore.force"].value = stays ? "true" : "false";
    Generation* next = !stays && random_.chance(1, 3) ? &compete(settings) : &restore(settings);
    if (world_.failed()) return nullptr;
    next->check_restored(
        source,
        {.moment = moment, .is_cut = cut != nullptr, .rewinds = rewinds_, .copy = copy_.get()},
        *generations_.front());
    if (stays) {
      owner.await("the old cluster does not notice its successor", [&] {
        return owner.site.image().bucket()->superseded ? "" : "its metadata does not say so";
      });
      owner.lose();
    }
    return world_.failed() ? nullptr : next;
  }

  // The last backup is made while the group cannot be read.
  void lose_coordinator_first(Generation& owner) {
    const auto& brokers = owner.site.cluster.brokers;
    if (brokers.size() < 3) return;
    const auto error_count = [&] {
      return Generation::status_of(*brokers.front())
          .value_or(broker::tier::BackupStatus())
          .error_count;
    };
    const std::uint64_t before = error_count();
    for (std::size_t i = 1; i < brokers.size(); ++i) brokers[i]->freeze();
    world_.run_until([&] { return error_count() > before; }, std::chrono::seconds(30));
  }

  void expect_refusal(Generation& owner, const config::GivenValues& settings) {
    Generation& intruder = add_generation(1, settings);
    intruder.await("a restore is not refused although the owner runs", [&] {
      const auto status = Generation::status_of(*intruder.site.cluster.brokers.front());
      return status && status->is_refused ? "" : "it goes on";
    });
    intruder.lose();
    if (owner.site.image().bucket()->superseded)
      facts_.wrong("a refused restore has taken the prefix");
  }

  // Late heartbeats of the lost cluster can cause a refusal, which lasts until the operator forces
  // it.
  static void force_refused_brokers(Generation& generation) {
    for (const auto& broker : generation.site.cluster.brokers) {
      const auto status = Generation::status_of(*broker);
      if (!status || !status->is_refused) continue;
      broker->crash(false);
      broker->given["moldau.s3.restore.force"].value = "true";
      broker->start();
    }
  }

  Generation& restore(config::GivenValues settings) {
    const auto count = static_cast<std::int32_t>(random_.between(1, 5));
    settings["moldau.s3.restore.brokers"].value = std::to_string(count);
    Generation& next = add_generation(count, settings);
    Cluster& cluster = next.site.cluster;
    if (random_.chance(1, 2)) bucket_.faults = SimBucket::Faults::unreliable();
    // Most of the time passes before the prefix is taken, so faults wait for a later stage.
    for (auto faults = random_.below(4); faults > 0; --faults) {
      const auto stage = static_cast<meta::RestoreStage>(random_.between(1, 4));
      world_.run_until(
          [&] {
            const meta::Bucket* bucket = next.site.image().bucket();
            return bucket != nullptr && bucket->restore_stage >= stage;
          },
          std::chrono::seconds(20));
      world_.run_for(milliseconds(random_.between(0, 150)));
      if (random_.chance(1, 3)) {
        cluster.controllers.front()->crash(true);
        cluster.controllers.front()->start();
      } else {
        BrokerMachine& broker =
            *cluster.brokers[random_.chance(2, 3) ? 0 : cluster.brokers.size() - 1];
        broker.crash(false);
        world_.run_for(milliseconds(random_.between(0, 1000)));
        broker.start();
      }
    }
    // Without force, the bucket must work for a whole timeout.
    const base::Instant calm_at = world_.now() + std::chrono::seconds(20);
    next.await("the restore does not finish", [&] {
      if (world_.now() > calm_at) bucket_.faults = {};
      force_refused_brokers(next);
      return next.is_restored() ? "" : progress_of(next);
    });
    bucket_.faults = {};
    return next;
  }

  // Two clusters restore at the same time, and exactly one succeeds.
  Generation& compete(config::GivenValues settings) {
    settings["moldau.s3.restore.brokers"].value = "1";
    Generation& one = add_generation(1, settings);
    if (random_.chance(1, 2)) world_.run_for(milliseconds(random_.between(0, 100)));
    Generation& other = add_generation(1, settings);
    // Slow requests make it likely that their claims overlap.
    bucket_.faults.delay_max = milliseconds(300);
    one.await("two restores do not come to one winner", [&]() -> std::string {
      if (one.is_restored() && other.is_restored()) facts_.wrong("two restores have both won");
      if (!one.is_restored() && !other.is_restored()) {
        // A late heartbeat of the lost cluster may have made both of them give up.
        if (is_refused(one) && is_refused(other)) force_refused_brokers(one);
        return progress_of(one) + " " + progress_of(other);
      }
      return is_refused(one.is_restored() ? other : one) ? "" : "the loser goes on";
    });
    bucket_.faults = {};
    const bool has_first_won = one.is_restored();
    (has_first_won ? other : one).lose();
    return has_first_won ? one : other;
  }

  static bool is_refused(Generation& generation) {
    const auto status = Generation::status_of(*generation.site.cluster.brokers.front());
    return status && status->is_refused;
  }

  static std::string progress_of(Generation& generation) {
    const auto status = Generation::status_of(*generation.site.cluster.brokers.front());
    return "Its first broker says: " + (status ? status->restore_progress : "");
  }

  World& world_;
  base::Random random_;
  Facts facts_;
  SimBucket bucket_;
  const bool rewinds_ = random_.chance(2, 3);
  std::unique_ptr<PartialCopy> copy_;
  std::vector<std::string> writers_;
  // The world's checks refer to every cluster, so lost ones stay too.
  std::vector<std::unique_ptr<Generation>> generations_;
};

}  // namespace

void run_tiered_restore(World& world) { std::make_unique<RestoreRun>(world)->run(); }

}  // namespace sim
