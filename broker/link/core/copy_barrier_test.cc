#include "broker/link/core/copy_barrier.h"

#include <gmock/gmock.h>

namespace broker {
namespace {

class LinkCopyBarrier : public testing::Test {
 protected:
  using Cause = OffsetHold::Cause;
  std::int64_t look(const CopyBarrier::Copy& copy) {
    barrier.observe({{{"in", 0}, {.source = {5}, .end = 5}}, {{"out", 0}, copy}});
    return barrier.passed_look();
  }
  CopyBarrier barrier;
};

// Goal: looks pass although the mirror never has the source's latest end.
TEST_F(LinkCopyBarrier, PassesEarlierLooksOfABusyMirror) {
  EXPECT_EQ(look({.source = {10}, .end = 0}), 0);
  EXPECT_EQ(look({.source = {20}, .end = 9}), 0);
  EXPECT_THAT(barrier.hold().reason, testing::HasSubstr("out-0, whose mirror is behind"));
  EXPECT_EQ(look({.source = {30}, .end = 10}), 1);
  EXPECT_EQ(look({.source = {40}, .end = 30}), 3);
  EXPECT_EQ(look({.source = {35}, .end = 35}), 5) << "the source has lost records";
}

// Goal: records do not count before their markers are here, which the source may write later.
TEST_F(LinkCopyBarrier, WaitsForMarkers) {
  EXPECT_EQ(look({.source = {10, true}, .end = 10}), 0);
  EXPECT_EQ(look({.source = {10, true}, .end = 10}), 0);
  EXPECT_EQ(barrier.hold().cause, Cause::kTransaction);
  EXPECT_EQ(look({.source = {11}, .end = 10}), 0);
  EXPECT_EQ(look({.source = {20, true}, .end = 20, .stable_end = 11}), 1);
  EXPECT_EQ(look({.source = {21}, .end = 20, .is_final = true}), 1);
  EXPECT_EQ(barrier.hold().cause, Cause::kNoLongerCopied);
}

// Goal: an end that is not known is not taken for 0.
TEST_F(LinkCopyBarrier, WaitsForUnknownEnds) {
  barrier.fail("timeout");
  EXPECT_EQ(look({.end = 10}), 0);
  EXPECT_EQ(look({.source = {10}}), 0);
  EXPECT_EQ(look({.source = {20}, .end = 10}), 2);
}

}  // namespace
}  // namespace broker
