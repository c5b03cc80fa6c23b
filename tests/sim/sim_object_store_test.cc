#include "tests/sim/sim_object_store.h"

#include <gtest/gtest.h>

#include "tests/sim/sim_executor.h"

namespace sim {
namespace {

// Goal: each fault has the effect and the answer that its name promises. Method: one put each.
TEST(SimObjectStore, FaultsSeparateEffectsFromAnswers) {
  using Fault = SimBucket::Fault;
  struct Case {
    Fault fault;
    bool succeeds;
    int writes_at_answer;
    int writes_at_end;
  };
  for (const Case& each :
       {Case{Fault::kNone, true, 1, 1}, Case{Fault::kRefused, false, 0, 0},
        Case{Fault::kAnswerLost, false, 1, 1}, Case{Fault::kHalfDone, false, 0, 0},
        Case{Fault::kLate, false, 0, 1}, Case{Fault::kRepeated, true, 1, 2}}) {
    World world(1);
    SimBucket bucket(world);
    SimExecutor executor(world, "process");
    SimObjectStore store(bucket, "client");
    int writes = 0;
    std::optional<std::pair<bool, int>> answer;
    bucket.choose_fault = [&](const SimBucket::Request& /*request*/) { return each.fault; };
    bucket.on_change = [&](const std::string&, const std::string&, const SimBucket::Object*) {
      ++writes;
    };
    store.put({"k", {"v"}}, executor,
              [&](const io::ObjectResult<void>& put) { answer = {put.has_value(), writes}; });
    world.run_for(std::chrono::minutes(1));
    EXPECT_EQ(answer, std::pair(each.succeeds, each.writes_at_answer));
    EXPECT_EQ(writes, each.writes_at_end);
    EXPECT_EQ(bucket.unfinished_uploads.size(), each.fault == Fault::kHalfDone ? 1U : 0U);
  }
}

// Goal: what a dead process has sent takes effect, and listings page as S3's do. Method: put from a
// store that is destroyed at once, and list one entry at a time.
TEST(SimObjectStore, KeepsTheWritesOfADeadProcessAndListsInPages) {
  World world(1);
  SimBucket bucket(world);
  SimExecutor executor(world, "process");
  for (const char* key : {"l/a", "l/b-1/x", "l/b/1", "l/b/2", "l/c", "m"}) {
    SimObjectStore(bucket, "dead").put({key}, executor, [](const io::ObjectResult<void>&) {
      ADD_FAILURE();
    });
  }
  world.run_for(std::chrono::seconds(1));
  SimObjectStore store(bucket, "client");
  std::string found;
  for (std::optional<std::string> next = ""; next; world.run_for(std::chrono::seconds(1))) {
    store.list({"l/", "/", *next, 1}, executor, [&](io::ObjectResult<io::ObjectListing> page) {
      found += (page->folders.empty() ? page->objects.at(0).key : page->folders.at(0)) + " ";
      next = page->next;
    });
  }
  EXPECT_EQ(found, "l/a l/b-1/ l/b/ l/c ");
}

}  // namespace
}  // namespace sim
