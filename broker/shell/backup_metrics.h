// The metrics of the prefix's ownership and of the backup.
#pragma once

#include "broker/tier/backup/backups.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `backups` and `clock` outlive the registry.
void add_backup_metrics(host::Metrics& metrics, tier::Backups& backups, const io::Clock& clock);

}  // namespace broker::shell
