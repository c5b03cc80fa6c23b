// The metrics of the prefix's ownership, of the backup and of the cleanup.
#pragma once

#include "broker/tier/backup/backups.h"
#include "broker/tier/cleanup/cleanup.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `backups` and `clock` outlive the registry.
void add_backup_metrics(host::Metrics& metrics, tier::Backups& backups, const io::Clock& clock);
void add_cleanup_metrics(host::Metrics& metrics, const tier::CleanupStats& stats);
// These exist also without a bucket.
void add_loss_metrics(host::Metrics& metrics, const Node& node);

}  // namespace broker::shell
