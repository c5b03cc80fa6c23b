// Keeps in the metadata that a restore is a drill or has been refused, so that neither ends with a
// restart. It runs on the home executor.
#pragma once

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/backup/restorer.h"

namespace broker::tier {

// Takes the restore's next step, as Restorer::step() does. Both references outlive the task.
io::Task<Try<void>> restore_if_allowed(BucketCalls& calls, Restorer& restorer, meta::Bucket bucket);

}  // namespace broker::tier
