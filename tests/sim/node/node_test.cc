// The node workloads under a few fixed seeds, each run twice.
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/sim/node/workloads.h"

namespace sim {
namespace {

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

// Goal: whatever fails, nothing that was acknowledged or seen is otherwise later, and one seed is
// one history. Method: the workload, twice for each seed. SIM_SEED, SIM_SEEDS and SIM_VERBOSE
// choose others.
TEST(Node, KeepsItsPromisesUnderFaults) {
  const std::uint64_t first = from_environment("SIM_SEED", 1);
  const std::uint64_t count = from_environment("SIM_SEEDS", 8);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    World once(seed);
    once.set_verbose(from_environment("SIM_VERBOSE", 0) != 0);
    run_node(once);
    ASSERT_FALSE(once.failed()) << "seed " << seed << ": " << once.why();
    World twice(seed);
    run_node(twice);
    ASSERT_EQ(once.digest(), twice.digest()) << "two runs of seed " << seed << " differ";
  }
}

// Goal: ListOffsets names a failed disk as the cause after the partition has lost its leader too.
// Method: a seed in which the request arrives between that change and the end of the process.
TEST(Node, AnswersWithAStorageErrorForAFailedDirectory) {
  World world(374601098);
  run_node(world);
  EXPECT_FALSE(world.failed()) << world.why();
}

void expect_to_pass(void (*workload)(World&), std::uint64_t seeds) {
  const std::uint64_t first = from_environment("SIM_SEED", 1);
  for (std::uint64_t seed = first; seed < first + from_environment("SIM_SEEDS", seeds); ++seed) {
    World world(seed);
    world.set_verbose(from_environment("SIM_VERBOSE", 0) != 0);
    workload(world);
    ASSERT_FALSE(world.failed()) << "seed " << seed << ": " << world.why();
  }
}

// Goal: the same where syncfs cannot be relied on, or overwriting needs space.
TEST(Node, KeepsItsPromisesOnOtherFileSystems) {
  expect_to_pass(run_node_on_other_file_systems, 6);
}

// Goal: producers that together exceed the memory for requests are slowed down, and all are served.
TEST(Node, ServesACrowdInTurn) { expect_to_pass(run_node_crowd, 4); }

// Goal: a full disk is reported, can be started on, and can be freed each time that it is full.
TEST(Node, FreesAFullDisk) { expect_to_pass(run_node_full_disk, 8); }

// Goal: the same after the reserve was removed in an earlier round. Method: two seeds that do so.
TEST(Node, FreesAFullDiskWhoseReserveWasOnceRemoved) {
  for (const std::uint64_t seed : {270u, 681u}) {
    World world(seed);
    run_node_full_disk(world);
    EXPECT_FALSE(world.failed()) << "seed " << seed << ": " << world.why();
  }
}

// Goal: an old copy in another log directory never replaces a partition whose directory is offline.
TEST(Node, ServesNoOldCopy) { expect_to_pass(run_node_left_copy, 8); }

// Goal: the same, for every operation of the disk in its turn. Method: a fixed script and each kind
// of fault at each operation; SIM_STRIDE=1 for all of them, else a part that the seed chooses.
TEST(Node, SurvivesAFaultAtEachOperation) {
  World world(from_environment("SIM_SEED", 1));
  run_node_each_operation(world, from_environment("SIM_STRIDE", 4));
  ASSERT_FALSE(world.failed()) << world.why();
}

// Goal: a partition moves to another log directory and loses nothing, whatever fails at whichever
// operation of the disk. Method: as above, with partitions that move all the time.
TEST(Node, MovesBetweenDirectoriesThroughAFaultAtEachOperation) {
  World world(from_environment("SIM_SEED", 1));
  world.set_verbose(from_environment("SIM_VERBOSE", 0) != 0);
  run_node_moves(world, from_environment("SIM_STRIDE", 12));
  ASSERT_FALSE(world.failed()) << world.why();
}

}  // namespace
}  // namespace sim
