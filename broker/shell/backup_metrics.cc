#include "broker/shell/backup_metrics.h"

#include <algorithm>

namespace broker::shell {

void add_backup_metrics(host::Metrics& metrics, tier::Backups& backups, const io::Clock& clock) {
  metrics.gauge("moldau_s3_owner",
                "1 while this broker has confirmed that its cluster owns the bucket's prefix. "
                "Otherwise it uploads and deletes nothing.",
                {}, [&backups] { return backups.ownership().may_write() ? 1.0 : 0.0; });
  metrics.gauges("moldau_backup_age_seconds",
                 "Time since the backup in the bucket was last known to be complete and current. "
                 "Only the broker that makes the backup has it.",
                 [&backups, &clock](const host::Metrics::Emit& emit) {
                   const auto at_ms = backups.status().current_at_ms;
                   if (!at_ms) return;
                   emit({}, std::max(static_cast<double>(clock.wall_ms() - *at_ms) / 1000, 0.0));
                 });
  metrics.counter("moldau_backup_errors_total",
                  "Backups that failed, or for which a group or a topic could not be read.", {},
                  [&backups] { return static_cast<double>(backups.status().error_count); });
  metrics.gauge("moldau_backup_bytes", "Size of the last backup that this broker has written.", {},
                [&backups] { return static_cast<double>(backups.status().size); });
}

}  // namespace broker::shell
