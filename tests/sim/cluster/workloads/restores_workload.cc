// Operators restore old backups of stopped nodes, remove files, and stop a broker again while it
// starts. Each fault hits the last replica in the ISR, which would lead next.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "tests/sim/cluster/clients/fresh_readers.h"
#include "tests/sim/cluster/disk_backup.h"
#include "tests/sim/cluster/operated_cluster.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

class RestoresRun : private OperatedCluster {
 public:
  explicit RestoresRun(World& at) : OperatedCluster(at) {}

  void run() {
    using Fault = void (RestoresRun::*)();
    static constexpr Fault kFaults[] = {&RestoresRun::restore_controllers,
                                        &RestoresRun::restore_stopped_copy,
                                        &RestoresRun::restore_running_copy,
                                        &RestoresRun::remove_directory,
                                        &RestoresRun::remove_newest_segment,
                                        &RestoresRun::remove_older_segment,
                                        &RestoresRun::damage_journal,
                                        &RestoresRun::interrupt_starts,
                                        &RestoresRun::repeat_a_producer_id,
                                        &RestoresRun::restore_recent_copy,
                                        &RestoresRun::restore_beside_a_stale_replica};
    cluster.start();
    if (!admin.create({.name = topic_, .configs = {{"segment.ms", "150"}}})) return;
    write(topic_);
    for (int round = 0; round < 3 && !world.failed(); ++round) {
      settle(topic_);
      (this->*kFaults[random.below(std::size(kFaults))])();
      if (world.failed()) return;
      start_all();
      settle(topic_);
      write(topic_);
    }
    settle(topic_);
    if (!world.failed()) readers_.read(topic_, 0, "fresh reader");
  }

 private:
  // Returns once every replica has the new records, and has written its checkpoints.
  void write_more() {
    write(topic_);
    settle(topic_);
    world.run_for(std::chrono::seconds(6));
  }

  void expect_no_leadership(BrokerMachine& broker, const std::string& fault) {
    broker.start();
    expect(!world.run_until([&] { return leader_of(topic_) != nullptr; }, std::chrono::seconds(3)),
           "a replica leads after " + fault);
  }

  std::vector<std::string> segments_on(const BrokerMachine& broker) const {
    return files_with(broker.disk, "/" + topic_ + "-0/", ".log");
  }

  void remove_segment(BrokerMachine& broker, const std::string& log) {
    const std::string stem = log.substr(0, log.rfind('.') + 1);
    const bool with_indexes = random.chance(1, 2);
    for (const std::string& each : files_with(broker.disk, with_indexes ? stem : log)) {
      remove_manually(broker.disk, each);
    }
  }

  // The first broker to stop may miss records, although the restored ISR has it.
  void restore_controllers() {
    std::vector<DiskBackup> backups;
    backups.reserve(cluster.controllers.size());
    for (const auto& each : cluster.controllers) backups.push_back(back_up(each->disk));
    BrokerMachine& first = any_broker();
    stop_all(any_broker(), true);
    start_all();
    settle(topic_);
    write(topic_);
    stop(first, true);
    if (random.chance(1, 2)) write(topic_);
    world.run_for(std::chrono::seconds(1));
    for (const auto& each : cluster.brokers) {
      if (each->up()) stop(*each, true);
    }
    for (const auto& each : cluster.controllers) {
      each->crash(false);
      restore(each->disk, backups[static_cast<std::size_t>(each->id() - 1)]);
    }
    cluster.forget_leaders();
    for (const auto& each : cluster.controllers) each->start();
  }

  void restore_stopped_copy() {
    BrokerMachine& broker = any_broker();
    stop(broker, true);
    const DiskBackup backup = back_up(broker.disk);
    broker.start();
    write_more();
    stop_all(broker, random.chance(1, 2));
    restore(broker.disk, backup);
    expect_no_leadership(broker, "its log directories were restored");
  }

  // Nothing on its disk shows that this copy is old. It leads until a follower detects that, also
  // if it has appended a record with acks=1 meanwhile.
  void restore_running_copy() {
    BrokerMachine& broker = any_broker();
    const DiskBackup backup = back_up(broker.disk);
    write_more();
    stop_all(broker, random.chance(1, 2));
    restore(broker.disk, backup);
    broker.start();
    world.run_for(std::chrono::seconds(2));
    if (random.chance(1, 2)) append_uncommitted();
  }

  void append_uncommitted() {
    const std::vector values{cluster.facts.new_value()};
    cluster.facts.history(topic_, 0).sent(values.front());
    const base::Bytes bytes = make_value_batch(values, SimClock(world).wall_ms(), 10, {});
    expect(admin.insist<wire::ProduceResponse>(
               produce_request(bytes, 1), 9,
               [](const auto& answer) {
                 return answer.responses.at(0).partition_responses.at(0).error_code ==
                        wire::ErrorCode::kNone;
               }),
           "a leader that is alone takes no record with acks=1");
  }

  // The copy lacks only records that are above the high watermarks in the followers' checkpoints.
  // Any one of the followers returns first.
  void restore_recent_copy() {
    BrokerMachine& broker = any_broker();
    const DiskBackup backup = back_up(broker.disk);
    write(topic_);
    stop_all(broker, false);
    restore(broker.disk, backup);
    broker.start();
    world.run_for(std::chrono::seconds(random.below(15)));
    other_than(broker).start();
    write(topic_);
  }

  // The restored broker could commit with a replica that is behind, or elect it, before the third
  // one is back.
  void restore_beside_a_stale_replica() {
    BrokerMachine& broker = any_broker();
    BrokerMachine& stale = other_than(broker);
    const DiskBackup backup = back_up(broker.disk);
    if (random.chance(1, 2)) write(topic_);
    stop(stale, true);
    write(topic_);
    stop_all(broker, false);
    restore(broker.disk, backup);
    broker.start();
    stale.start();
    world.after(std::chrono::seconds(5), [this] { start_all(); });
    write(topic_);
    world.run_for(std::chrono::seconds(5));
  }

  BrokerMachine& other_than(const BrokerMachine& broker) {
    for (;;) {
      if (BrokerMachine& other = any_broker(); &other != &broker) return other;
    }
  }

  wire::ProduceRequest produce_request(const base::Bytes& batch, std::int16_t acks) const {
    wire::ProduceRequest request{.acks = acks, .timeout_ms = 1000};
    request.topic_data.push_back(
        {.name = topic_, .partition_data = {{.records = wire::Records::of(batch)}}});
    return request;
  }

  // With min.insync.replicas=1 the ELR is empty. The tests of real processes cover that case.
  void remove_directory() {
    BrokerMachine& broker = any_broker();
    if (random.chance(1, 2)) write_more();
    stop_all(broker, random.chance(1, 2));
    const std::string file = files_with(broker.disk, "/" + topic_ + "-0/").front();
    remove_manually(broker.disk, file.substr(0, file.rfind('/')));
    expect_no_leadership(broker, "its directory was removed");
  }

  void remove_newest_segment() {
    BrokerMachine& broker = any_broker();
    stop_all(broker, true);
    remove_segment(broker, segments_on(broker).back());
    expect_no_leadership(broker, "its newest segment was removed");
  }

  void remove_older_segment() {
    BrokerMachine& broker = any_broker();
    write_more();
    stop_all(broker, true);
    const std::vector<std::string> segments = segments_on(broker);
    if (segments.size() < 2) return;
    remove_segment(broker, segments[random.below(segments.size() - 1)]);
    expect_no_leadership(broker, "an older segment was removed");
  }

  void damage_journal() {
    BrokerMachine& broker = any_broker();
    write(topic_);
    stop_all(broker, false);
    for (const std::string& journal : files_with(broker.disk, "", "/.moldau-journal")) {
      const std::size_t size = broker.disk.read_file(journal)->size();
      for (const std::size_t half : {std::size_t{0}, size / 2}) {
        broker.disk.flip_bit(journal, half + 40, 0);
      }
    }
    broker.start();
    world.run_for(std::chrono::seconds(2));
  }

  void interrupt_starts() {
    BrokerMachine& broker = any_broker();
    write(topic_);
    broker.crash(random.chance(1, 2));
    bool recovered = false;
    for (int starts = 0; starts < 6 && !world.failed(); ++starts) {
      broker.start();
      const std::uint64_t steps = random.below(24);
      world.run_until([&] { return broker.progress().second >= steps; }, std::chrono::seconds(10));
      recovered = recovered || broker.broker()->progress().partitions_open > 0;
      random.chance(1, 4) ? broker.crash(random.chance(1, 2)) : broker.interrupt();
      expect(world.run_until([&] { return !broker.up(); }, std::chrono::seconds(60)),
             "a broker that is starting does not stop");
      const std::string segment = segments_on(broker).front();
      const std::string directory = segment.substr(0, segment.find("/" + topic_ + "-0/"));
      expect(recovered || !broker.disk.exists(directory + "/.kafka_cleanshutdown"),
             "a log directory is marked clean although its log was not recovered");
    }
  }

  // Two producers have one ID, as when the broker that knew it was down during a restore.
  void repeat_a_producer_id() {
    const BatchIdentity identity{1'000'000 + world.now().time_since_epoch().count(), 0, 0};
    for (const bool is_first : {true, false}) {
      const std::vector values{cluster.facts.new_value()};
      PartitionHistory& history = cluster.facts.history(topic_, 0);
      history.sent(values.front());
      const base::Bytes bytes = make_value_batch(values, SimClock(world).wall_ms(), 10, identity);
      const auto is_final = [&history, values, is_first](const wire::ProduceResponse& answer) {
        const auto& result = answer.responses.at(0).partition_responses.at(0);
        if (result.error_code != wire::ErrorCode::kNone) {
          return !is_first && result.error_code == wire::ErrorCode::kOutOfOrderSequenceNumber;
        }
        history.acknowledged(values.front(), result.base_offset);
        return true;
      };
      expect(admin.insist<wire::ProduceResponse>(produce_request(bytes, -1), 9, is_final),
             "a batch gets no answer");
    }
  }

  const std::string topic_ = "kept";
  FreshReaders readers_{cluster};
};

}  // namespace

void run_restores(World& world) { std::make_unique<RestoresRun>(world)->run(); }

}  // namespace sim
