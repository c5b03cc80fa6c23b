#include "broker/tier/audit/manifest_rebuild.h"

#include <gtest/gtest.h>

#include "broker/tier/audit/test_prefix.h"

namespace broker::tier::audit {
namespace {

// Goal: the rebuilt entries equal the leader's, beside a duplicate, a merge and a deletion.
TEST(ManifestRebuild, WritesWhatTheLeaderHad) {
  TestPrefix prefix(4);
  prefix.upload(prefix.manifest.end, 3);
  trim(prefix.manifest, base::Offset(12));
  prefix.copy();
  replace(prefix.manifest, {{prefix.upload(base::Offset(20), 4, true)}}, {}, kPageEntries);
  prefix.erase("manifests/");
  EXPECT_EQ(prefix.check({.reads_all = true, .rebuilds = true}), "rebuilt");
  EXPECT_EQ(prefix.newest().tail, prefix.manifest.tail);
  EXPECT_EQ(prefix.newest().start, prefix.manifest.start);
  EXPECT_EQ(prefix.newest().epochs, prefix.manifest.epochs);
  EXPECT_EQ(prefix.check({.rebuilds = true}), "");
}

// Goal: what a resync was discarding is named, and does not return with a rebuild.
TEST(ManifestRebuild, KeepsTheOffsetOfAnUnfinishedResync) {
  TestPrefix prefix(3);
  prefix.manifest.discarded_from = base::Offset(10);
  prefix.commit();
  EXPECT_EQ(prefix.check(), "unfinished-resync");
  prefix.bucket.objects[prefix.keys.manifest(prefix.next_name())].bytes = "damaged";
  prefix.check({.rebuilds = true});
  EXPECT_EQ(prefix.newest().discarded_from, base::Offset(10));
}

// Goal: a long manifest gets pages, and a lost page is repaired too.
TEST(ManifestRebuild, WritesPages) {
  TestPrefix prefix(kPageEntries + 2);
  for (const char* lost : {"manifests/", ".page"}) {
    prefix.erase(lost);
    EXPECT_EQ(prefix.check({.rebuilds = true}), "rebuilt");
    EXPECT_EQ(prefix.newest().pages.size(), 1U);
    EXPECT_EQ(prefix.report.checked.segments, kPageEntries + 2);
  }
}

// Goal: a segment in which a later upload starts keeps only its first part.
TEST(ManifestRebuild, ShortensASegmentThatWasCut) {
  TestPrefix prefix(3);
  prefix.upload(base::Offset(15), 4);
  prefix.erase("manifests/");
  EXPECT_EQ(prefix.check({.reads_all = true, .rebuilds = true}), "rebuilt");
  EXPECT_EQ(prefix.newest().tail.at(1).size, prefix.manifest.tail[1].size / 2);
  EXPECT_EQ(prefix.newest().end, base::Offset(35));
}

// Goal: what a restore to a time has left out stays out, as does a restore that was corrected.
TEST(ManifestRebuild, FollowsTheAncestorsOfTheBackup) {
  TestPrefix prefix(2);
  const Manifest restored = prefix.manifest;
  prefix.lineage.add_ancestors()->set_generation(1);
  prefix.lineage.mutable_ancestors(0)->set_until_ms(prefix.tick());
  prefix.copy();
  prefix.manifest.name.generation = 2;
  prefix.upload(base::Offset(10));
  prefix.manifest = restored;
  prefix.manifest.name.generation = 3;
  prefix.back_up();
  prefix.erase("manifests/");
  EXPECT_EQ(prefix.check({.rebuilds = true}), "rebuilt");
  EXPECT_EQ(prefix.newest().tail, restored.tail);
  EXPECT_EQ(prefix.newest().name.generation, 3);
}

// Goal: the loss of any one object is a hole that stays visible, even without the offsets
// in the backup. If the object returns, another rebuild lists it.
TEST(ManifestRebuild, NeverBridgesAHole) {
  for (std::size_t i = 0; i < 9; ++i) {
    TestPrefix prefix(3);
    prefix.back_up(false);
    prefix.erase("manifests/");
    const RemoteSegment& lost = prefix.manifest.tail[i / 3];
    auto object = prefix.bucket.objects.extract(
        prefix.keys.object(static_cast<KeyKind>(i % 3), lost.start, lost.id));
    EXPECT_EQ(prefix.check({.rebuilds = true}), "unknown-ends missing-manifest hole") << i;
    EXPECT_EQ(prefix.report.findings.back().offsets.value().start, lost.start);
    EXPECT_EQ(prefix.bucket.count(sim::SimBucket::Operation::kPut), 0U);
    EXPECT_EQ(prefix.check({.rebuilds = true, .accepts_holes = true}), "unknown-ends rebuilt hole");
    EXPECT_TRUE(is_hole(prefix.newest().tail.at(i / 3)));
    EXPECT_EQ(prefix.check({.rebuilds = true, .accepts_holes = true}), "unknown-ends hole");
    prefix.bucket.objects.insert(std::move(object));
    EXPECT_EQ(prefix.check({.rebuilds = true}), "unknown-ends rebuilt");
    EXPECT_EQ(prefix.newest().tail, prefix.manifest.tail);
  }
}

// Goal: a rebuild never hides a segment that a leader has committed. Method: a leader, which may be
// a new one, writes a manifest before any one request, and commits it unless it sees a newer name.
TEST(ManifestRebuild, FencesARunningLeader) {
  int fenced_count = 0;
  for (int turn = 0; turn < 40; ++turn) {
    TestPrefix prefix(2);
    prefix.erase("manifests/");
    base::Offset committed = prefix.manifest.end;
    prefix.bucket.choose_fault = [&, left = turn / 2](const auto&) mutable {
      if (left-- != 0) return std::nullopt;
      if (turn % 2 == 1) prefix.manifest.name = {1, base::LeaderEpoch(1), 0};
      prefix.copy();
      const auto& [top, object] =
          *prefix.bucket.objects.lower_bound(prefix.keys.manifests_folder());
      if (top == prefix.keys.manifest(prefix.manifest.name)) committed = prefix.manifest.end;
      fenced_count += committed < prefix.manifest.end ? 1 : 0;
      return std::nullopt;
    };
    const std::string kinds = prefix.check({.rebuilds = true});
    EXPECT_TRUE(prefix.report.has_passed) << turn << kinds;
    EXPECT_GE(prefix.newest().end, committed) << turn;
  }
  EXPECT_GT(fenced_count, 0);
}

// Goal: the markers that a leader has put into a gap leave the later segments in place.
TEST(ManifestRebuild, KeepsTheSegmentsBehindTheMarkersOfAGap) {
  TestPrefix prefix(3);
  prefix.erase(prefix.keys.before(base::Offset(10)));
  const RemoteSegment markers = prefix.upload(base::Offset(15), 1, true);
  prefix.erase("manifests/");
  EXPECT_EQ(prefix.check({.rebuilds = true, .accepts_holes = true}), "rebuilt hole");
  EXPECT_EQ(prefix.newest().tail.at(2), markers);
  EXPECT_EQ(prefix.newest().tail.at(3), prefix.manifest.tail[2]);
}

// Goal: a write that fails is reported.
TEST(ManifestRebuild, ReportsARefusedWrite) {
  TestPrefix prefix(1);
  prefix.erase("manifests/");
  prefix.bucket.choose_fault = [](const sim::SimBucket::Request& request) {
    using enum sim::SimBucket::Fault;
    return request.operation == sim::SimBucket::Operation::kPut ? kRefused : kNone;
  };
  EXPECT_EQ(prefix.check({.rebuilds = true}), "not-rebuilt missing-manifest repairable");
}

// Goal: a description with a changed byte never leads to an entry that skips or misplaces records.
TEST(ManifestRebuild, SurvivesADamagedDescription) {
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    TestPrefix prefix(3, seed);
    prefix.erase("manifests/");
    const RemoteSegment& entry = prefix.manifest.tail[seed % 3];
    std::string& text =
        prefix.bucket.objects[prefix.keys.object(KeyKind::kSegmentManifest, entry.start, entry.id)]
            .bytes;
    text[prefix.random.below(text.size())] = static_cast<char>('0' + prefix.random.below(10));
    if (prefix.check({.rebuilds = true}) == "missing-manifest hole") continue;
    const RemoteSegment rebuilt = prefix.newest().tail.at(seed % 3);
    ASSERT_EQ(rebuilt.end, entry.end) << text;
    ASSERT_EQ(rebuilt.size, entry.size) << text;
    ASSERT_GE(rebuilt.max_timestamp, entry.max_timestamp) << text;
  }
}

}  // namespace
}  // namespace broker::tier::audit
