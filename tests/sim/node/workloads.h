// The workloads of one whole node: controller, broker and Kafka clients.
#pragma once

#include <cstdint>

#include "tests/sim/world.h"

namespace sim {

// Producers, consumers and an administrator, under crashes (at disk operations too), kills, clean
// restarts, failing writes and syncs, a full disk, lost connections. What was acknowledged or seen
// stays; after all has healed everybody goes on.
void run_node(World& world);

// The same on a file system that the seed chooses: one whose syncfs does nothing, one where a
// partition's folder links to another, or one that needs space to overwrite and has a reserve.
void run_node_on_other_file_systems(World& world);

// The disk is filled to the last byte several times. The node says so, starts on it, and frees it
// by retention, DeleteRecords or deleting a topic. Nothing acknowledged is lost.
void run_node_full_disk(World& world);

// Producers send far more at once than moldau.inflight.max.bytes, and some stall or disconnect.
// The others are all answered, and none of them is disconnected.
void run_node_crowd(World& world);

// A partition's log directory is unreadable for one start, while another one has an old copy of it.
// That copy is never served.
void run_node_left_copy(World& world);

// A fixed short script, over and over: at every `stride`th disk operation of it, beginning with
// one that the seed chooses, power is lost, the process killed, the operation failed, the disk
// full for a while or the network cut. Promises are kept and everybody gets done.
void run_node_each_operation(World& world, std::uint64_t stride = 1);

// A node with two log directories: partitions move between them, over and over, while they are
// written and read. At every `stride`th disk operation of that, beginning with one that the seed
// chooses, power is lost, the process killed or the operation failed. Nothing acknowledged is lost
// or doubled, everything is in one place after the next start, and everybody gets done.
void run_node_moves(World& world, std::uint64_t stride = 1);

// Transactional producers of both versions of the protocol that read, process and write, under
// crashes, timeouts, lost connections and EndTxn that arrive late: transactions are seen whole or
// not at all, and their offsets with them.
void run_transactions(World& world);

}  // namespace sim
