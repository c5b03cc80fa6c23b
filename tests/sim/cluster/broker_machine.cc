#include "tests/sim/cluster/broker_machine.h"

#include <utility>

#include "broker/tier/backup/backups.h"
#include "broker/tier/tiering.h"
#include "common/control/quorum_client.h"
#include "tests/sim/cluster/clients/leader_client.h"
#include "tests/sim/cluster/controller_machine.h"
#include "tests/sim/sim_object_store.h"

namespace sim {
namespace {

constexpr const char* kMoreLogs = "/data/more";

constexpr std::pair<const char*, const char*> kBucketConfigs[] = {
    {"moldau.s3.prefix", kBucketPrefix},
    {"moldau.s3.chunk.bytes", "4096"},
    {"moldau.s3.read.ahead.bytes", "16384"},
    {"moldau.s3.cache.bytes", "65536"},
    {"moldau.s3.delete.delay.ms", "3000"},
    {"moldau.s3.delete.grace.ms", "1000"},
    {"moldau.s3.orphan.grace.ms", "1000"},
    {"moldau.s3.orphan.interval.ms", "2000"},
    {"moldau.s3.cleanup.interval.ms", "1500"},
    {"moldau.s3.backup.interval.ms", "5000"},
    {"remote.log.manager.task.interval.ms", "200"},
    {"remote.log.manager.task.retry.backoff.ms", "50"},
    {"remote.log.manager.task.retry.backoff.max.ms", "1000"}};

config::BrokerConfig broker_config(std::int32_t id, const std::vector<std::int32_t>& controllers,
                                   const std::string& rack, const std::string& site,
                                   std::int32_t coordinator_partitions,
                                   const config::GivenValues& given) {
  auto config = config::BrokerConfig::from(given).value();
  config.node_id = id;
  config.data_dir = kBrokerDataDirectory;
  if (!rack.empty()) config.broker_rack = rack;
  config.log_dirs = {kBrokerLogDirectory, kMoreLogs};
  config.offsets_topic_num_partitions = coordinator_partitions;
  config.transaction_log_num_partitions = coordinator_partitions;
  config.log_retention_check_interval_ms = 700;
  if (!given.contains("replica.lag.time.max.ms")) config.replica_lag_time_max_ms = 4000;
  config.scrub_interval_ms = 3000;
  config.journal_bytes = 16 << 10;
  if (id == 3) config.journal_writes_per_second_max = 1000;
  config.replica_fetch_response_max_bytes = 100'000;  // a frame must fit into SimNet's window
  for (const std::int32_t each : controllers) {
    config.controller_quorum_voters.push_back({each, {controller_host(each, site), 1}});
  }
  return config;
}

}  // namespace

BrokerMachine::BrokerMachine(World& world, SimNetwork& network, SimRpc& rpc, std::int32_t id,
                             std::vector<std::int32_t> controllers, std::string rack,
                             std::string site)
    : BrokerProcess(world, network, rpc, "disk of " + broker_host(id, site)),
      id_(id),
      controllers_(std::move(controllers)),
      site_(std::move(site)),
      host_(broker_host(id, site_)),
      rack_(std::move(rack)),
      diag_(world, host_) {}

BrokerMachine::~BrokerMachine() {
  if (executor_) crash(false);
}

void BrokerMachine::use_bucket(SimBucket& bucket) {
  bucket_ = &bucket;
  given["moldau.s3.bucket"].value = bucket.name();
  for (const auto& [key, value] : kBucketConfigs) given[key].value = value;
}

void BrokerMachine::start() {
  const std::string name = host_ + " life " + std::to_string(++life_);
  begin_life(name, host_);
  control::QuorumClient::Members members;
  for (const std::int32_t each : controllers_) {
    members[each] = rpc_.connect(host_, controller_host(each, site_), *executor_);
  }
  controller_client_ = std::make_unique<control::QuorumClient>(
      *executor_, world_.random(name + " quorum"), std::move(members));
  if (bucket_ != nullptr) store_ = std::make_unique<SimObjectStore>(*bucket_, host_);
  broker_ = std::make_unique<broker::Broker>(
      broker::Seams{.disk = disk,
                    .clock = clock_,
                    .diag = diag_,
                    .controller = *controller_client_,
                    .random = world_.random(name),
                    .reactors = reactors(),
                    .level_max = level_max,
                    .object_store = store_.get()},
      broker_config(id_, controllers_, rack_, site_, coordinator_partitions, given));
  broker_->start(
      "", {{"PLAINTEXT", host_, kNodePort}},
      [this](io::IoResult<void> started) {
        if (!started) return on_failed_start(host_, started.error().what);
        world_.trace("serving", host_);
        if (broker::Tiering* tiering = broker_->node().tiering)
          tiering->backups().set_place(host_ + " " + place);
        begin_serving(host_);
      },
      [this](const std::string& why) {
        world_.fail(Verdict::kIncorrect, "the controller refuses " + host_ + ": " + why);
      });
}

bool BrokerMachine::broken() const { return executor_ && (start_failed_ || out_of_service()); }

void BrokerMachine::forget() {
  destroy_broker();
  store_ = nullptr;
  executor_ = nullptr;
  stopping_ = false;
}

void BrokerMachine::crash(bool power) {
  if (!executor_) return;
  world_.trace(power ? "power lost" : "killed", host_);
  forget();
  crash_disk(power);
}

void BrokerMachine::stall_disks(base::Duration span) {
  if (!executor_) return;
  world_.trace("disks take ms", static_cast<std::uint64_t>(span / std::chrono::milliseconds(1)));
  executor_->stall_blocking(span);
}

void BrokerMachine::stop() {
  if (serving_) interrupt();
}

void BrokerMachine::interrupt() {
  if (!executor_ || std::exchange(stopping_, true)) return;
  world_.trace("stop", host_);
  net_->stop_listening();
  broker_->stop([this] {
    exit_soon([this] {
      world_.trace("stopped", host_);
      forget();
      disk.kill_process();
    });
  });
}

void BrokerMachine::lose_directory(bool first) {
  world_.trace("a log directory dies", host_);
  disk.faults.dead = {first ? kBrokerLogDirectory : kMoreLogs};
}

void BrokerMachine::freeze() {
  if (!executor_ || executor_->frozen()) return;
  world_.trace("frozen", host_);
  executor_->freeze();
}

void BrokerMachine::thaw() {
  if (!frozen()) return;
  world_.trace("thawed", host_);
  executor_->thaw();
}

void BrokerMachine::wipe() {
  crash(true);
  world_.trace("wiped", host_);
  const auto good = [&](const io::IoResult<void>& done) {
    if (!done) world_.fail(Verdict::kIncorrect, "cannot wipe: " + done.error().what);
  };
  disk.faults = {};
  good(disk.remove_all(kBrokerDataDirectory));
  good(disk.make_directories(kBrokerLogDirectory));
  good(disk.sync_filesystem("/"));
}

}  // namespace sim
