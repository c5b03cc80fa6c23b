#include "broker/shell/real_broker.h"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <string>
#include <utility>

#include "broker/node/reactor_roles.h"
#include "broker/shell/bucket_access.h"
#include "broker/shell/security/source_credentials.h"
#include "broker/tier/backup/backups.h"
#include "broker/tier/tiering.h"
#include "common/base/text.h"
#include "common/config/memory_defaults.h"
#include "common/config/number.h"
#include "common/config/tier_config.h"
#include "common/host/allocator.h"
#include "common/host/descriptor_limit.h"
#include "common/host/disk/timed_disk.h"
#include "common/host/entropy.h"
#include "common/host/node_exit.h"
#include "common/host/resources.h"
#include "common/host/unused_code.h"
#include "common/meta/peer_listener.h"

namespace broker::shell {
namespace {

constexpr std::chrono::seconds kProgressEvery{2};
// With little memory, a connection that waits for its turn (broker/api/in_flight.h) holds this
// much.
constexpr std::size_t kUnannouncedBytesMax = 32 << 10;

std::size_t threads_for(std::int32_t background_threads) {
  return static_cast<std::size_t>(std::max(4, background_threads));
}

host::ReactorPool::Options pool_options(const config::BrokerConfig& config, base::Diag& diag) {
  host::ReactorPool::Options options;
  options.reactors = config.reactors > 0 ? static_cast<std::size_t>(config.reactors)
                                         : config::default_reactor_count(
                                               config.given, host::usable_resources().cpu_count);
  options.reactor.diag = &diag;
  options.blocking.diag = &diag;
  options.reactor.backlog = config.socket_listen_backlog_size;
  // Each serving reactor gets an equal share, and a new connection goes to the one with the fewest.
  options.reactor.connections_max =
      host::share_descriptors().connections / serving_reactor_count(options.reactors) + 1;
  options.reactor.frame_bytes_max = static_cast<std::size_t>(config.socket_request_max_bytes) + 4;
  // Sessions count their input against moldau.inflight.max.bytes, which closes the connections that
  // hold it. A second limit would close whichever connection needs memory next, such as a
  // follower's.
  options.reactor.receive_buffer_bytes_max = UINT64_MAX;
  if (!config::has_ample_memory(config.given))
    options.reactor.unannounced_bytes_max = kUnannouncedBytesMax;
  options.blocking.threads_max = threads_for(config.background_threads);
  return options;
}

void log_resources(const config::BrokerConfig& config, std::size_t reactor_count,
                   base::Diag& diag) {
  const host::Resources found = host::usable_resources();
  const config::BrokerLayers layers{.given = &config.given};
  diag.info("host", "threads and memory budgets are chosen",
            {{"usable_cpus", std::to_string(found.cpu_count)},
             {"usable_memory_bytes", std::to_string(found.memory_bytes)},
             {"reactors", std::to_string(reactor_count)},
             {"inflight_bytes", *layers.value("moldau.inflight.max.bytes")},
             {"dedupe_buffer_bytes", *layers.value("log.cleaner.dedupe.buffer.size")}});
}

std::shared_ptr<io::Disk> disk_of_logs(const config::BrokerConfig& config) {
  auto disk = std::make_shared<host::PosixDisk>();
  const auto file_systems = host::by_file_system(config.log_dirs);
  if (file_systems.size() < 2 || config.disk_timeout_ms == 0) return disk;
  return host::timed_disk(disk, file_systems, std::chrono::milliseconds(config.disk_timeout_ms));
}

LoadSourceSecurity source_security_loader(const config::BrokerConfig& config,
                                          host::ReactorPool& pool, const io::Clock& clock,
                                          base::Diag& diag) {
  std::vector<io::Net*> reactors(pool.size());
  for (std::size_t i = 0; i < pool.size(); ++i) reactors[i] = &pool[i];
  const auto strict =
      config::BrokerLayers{.given = &config.given}.value("moldau.link.credentials.strict");
  const SourceCredentials::Options options{
      .directory = config.link_credentials_dir,
      .reactors = std::move(reactors),
      .aws_identity_hosts = config.link_aws_identity_hosts,
      .is_strict = base::equals_ignoring_case(*strict, "true"),
      .cloud = {
          .metadata_endpoint = config.tier->provider == "s3" ? config.tier->metadata_endpoint : "",
          .environment = host::process_variable,
          .make_client = host::make_http_client}};
  return [credentials = std::make_shared<SourceCredentials>(options, clock, diag)](
             const meta::Link& link) { return credentials->load(link); };
}

// Two directories that exist at the same time differ in the kernel's boot ID, the device or the
// inode. The path and the host's name make it unlikely that a later one gets the same text.
std::string place_of(const std::string& directory) {
  std::string boot_id;
  std::string host_name;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot_id;
  std::ifstream("/proc/sys/kernel/hostname") >> host_name;
  struct stat status{};
  if (boot_id.empty() || ::stat(directory.c_str(), &status) != 0) return {};
  return std::to_string(std::hash<std::string>()(boot_id + host_name + directory)) + "." +
         std::to_string(status.st_dev) + "." + std::to_string(status.st_ino);
}

}  // namespace

RealBroker::RealBroker(const config::BrokerConfig& config, base::Diag& diag,
                       host::SystemClock& clock)
    : config_(config),
      diag_(diag),
      clock_(clock),
      log_disk_(disk_of_logs(config)),
      pool_(pool_options(config, diag)),
      listening_(pool_, config),
      pages_(pool_, diag) {}

RealBroker::~RealBroker() = default;

std::expected<void, std::string> RealBroker::load_keys() {
  if (auto loaded = keyring_.load(config_, pages_.metrics()); !loaded) return loaded;
  auto store = open_bucket(config_, disk_, clock_, diag_);
  if (!store) return std::unexpected(std::move(store.error()));
  object_store_ = *std::move(store);
  if (object_store_) object_store_->add_metrics(pages_.metrics());
  return {};
}

std::expected<void, std::string> RealBroker::open() {
  if (!host::kernel_reports_failed_syncs()) {
    diag_.warn("host",
               "Linux before 5.8 is not supported: a failed write to a disk may go unnoticed", {});
  }
  if (auto bound = listening_.bind(); !bound) return std::unexpected(bound.error().what);
  log_resources(config_, pool_.size(), diag_);
  if (!config::has_ample_memory(config_.given)) host::return_memory_at_once();
  host::return_memory_when_idle();
  pool_.start();
  const auto http = pages_.start({config_.http_listen.host, config_.http_listen.port},
                                 config_.security->metrics_token_file, keyring_);
  if (!http) {
    pool_.stop();
    return std::unexpected("moldau.http.listen: " + http.error().what);
  }
  http_address_ = *http;
  return {};
}

void RealBroker::start(const std::string& cluster_id, io::RpcClient& controller,
                       base::Random random, Broker::Done ready, Broker::OnRefused refused) {
  std::vector<Seams::Reactor> reactors;
  reactors.reserve(pool_.size());
  const auto is_plaintext = [this](const io::Address& to) {
    return meta::is_plaintext_peer(config_, *broker_->node().image(), to.host, to.port);
  };
  for (std::size_t i = 0; i < pool_.size(); ++i) {
    io::Net* net = &pool_[i];
    if (keyring_.to_brokers != nullptr)
      net = &tls_nets_.emplace_back(pool_[i], *keyring_.to_brokers, is_plaintext);
    reactors.push_back({pool_[i], *net});
  }
  broker_ = std::make_unique<Broker>(
      Seams{.disk = *log_disk_,
            .clock = clock_,
            .diag = diag_,
            .controller = controller,
            .random = random,
            .reactors = std::move(reactors),
            .open_files_max = host::share_descriptors().files,
            .secret = host::system_secret(),
            .token_keys = keyring_.token_keys,
            .set_threads = [this](const config::BrokerLayers& layers) { set_threads(layers); },
            .load_source_security = source_security_loader(config_, pool_, clock_, diag_),
            .object_store = object_store_.get(),
            .schema_registry = &registry_},
      config_);
  progress_timer_.on_fire([this] { log_progress(); });
  pool_[0].timers().set(progress_timer_, pool_[0].now() + kProgressEvery);
  broker_->start(
      cluster_id, listening_.advertised(),
      [this, ready = std::move(ready)](io::IoResult<void> started) mutable {
        progress_timer_.cancel();
        if (stopping_) return;
        if (!started) return ready(std::move(started));
        listening_.open(*broker_, keyring_.offers);
        pages_.show(*broker_, config_.metrics_kafka_names);
        host::unmap_unused_code();
        await_restore(std::move(ready));
      },
      std::move(refused));
}

void RealBroker::set_threads(const config::BrokerLayers& layers) {
  pool_.blocking().allow_threads(
      threads_for(config::number<std::int32_t>(layers.value("background.threads").value_or("0"))));
  if (object_store_) set_bucket_threads(*object_store_, layers);
}

// The listeners are open during a restore, because the brokers need each other for it.
void RealBroker::await_restore(Broker::Done ready) {
  Tiering* tiering = broker_->node().tiering;
  if (tiering == nullptr) return ready({});
  tiering->backups().set_place(place_of(config_.log_dirs.front()));
  tiering->backups().when_restored(
      [this, ready = std::move(ready)](const std::expected<void, std::string>& restored) mutable {
        if (stopping_) return;
        if (!restored) return ready(io::io_failure(host::kRefusedConfigErrno, restored.error()));
        ready({});
      });
}

// Recovery after a crash may take a while, so the log shows that it makes progress.
void RealBroker::log_progress() {
  const auto progress = broker_->progress();
  diag_.info("broker", "starting",
             {{"partitions_open", std::to_string(progress.partitions_open)},
              {"of", std::to_string(progress.partitions_to_open)},
              {"checked_mb", std::to_string(progress.recovered_bytes >> 20)}});
  pool_[0].timers().set(progress_timer_, pool_[0].now() + kProgressEvery);
}

void RealBroker::stop(std::function<void()> done) {
  stopping_ = true;
  progress_timer_.cancel();
  if (broker_ == nullptr) return done();
  if (const LogDirectories* directories = broker_->node().directories) {
    for (const auto& directory : directories->all()) {
      if (!directory->failed()) online_at_stop_.push_back(&*directory);
    }
  }
  broker_->stop([this, done = std::move(done)] {
    pool_[0].stop_listening();
    // Work that was posted earlier runs before `done`.
    pool_[0].post(done);
  });
}

std::expected<void, std::string> RealBroker::close() {
  pages_.stop();
  registry_.stop();
  pool_.stop();
  // The callbacks of unfinished requests are destroyed here, when no reactor uses what they hold.
  if (object_store_) object_store_->stop();
  pool_.stop();  // The store may have posted others meanwhile.
  for (const LogDirectory* directory : online_at_stop_) {
    if (const auto failure = directory->failure()) {
      return std::unexpected("the log directory " + directory->path() +
                             " was not closed cleanly: " + failure->what);
    }
  }
  return {};
}

}  // namespace broker::shell
