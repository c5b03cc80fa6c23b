// The workloads of tiered storage. In all of them, bucket_watch.h checks the bucket after every
// event, what was acknowledged and is within retention reads back byte for byte, and garbage goes.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// The faults of mischief.h meet a bucket that is slow, fails in every way and is sometimes down.
// One topic keeps everything, one has transactions and DeleteRecords, one has a size limit, and
// one is deleted.
void run_tiered(World& world);

// One thing goes wrong at one request to the bucket: the request fails in one of five ways, its
// broker dies, or its broker is replaced as leader and continues without knowing it. A seed tries
// each fault at one request, and 61 seeds in a row try all of them.
void run_tiered_each_operation(World& world);

// An operator elects leaders uncleanly, replaces disks, restores the controllers, turns tiering off
// and on, returns to volume snapshots, and lets disks fill with and without an outage.
void run_tiered_operations(World& world);

// After a failover, the old primary has its extra records only in the bucket. A reverse link must
// discard exactly those, also if brokers die meanwhile.
void run_tiered_failback(World& world);

// Segments with transactions go missing. They are put back, uploaded again, given up, or left out
// of the manifest as release 7cd35a5 did. The source and a mirror then deliver exactly the other
// committed records.
void run_tiered_gaps(World& world);

// A replica that has stopped within a transaction is elected uncleanly, and the producer goes on.
void run_tiered_unclean(World& world);

// The brokers return to snapshots from within a transaction, and the producer goes on.
void run_tiered_snapshots(World& world);

// A topic replicates through a bucket that is down, slow, out of one broker's reach, or damages or
// loses its objects.
void run_bucket_bypass(World& world);

}  // namespace sim
