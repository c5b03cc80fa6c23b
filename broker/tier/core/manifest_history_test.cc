#include "broker/tier/core/manifest_history.h"

#include <gtest/gtest.h>

namespace broker::tier {
namespace {

ManifestName history_name(std::int32_t epoch, std::uint32_t sequence) {
  return {1, base::LeaderEpoch(epoch), sequence};
}

// Goal: a manifest that was left behind does not bring back what was deleted or cut before the
// time.
TEST(ManifestHistory, AManifestCountsOnlyUntilItsSuccessor) {
  const Manifest before{.name = history_name(1, 5), .end = base::Offset(10)};
  EXPECT_TRUE(was_current_at(before, {.name = history_name(1, 6)}, 100));
  EXPECT_TRUE(was_current_at(before, {.name = history_name(2, 1)}, 100));
  EXPECT_FALSE(was_current_at(before, {.name = history_name(1, 7)}, 100));
  EXPECT_TRUE(was_current_at(before, {.name = history_name(2, 9), .cut_ms = 101}, 100));
  EXPECT_FALSE(was_current_at(before, {.name = history_name(3, 1), .cut_ms = 99}, 100));
  const RemoteSegment added{.end = base::Offset(20), .copied_ms = 90};
  EXPECT_FALSE(was_current_at(before, {.name = history_name(2, 1), .tail = {added}}, 100));
}

// Goal: an upload that a crash has interrupted is not taken for a lost manifest.
TEST(ManifestHistory, OnlyASegmentAfterAnotherCommitProvesALaterManifest) {
  const ManifestName newest = history_name(1, 5);
  EXPECT_FALSE(proves_later_manifest(history_name(1, 6), newest));
  EXPECT_FALSE(proves_later_manifest(history_name(2, 1), newest));
  EXPECT_TRUE(proves_later_manifest(history_name(1, 7), newest));
  EXPECT_TRUE(proves_later_manifest(history_name(2, 2), newest));
  EXPECT_TRUE(proves_later_manifest(history_name(0, 1), {}));
}

}  // namespace
}  // namespace broker::tier
