// Checks to which points a prefix can be restored. It chooses backups and manifests with the code
// of a restore, needs no cluster, and only reads unless the options ask for a rebuild.
#pragma once

#include "broker/tier/audit/partition_view.h"
#include "broker/tier/audit/report.h"
#include "common/io/task.h"

namespace broker::tier::audit {

// The task runs on the home executor, and must run to its end.
io::Task<Report> audit_prefix(Services services, Options options);

}  // namespace broker::tier::audit
