#include "broker/api/records/lost_starts.h"

#include <gtest/gtest.h>

#include "broker/link/core/test_link_image.h"

namespace broker::api {
namespace {

class LinkLostStarts : public testing::Test, protected TestLinkImage {
 protected:
  void lose(meta::LossKind kind, std::int64_t start, std::int64_t end,
            bool is_acknowledged = false) {
    proto::Record record;
    *record.mutable_loss() = meta::record_of(meta::Loss{.id = start,
                                                        .kind = kind,
                                                        .topic_id = test_topic_id("t"),
                                                        .partition = 0,
                                                        .start = base::Offset(start),
                                                        .end = base::Offset(end),
                                                        .is_acknowledged = is_acknowledged});
    apply(record);
  }
  std::int64_t told_for(std::int64_t start, std::int32_t partition = 0) const {
    return LostStarts(image)
        .start_for_link(test_topic_id("t"), partition, base::Offset(start))
        .value();
  }
};

// Goal: the start goes back through adjacent losses of its partition, until retention passes them.
TEST_F(LinkLostStarts, LieBeforeTheRecordsThatWereLostInsteadOfDeleted) {
  lose(meta::LossKind::kSkipped, 5, 10);
  lose(meta::LossKind::kDropped, 10, 20);
  EXPECT_EQ(told_for(2), 2);
  EXPECT_EQ(told_for(10), 5);
  EXPECT_EQ(told_for(20), 5);
  EXPECT_EQ(told_for(21), 21);
  EXPECT_EQ(told_for(20, 1), 20);
}

TEST_F(LinkLostStarts, IgnoreAcknowledgedLossesAndThoseThatLeaveNoGap) {
  lose(meta::LossKind::kSkipped, 5, 10, true);
  lose(meta::LossKind::kAborted, 6, 10);
  EXPECT_EQ(told_for(10), 10);
  EXPECT_TRUE(LostStarts(image).after(test_topic_id("t"), 0, base::Offset(0)).empty());
}

TEST_F(LinkLostStarts, NameTheUnacknowledgedAbortsOfAPartition) {
  lose(meta::LossKind::kAborted, 1, 3, true);
  lose(meta::LossKind::kAborted, 6, 10);
  const LostStarts starts(image);
  EXPECT_FALSE(starts.is_empty());
  EXPECT_EQ(starts.aborted(test_topic_id("t"), 0),
            (std::vector{Gap{base::Offset(6), base::Offset(10)}}));
  EXPECT_TRUE(starts.aborted(test_topic_id("t"), 1).empty());
}

TEST_F(LinkLostStarts, AreToldUntilTheMirrorHasPassedThem) {
  lose(meta::LossKind::kSkipped, 5, 10);
  const LostStarts starts(image);
  EXPECT_EQ(starts.after(test_topic_id("t"), 0, base::Offset(9)),
            (std::vector{Gap{base::Offset(5), base::Offset(10)}}));
  EXPECT_TRUE(starts.after(test_topic_id("t"), 0, base::Offset(10)).empty());
  EXPECT_TRUE(starts.after(test_topic_id("t"), 1, base::Offset(0)).empty());
}

}  // namespace
}  // namespace broker::api
