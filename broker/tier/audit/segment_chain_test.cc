#include "broker/tier/audit/segment_chain.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/random.h"

namespace broker::tier::audit {
namespace {

using base::LeaderEpoch;
using base::Offset;

// Leaders that upload, fail, merge and cut. A record is known by its offset and its leader epoch.
struct RandomLeaders {
  explicit RandomLeaders(std::uint64_t seed) : random(seed) {
    for (int step = 0; step < 30; ++step) {
      const std::uint64_t choice = random.below(8);
      if (choice == 0) elect(copied());
      if (choice == 1) elect(Offset(random.between(0, copied().value() + 1)));
      if (choice == 2) write({copied(), copied() + random.between(1, 6)}, false);
      upload();
      if (choice == 3) merge();
    }
  }

  Offset copied() const { return ends.back(); }
  void write(OffsetRange range, bool is_merged) {
    const base::Uuid id = stamped_id(next, static_cast<std::uint32_t>(random.next()));
    uploads.push_back(
        {.entry = {.start = range.start, .end = range.end, .id = id, .copied_ms = ++now},
         .is_merged = is_merged,
         .epochs = epochs_within(history, range)});
  }
  void upload() {
    const OffsetRange range{copied(), copied() + random.between(1, 6)};
    write(range, false);
    ends.push_back(range.end);
    ++next.sequence;
  }
  // The new leader, which may be that of a restored cluster, has the records below `end`.
  void elect(Offset end) {
    next = {next.generation + random.between(0, 2), next.leader_epoch + 1, 1};
    std::erase_if(history, [&](const RemoteEpoch& each) { return each.start >= end; });
    history.push_back({next.leader_epoch, end});
    std::erase_if(ends, [&](Offset each) { return each >= end; });
    ends.push_back(end);
  }
  void merge() {
    if (ends.size() < 3) return;
    const auto first = ends.begin() + random.between(0, std::ssize(ends) - 2);
    write({first[0], first[2]}, true);
    ends.erase(first + 1);
    ++next.sequence;
  }

  base::Random random;
  base::WallMs now = 0;
  ManifestName next{1, LeaderEpoch(0), 1};
  std::vector<RemoteEpoch> history{{}};
  std::vector<Offset> ends{Offset(0)};  // These are the bounds of the manifest's entries.
  std::vector<Upload> uploads;
};

// Goal: with all objects, the chain is the leaders' last manifest.
TEST(SegmentChain, ReplaysRandomHistories) {
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    RandomLeaders leaders(seed);
    std::ranges::reverse(leaders.uploads);
    const auto chain = SegmentChain(Offset(0), {}, leaders.uploads).finish(leaders.history, {});
    std::vector<Offset> ends{chain.start};
    for (const SegmentChain::Link& link : chain.links) ends.push_back(link.end);
    ASSERT_EQ(ends, leaders.ends) << seed;
    ASSERT_TRUE(chain.holes.empty()) << seed;
  }
}

// Goal: whichever earlier objects are lost, each offset has the right record or is in a hole.
TEST(SegmentChain, NeverHidesALossOrRevivesACutBranch) {
  std::size_t hole_count = 0;
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    RandomLeaders leaders(seed);
    std::erase_if(leaders.uploads, [&](const Upload&) { return leaders.random.chance(1, 6); });
    for (Upload& each : leaders.uploads) each.is_whole = !leaders.random.chance(1, 10);
    leaders.upload();
    const auto chain = SegmentChain(Offset(0), {}, leaders.uploads).finish(leaders.history, {});
    std::vector<OffsetRange> covered = chain.holes;
    for (const auto& [upload, end] : chain.links) {
      const OffsetRange range = covered.emplace_back(upload.entry.start, end);
      ASSERT_TRUE(upload.is_whole) << seed;
      ASSERT_EQ(epochs_within(upload.epochs, range), epochs_within(leaders.history, range)) << seed;
    }
    std::ranges::sort(covered, {}, &OffsetRange::start);
    Offset next(0);
    for (const OffsetRange& range : covered)
      ASSERT_EQ(range.start, std::exchange(next, range.end)) << seed;
    ASSERT_EQ(next, leaders.copied()) << seed;
    hole_count += chain.holes.size();
  }
  EXPECT_GT(hole_count, 1000U);
}

// Goal: missing first segments are a hole unless a manifest, a segment or a backup explains them.
TEST(SegmentChain, NeedsEvidenceOfADeletion) {
  const std::vector<Upload> only = {{.entry = {.start = Offset(10), .end = Offset(20)}}};
  const SegmentChain chain(Offset(0), {}, only);
  EXPECT_EQ(chain.finish({}, {Offset(0), Offset(30)}).holes,
            (std::vector<OffsetRange>{{Offset(0), Offset(10)}, {Offset(20), Offset(30)}}));
  const std::vector<RemoteEpoch> history = {{LeaderEpoch(0), Offset(12)}};
  for (const auto& result : {chain.finish(history, {}), chain.finish({}, {Offset(12), Offset(20)}),
                             SegmentChain(Offset(12), only, {}).finish({}, {})}) {
    EXPECT_EQ(result.start, Offset(12));
    EXPECT_TRUE(result.holes.empty());
  }
}

// Goal: a rebuilt manifest is above what its epoch has, and below the next leader's claim.
TEST(SegmentChain, NamesAManifestBetweenTwoLeaders) {
  const ManifestName first = rebuilt_name({1, LeaderEpoch(4), 9}, 2, UINT64_MAX).value();
  EXPECT_GT(first, (ManifestName{2, LeaderEpoch(4), kRebuiltSequenceMin}));
  EXPECT_GT(rebuilt_name(first, 2, 0), first);
  EXPECT_LT(rebuilt_name(first, 2, 0), (ManifestName{2, LeaderEpoch(5), 0}));
  EXPECT_FALSE(rebuilt_name({2, LeaderEpoch(4), UINT32_MAX}, 2, 0));
}

}  // namespace
}  // namespace broker::tier::audit
