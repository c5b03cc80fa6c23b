// Looks for the groups that a skip concerns, between two scripted clusters.
#include "broker/link/fetch/missing_readers.h"

#include <gmock/gmock.h>

#include "broker/link/sync/test_link_clusters.h"

namespace broker {
namespace {

class ReadersOfASkip : public TestLinkClusters {
 protected:
  MissingReaders find() {
    here.link.groups = {"f-*"};
    return run(find_missing_readers(source(), local(), here.link, {{{"t", 0}, 60}}));
  }
};

// Goal: the source's offset counts only for a group that is followed and does not run here.
TEST_F(ReadersOfASkip, AreThoseThatHaveNotReachedTheNewStart) {
  ours.groups = {
      {"f-moved", {{{"t", 10}}, "Stable"}},
      {"f-past", {{{"t", 10}}}},
      {"f-waits", {.offsets = {{"t", 0}}, .state = "Stable", .metadata = "moldau-provisional"}},
      {"local", {{{"t", 5}}}},
      {"other", {{{"u", 5}}}}};
  there.groups = {
      {"f-moved", {{{"t", 90}}}}, {"f-past", {.offsets = {{"t", 60}}, .unstable = {"t"}}},
      {"f-waits", {{{"t", 90}}}}, {"f-slow", {{{"t", 59}}}},
      {"local", {{{"t", 90}}}},   {"stays", {{{"t", 1}}}}};
  MissingReaders found = find();
  EXPECT_TRUE(found.errors.result());
  using testing::Pair;
  EXPECT_THAT(found.offsets.at({"t", 0}),
              testing::ElementsAre(Pair("f-moved", 10), Pair("f-slow", 59), Pair("local", 5)));
}

// Goal: groups that cannot be listed or read do not count as absent.
TEST_F(ReadersOfASkip, AreUnknownIfACoordinatorDoesNotAnswer) {
  for (ScriptedCluster* side : {&ours, &there}) {
    side->list_groups_error = Code::kCoordinatorLoadInProgress;
    EXPECT_FALSE(find().errors.result());
    side->list_groups_error = Code::kNone;
    side->groups = {{"f-a", {.error = Code::kCoordinatorLoadInProgress}}};
    EXPECT_FALSE(find().errors.result());
    side->groups.clear();
    EXPECT_TRUE(find().errors.result());
  }
}

}  // namespace
}  // namespace broker
