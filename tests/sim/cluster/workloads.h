// The workloads of a whole cluster: controllers, brokers and Kafka clients in one thread.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// Three controllers, three to five brokers, replicated topics; producers with acks=all and
// consumers, while all goes wrong that mischief.h knows. What was acknowledged or read stays;
// replicas end up equal; once all has healed everybody goes on.
void run_cluster(World& world);

// Three controllers, three brokers that end and come back, one or all at a time; at first their
// disks may be full. A transactional id
// keeps its producer id with rising epochs, a group keeps its offsets, whoever coordinates; once
// all runs again both are served.
void run_coordinators(World& world);

// The same restarts hit coordinators that are filled to their limit in bytes. Their topics were
// created during an outage.
void run_full_coordinators(World& world);

// Nothing fails, but copying is throttled to almost nothing: replicas in sync stay in sync and
// producers go on; a replica that moves takes as long as the throttle says, and arrives.
void run_throttled(World& world);
// The same holds with moldau.reassignment.throttled.rate, for which no topic lists replicas.
void run_throttled_reassignment(World& world);

// The only replica of a partition moves from broker to broker, slowly, while producers write with
// acks=all: they go on meanwhile, and what was acknowledged is there where it has moved to.
void run_lone_moves(World& world);

// Leaders are killed one after the other. Clients that ask another broker at once are not sent back
// to the dead one: they hear of the next leader.
void run_lost_leader(World& world);

// Leaders fall silent one after the other: nobody closes their connections. Clients that wait are
// recalled and hear of the next leader; what was under way with other brokers is done once or not
// at all.
void run_silent_leader(World& world);

// A follower's network is so slow that one batch takes longer than the timeout of a fetch. The
// follower still copies the batch and is in sync again.
void run_slow_follower(World& world);

// A producer's second batch does not overtake its refused first one.
void run_refused_batch(World& world);

// A coordinator that has not heard of its successor returns no outdated offset as stable.
void run_replaced_coordinator(World& world);

// One of three brokers at a time loses power, and finds a bit flipped in what it had written last:
// what was acknowledged stays, nobody reads anything else, and the replica is in sync again.
void run_rot(World& world);

// A header or a transaction marker is damaged on every replica, and one broker loses its disk. It
// catches up, with the same aborted transactions and none left open.
void run_damaged_headers(World& world);

// An operator restores old copies of controllers or of a broker, removes a directory or a segment,
// or stops a broker while it starts. No replica that lost records leads, and none are lost.
void run_restores(World& world);

// Records are deleted while followers are frozen or lose power, or before a takeover; replicas are
// moved or deleted while their broker is down. Nothing of it comes back.
void run_deletions(World& world);

// Replicas of compacted topics are away for longer than every retention and expiry, or are copied
// slowly. All replicas end up with the same committed state.
void run_absences(World& world);

// Several replicas lose old segments, the last in-sync replica among them. Consumers skip only what
// no replica and no bucket has, and never get an aborted record.
void run_lost_segments(World& world);

// One of three controllers at a time has a disk that fails, is full or hangs, or slow links, while
// a broker dies: the other two go on, brokers find them, and the sick one comes back.
void run_sick_controllers(World& world);

// min.insync.replicas changes while three brokers come and go: what was acknowledged under any
// value stays.
void run_changing_minimum(World& world);

// Lookups and deletions see what was just acknowledged; a timeout outlasts a jump of the clocks.
void run_lookups(World& world);

// No topic looks older than it is, whichever controller is active and however its wall clock jumps.
void run_topic_ages(World& world);

// Idle partitions get a record or a deletion, or lose a replica. Their followers learn it at once.
void run_quiet(World& world);

// This is run_cluster() with racks and a faulty bucket. The topic keeps changing its transport.
void run_bucket_replication(World& world);

// ACLs and a password change while controllers and brokers die.
void run_access(World& world);

// The Kafka client of common/client authenticates with SCRAM, creates topics, produces idempotently
// and consumes in a group, while brokers are killed and the network is partitioned. Nothing that
// was acknowledged is lost, duplicated or reordered.
void run_client(World& world);

// Three controllers and up to five brokers in three racks that join, drain and fail while balancing
// is started and paused: nothing moves in a cluster that is not well, few replicas at a time, none
// is given up; in the end all racks are used and brokers are even.
void run_balance(World& world);

// A hundred brokers with 1,000 partitions lose a rack, one disk and the active controller at once.
// The other racks take over in time, no acknowledged record is lost, and the leaders return.
void run_hundred_brokers(World& world);

// run_cluster, with the work of worker threads between any two calls that take a lock.
void run_interleaved(World& world);

// The only controller of three brokers freezes for longer than their sessions: nobody is fenced.
void run_frozen_controller(World& world);

// A cluster of the first level is rolled forward, back and forward under groups and transactions.
// Then its level is finalized and they move, while brokers and controllers die. Nothing is lost.
void run_upgrade(World& world);

}  // namespace sim
