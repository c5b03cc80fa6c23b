#include "broker/tier/tiering.h"

#include "broker/tier/backup/backups.h"
#include "common/io/object_store.h"

namespace broker {

Tiering::Tiering(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node),
      backups_(std::make_unique<tier::Backups>(node, store, random.split("backups"))) {}

Tiering::~Tiering() = default;

void Tiering::on_change([[maybe_unused]] const meta::Image& image, const meta::Delta& delta) {
  if (node_.stopping) return;
  backups_->on_change(delta);
}

void Tiering::stop() { backups_->stop(); }

const tier::Ownership& Tiering::ownership() const { return backups_->ownership(); }

}  // namespace broker
