// A replica misses deletions and the ends of transactions, and stays away until those and its
// producers, transactional IDs and groups have expired. Compaction waits for it in some runs.
// Afterwards every replica of every topic must give the committed state that was acknowledged.
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "broker/log/directories/log_directory.h"
#include "common/record/builder.h"
#include "common/wire/msg/alter_replica_log_dirs_request.h"
#include "common/wire/msg/alter_replica_log_dirs_response.h"
#include "common/wire/msg/elect_leaders_request.h"
#include "common/wire/msg/elect_leaders_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "tests/sim/cluster/clients/step_producer.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/stored_batches.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTable = "table";
constexpr std::pair<const char*, const char*> kShortRetentions[] = {
    {"log.roll.ms", "300"},
    {"log.cleaner.backoff.ms", "400"},
    {"log.cleaner.delete.retention.ms", "200"},
    {"log.cleaner.min.cleanable.ratio", "0.001"},
    {"producer.id.expiration.ms", "8000"},
    {"transactional.id.expiration.ms", "20000"},
    {"transaction.remove.expired.transaction.cleanup.interval.ms", "2000"},
    {"offsets.retention.minutes", "1"},
    {"offsets.retention.check.interval.ms", "2000"},
    // A copy takes many steps.
    {"replica.fetch.max.bytes", "200"},
    {"replica.alter.log.dirs.io.max.bytes.per.second", "1000"}};

class AbsencesRun : private OperatedCluster {
 public:
  explicit AbsencesRun(World& at) : OperatedCluster(at, {.controllers = 1}) {}

  void run() {
    using Absence = void (AbsencesRun::*)(BrokerMachine&);
    static constexpr Absence kAbsences[] = {
        &AbsencesRun::stay_away,        &AbsencesRun::return_to_a_copy,
        &AbsencesRun::restore_old_copy, &AbsencesRun::copy_slowly,
        &AbsencesRun::interrupt_copy,   &AbsencesRun::change_directory,
        &AbsencesRun::lead_uncleanly,   &AbsencesRun::crash_while_leading};
    for (const auto& each : cluster.brokers) {
      for (const auto& [key, value] : kShortRetentions) each->given[key].value = value;
      if (!waits_) each->given["moldau.cleaner.wait.for.offline.replicas"].value = "false";
    }
    cluster.start();
    if (!admin.create({.name = kTable, .configs = {{"cleanup.policy", "compact"}}})) return;
    for (int i = 0; i < 60; ++i) put(plain_, "key " + std::to_string(i), false, values_);
    transact();
    commit_offset();
    for (int round = 0; round < 2 && !world.failed(); ++round) {
      write_for(seconds(5));
      const std::uint64_t choice = round == 0 ? world.seed() : random.next();
      (this->*kAbsences[choice % std::size(kAbsences)])(any_broker());
      start_all();
      compare();
    }
  }

 private:
  void require(bool has_happened, const std::string& otherwise) {
    if (!has_happened && !world.failed()) cluster.facts.no_progress(otherwise);
  }

  void put(StepProducer& producer, const std::string& key, bool deletes, KeyValues& into) {
    const std::string value = std::to_string(++write_count_) + std::string(60, '.');
    require(producer.write(key, deletes ? std::nullopt : std::optional(value)), "a write fails");
    into[key] = value;
    if (deletes) into.erase(key);
  }

  // The transaction stays open while `meanwhile` runs.
  void transact(const std::function<void()>& meanwhile = [] {}) {
    const std::string name = "txn " + std::to_string(random.below(2) * write_count_);
    StepProducer producer(world, admin, kTable, name);
    require(producer.init() && producer.begin(), "a transaction does not begin");
    KeyValues written;
    const std::string key = "key " + std::to_string(random.below(60));
    put(producer, key, false, written);
    meanwhile();
    const bool commits = random.chance(1, 2);
    require(producer.end(commits), "a transaction does not end");
    if (commits) values_[key] = written[key];
    // A commit marker goes only after the records of its transaction.
    if (commits && random.chance(1, 2)) put(plain_, key, false, values_);
  }

  void commit_offset() {
    wire::OffsetCommitRequest request{.group_id = "group " + std::to_string(write_count_)};
    request.topics.push_back({.name = kTable, .partitions = {{.committed_offset = 1}}});
    admin.insist<wire::FindCoordinatorResponse>(
        wire::FindCoordinatorRequest{.key = request.group_id}, 3,
        [](const auto& answer) { return answer.error_code == wire::ErrorCode::kNone; });
    const auto is_stored = [](const auto& answer) {
      return answer.topics.at(0).partitions.at(0).error_code == wire::ErrorCode::kNone;
    };
    require(admin.insist<wire::OffsetCommitResponse>(request, 8, is_stored), "a commit fails");
  }

  // Returns whether `is_done` has ended the writes.
  bool write_for(base::Duration span, const std::function<bool()>& is_done = nullptr) {
    for (const base::Instant until = world.now() + span; world.now() < until && !world.failed();) {
      if (is_done && is_done()) return true;
      put(plain_, "key " + std::to_string(random.below(60)), random.chance(1, 3), values_);
      if (random.chance(1, 10)) transact();
      if (random.chance(1, 5)) commit_offset();
      world.run_for(milliseconds(random.between(100, 600)));
    }
    return false;
  }

  void await_in_sync(const BrokerMachine& broker) {
    const auto is_in_sync = [&] {
      return broker.serving() &&
             std::ranges::all_of(cluster.image()->topics(), [&](const auto& topic) {
               return std::ranges::all_of(
                   topic.value->partitions, [&](const meta::Partition& each) {
                     return std::ranges::count(each.isr, base::BrokerId(broker.id())) > 0;
                   });
             });
    };
    require(world.run_until(is_in_sync, seconds(60)), broker.host() + " does not get in sync");
  }

  void stay_away(BrokerMachine& away) {
    base::Offset end;
    transact([&] {
      end = replica_on(away, kTable)->bounds().end;
      stop(away, random.chance(1, 2));
    });
    write_for(seconds(80));
    for (const auto& each : cluster.brokers) {
      if (!each->up() || world.failed()) continue;
      const auto removed_end = [](broker::Log& log) { return log.compaction().marks.removed_end; };
      expect((replica_on(*each, kTable)->with_log(removed_end) <= end) == waits_,
             waits_ ? "compaction does not wait" : "an absent replica holds up compaction");
      expect((each->broker()->hosting().cleaner_stats().bytes_held > 0) == waits_,
             "the metric of held bytes is wrong");
    }
    if (random.chance(1, 2)) return;
    world.run_for(seconds(3));
    for (const auto& each : cluster.brokers) {
      if (!each->up()) continue;
      stop(*each, false);
      // Operators delete this file to have logs compacted anew.
      for (const std::string& file : files_with(each->disk, "", "/cleaner-offset-checkpoint"))
        remove_manually(each->disk, file);
    }
  }

  // The leader that the replica finds has not removed anything itself.
  void return_to_a_copy(BrokerMachine& away) {
    stay_away(away);
    let_a_copy_lead(away);
  }

  // The leader crashes with a record that only it has. Its successor writes another one at that
  // offset, and compacts it away.
  void crash_while_leading(BrokerMachine& /*any*/) {
    compare();
    if (world.failed()) return;
    BrokerMachine& leader = *leader_of(kTable);
    record::BatchBuilder builder;
    builder.add(leader.broker()->node().clock.wall_ms(), base::as_bytes("uncommitted"),
                base::as_bytes("value"));
    base::Bytes batch = builder.build();
    replica_on(leader, kTable)->with_log([&](broker::Log& log) {
      const base::MutableBytes one = batch;
      const auto epoch = cluster.image()->partition(kTable, 0)->leader_epoch;
      expect(log.append({&one, 1}, epoch, leader.broker()->node().clock.wall_ms()).has_value(),
             "an append fails");
    });
    stop(leader, false);
    for (int i = 0; i < 30; ++i) {
      put(plain_, "key 0", false, values_);
      world.run_for(milliseconds(200));
    }
    let_a_copy_lead(leader);
  }

  void let_a_copy_lead(BrokerMachine& away) {
    std::vector<BrokerMachine*> others;
    for (const auto& each : cluster.brokers) {
      if (each.get() != &away) others.push_back(each.get());
    }
    for (BrokerMachine* each : others) {
      if (!each->up()) each->start();
    }
    for (BrokerMachine* each : others) await_in_sync(*each);
    replace_disk(*others[0]);
    await_in_sync(*others[0]);
    stop(*others[1], false);
    away.start();
    await_in_sync(away);
  }

  void restore_old_copy(BrokerMachine& broker) {
    DiskBackup backup;
    transact([&] { backup = back_up(broker.disk); });
    write_for(seconds(20));
    stop(broker, true);
    restore(broker.disk, backup);
  }

  void replace_disk(BrokerMachine& broker) {
    stop(broker, false);
    broker.wipe();
    broker.start();
    require(world.run_until([&] { return broker.serving(); }, seconds(30)),
            "a broker does not start");
  }

  // The copy must end although the leader's cleaner finds expired tombstones all the time.
  void copy_slowly(BrokerMachine& broker) {
    replace_disk(broker);
    broker.stall_disks(milliseconds(80));
    require(write_for(seconds(60), [&] { return cluster.fully_replicated(kTable); }),
            "a slow copy never ends");
    broker.stall_disks({});
  }

  void interrupt_copy(BrokerMachine& broker) {
    write_for(seconds(5));
    replace_disk(broker);
    const base::Offset end(random.between(1, 60));
    world.run_until(
        [&] {
          return replica_on(broker, kTable) && replica_on(broker, kTable)->bounds().durable >= end;
        },
        seconds(30));
    stop(broker, false);
    write_for(seconds(random.between(5, 60)));
  }

  void change_directory(BrokerMachine& broker) {
    const auto path = [&] { return replica_on(broker, kTable)->directory()->path(); };
    const auto& all = broker.broker()->node().config.log_dirs;
    const std::string target = all[0] == path() ? all[1] : all[0];
    asked = &broker;
    admin.insist<wire::AlterReplicaLogDirsResponse>(
        wire::AlterReplicaLogDirsRequest{.dirs = {{target, {{kTable, {0}}}}}}, 2,
        [](const auto&) { return true; });
    asked = nullptr;
    require(write_for(seconds(90), [&] { return path() == target; }), "a move never ends");
  }

  // The others have replaced values with records that the election gives up.
  void lead_uncleanly(BrokerMachine& stale) {
    compare();
    stop(stale, true);
    KeyValues lost;
    for (int i = 0; i < 10; ++i) {
      put(plain_, "key " + std::to_string(random.below(60)), false, lost);
      world.run_for(milliseconds(400));
    }
    for (const auto& each : cluster.brokers) {
      if (each->up()) stop(*each, false);
    }
    stale.start();
    wire::ElectLeadersRequest request{.election_type = 1, .timeout_ms = 1500};
    request.topic_partitions->push_back({.topic = kTable, .partitions = {0}});
    require(admin.insist<wire::ElectLeadersResponse>(
                request, 2, [this](const auto&) { return leader_of(kTable) != nullptr; }),
            "nobody is elected");
  }

  // Returns whether all replicas have the same end, and know that it is committed.
  bool is_at_rest(const std::string& topic, std::int32_t index) {
    std::optional<base::Offset> end;
    return std::ranges::all_of(cluster.brokers, [&](const auto& each) {
      const auto replica = each->broker()->node().partitions->find(topic, index);
      if (replica == nullptr || !replica->try_log([](broker::Log&) { return true; })) return false;
      end = end.value_or(replica->bounds().end);
      return replica->bounds().end == end && replica->bounds().visible == end;
    });
  }

  void compare() {
    for (const auto& each : cluster.brokers) await_in_sync(*each);
    world.run_for(seconds(2));
    const meta::ImagePtr image = cluster.image();
    for (const auto& [name, topic] : image->topics()) {
      for (std::int32_t index = 0; index < std::ssize(topic->partitions) && !world.failed();
           ++index) {
        compare(name, index);
      }
    }
  }

  void compare(const std::string& topic, std::int32_t index) {
    require(world.run_until([&] { return is_at_rest(topic, index); }, seconds(30)),
            topic + " is not replicated");
    std::optional<KeyValues> expected = topic == kTable ? std::optional(values_) : std::nullopt;
    for (const auto& each : cluster.brokers) {
      if (world.failed()) return;
      const auto replica = each->broker()->node().partitions->find(topic, index);
      const auto bounds = replica->bounds();
      const std::string name = replica->name().to_string() + " on " + each->host();
      expect(bounds.last_stable == bounds.end, name + " has an open transaction");
      const KeyValues values = committed_values(*replica, bounds.end);
      if (!expected) expected = values;
      expect(values == expected, name + " has other keys or values");
    }
  }

  const bool waits_ = world.seed() % 4 == 3;
  StepProducer plain_{world, admin, kTable};
  KeyValues values_;  // This is the committed state of the table.
  std::uint64_t write_count_ = 0;
};

}  // namespace

void run_absences(World& world) { std::make_unique<AbsencesRun>(world)->run(); }

}  // namespace sim
