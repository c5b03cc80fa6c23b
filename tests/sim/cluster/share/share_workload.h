// The workload of a share group on a whole cluster.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// Members and consumers without a session read one topic through every fault of mischief.h.
// Delivery counts rise, a record has one holder, finished records stay finished, and in the end
// every record is accepted or a dead letter. The group is then rewound, read again and deleted.
// Half of the seeds add a partition with transactions and DeleteRecords, read as read_committed.
void run_share(World& world);
// The same runs with more partitions and 32 reactors in each broker. Followers then have several
// fetchers for each leader, and the group's requests are split among reactors.
void run_many_reactors(World& world);

}  // namespace sim
