#include "broker/tier/tiering.h"

#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/log/directories/log_directories.h"
#include "broker/membership/loss_reports.h"
#include "broker/replication/bucket/downloader.h"
#include "broker/replication/bucket/limits.h"
#include "broker/replication/bucket/object_sweep.h"
#include "broker/replication/bucket/uploader.h"
#include "broker/tier/backup/backups.h"
#include "broker/tier/cleanup/cleanup.h"
#include "broker/tier/copy/copier.h"
#include "broker/tier/core/manifest.h"
#include "broker/tier/read/remote_reader.h"
#include "broker/tier/undo/topic_restorer.h"
#include "common/config/memory_defaults.h"
#include "common/io/object_store.h"

namespace broker {

Tiering::Tiering(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node), backups_(std::make_unique<tier::Backups>(node, store, random.split("backups"))) {
  make_copier(backups_->store(), random.split("copier"));
  make_reader(backups_->store());
  make_cleanup(backups_->store());
  make_transport(backups_->store(), random.split("transport"));
  topic_restorer_ = std::make_unique<tier::TopicRestorer>(node, backups_->store(), ownership(),
                                                          random.split("topic restorer"));
}

Tiering::~Tiering() = default;

void Tiering::on_change(const meta::Image& image, const meta::Delta& delta) {
  if (node_.stopping) return;
  backups_->on_change(delta);
  if (copier_) copier_->on_change(image, delta);
  if (topic_restorer_) topic_restorer_->on_change();
  configure_reader(image, delta);
}

void Tiering::stop() {
  scope_.cancel();
  uploader_->stop();
  topic_restorer_.reset();
  copier_.reset();
  backups_->stop();
  reader_->stop();
  cleanup_->stop();
}

void Tiering::make_copier(io::ObjectStore& store, base::Random random) {
  copier_ = std::make_unique<tier::Copier>(
      tier::Copier::Parts{node_, store, ownership(), manifests_, copy_stats_}, random);
  const auto want = [this](const tier::PartitionId& id) {
    node_.reactors[0]->executor.post([this, id] {
      if (copier_) copier_->want(id);
    });
  };
  manifests_.on_wanted(want);
  node_.hosting->on_manifest_wanted([want](const std::shared_ptr<Partition>& partition) {
    want({partition->topic_id(), partition->index()});
  });
  backups_->ownership().on_granted([this] {
    if (copier_) copier_->wake();
  });
}

const tier::Ownership& Tiering::ownership() const { return backups_->ownership(); }

void Tiering::make_cleanup(io::ObjectStore& store) {
  cleanup_ = std::make_unique<tier::Cleanup>();
  cleanup_->start(
      {store, node_.reactors[0]->executor, node_.clock, node_.diag, *node_.config.tier,
       node_.broker_id, [this] { return node_.image(); },
       [this] { return ownership().may_write(); },
       [this](const meta::Loss& loss) { return node_.loss_reports->is_acknowledged(loss); }});
}

void Tiering::make_transport(io::ObjectStore& store, base::Random random) {
  const config::TierConfig& config = *node_.config.tier;
  io::Executor& home = node_.reactors[0]->executor;
  const base::Duration timeout = std::chrono::milliseconds(config.replication_timeout_ms);
  const auto read = [this](const transport::PartitionKey& key, ReadRequest request) {
    const auto partition = node_.partitions->snapshot()->find(key.first, key.second);
    request.follower = {.id = node_.broker_id, .now = node_.clock.now()};
    return partition ? partition->read(request) : ReadAnswer();
  };
  uploader_ = std::make_unique<transport::Uploader>(
      store, home, node_.clock, node_.diag, random,
      transport::Uploader::Options{
          .prefix = config.prefix,
          .interval = std::chrono::milliseconds(config.replication_interval_ms),
          .timeout = timeout,
          .bytes_per_second_min = config.replication_bytes_per_second_min,
          .read = read});
  downloads_ = std::make_shared<transport::Downloads>(
      store, config.prefix, timeout,
      config::scaled_to_memory(node_.config.given, transport::kDownloadBytesMax));
  scope_.spawn(transport::sweep_objects({store, home, node_.clock, node_.diag, config.prefix,
                                         [this] { return ownership().may_write(); },
                                         [this] { return uploader_->upload_count(); }}));
}

void Tiering::make_reader(io::ObjectStore& store) {
  const auto find_manifest =
      [this](const Partition& partition) -> tier::Remote<std::shared_ptr<const tier::Manifest>> {
    auto found = manifests_.find(partition.topic_id(), partition.index());
    if (found.is_unreadable) return std::unexpected(tier::Missing{std::move(found.error)});
    return std::move(found.manifest);
  };
  const auto on_failure = [this](const Partition& partition, const std::string& why) {
    manifests_.note_failed_read({partition.topic_id(), partition.index()}, why,
                                node_.clock.wall_ms());
  };
  tier::RemoteReader::CacheLocation location{.name = node_.cluster_id + "." +
                                                     std::to_string(node_.broker_id.value())};
  if (node_.config.tier->cache_dir == node_.config.log_dirs.front() + "/remote-log-index-cache") {
    for (const auto& directory : node_.directories->all()) {
      if (!directory->failed()) location.log_directories.push_back(directory->path());
    }
  }
  reader_ = std::make_unique<tier::RemoteReader>(
      tier::RemoteReader::Services{store, node_.disk, node_.diag, node_.reactors[0]->executor,
                                   find_manifest, on_failure},
      *node_.config.tier, location, config::TierLimits::resolve({.given = &node_.config.given}));
  node_.remote_reader = reader_.get();
}

void Tiering::configure_reader(const meta::Image& image, const meta::Delta& delta) {
  if (reader_->is_started() && delta.broker_configs.empty()) return;
  reader_->configure(config::TierLimits::resolve({.broker = &image.broker_configs(node_.broker_id),
                                                  .cluster = &image.cluster_configs(),
                                                  .given = &node_.config.given}));
  if (!reader_->is_started()) reader_->start();
}

std::optional<base::Offset> Tiering::remote_end(const Partition& partition) {
  const auto found = manifests_.find(partition.topic_id(), partition.index());
  return found.manifest ? std::optional(found.manifest->end) : std::nullopt;
}

}  // namespace broker
