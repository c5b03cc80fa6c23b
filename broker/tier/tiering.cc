#include "broker/tier/tiering.h"

#include "broker/hosting/hosting.h"
#include "broker/tier/backup/backups.h"
#include "broker/tier/copy/copier.h"
#include "common/io/object_store.h"

namespace broker {

Tiering::Tiering(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node), backups_(std::make_unique<tier::Backups>(node, store, random.split("backups"))) {
  make_copier(store, random.split("copier"));
}

Tiering::~Tiering() = default;

void Tiering::on_change(const meta::Image& image, const meta::Delta& delta) {
  if (node_.stopping) return;
  backups_->on_change(delta);
  if (copier_) copier_->on_change(image, delta);
}

void Tiering::stop() {
  copier_.reset();
  backups_->stop();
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

}  // namespace broker
