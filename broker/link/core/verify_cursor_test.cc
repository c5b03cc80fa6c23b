#include "broker/link/core/verify_cursor.h"

#include <gtest/gtest.h>

#include "broker/link/core/limits.h"

namespace broker {
namespace {

VerifyCursor full_verify_cursor() {
  const LogComparison log{
      LogComparison::Stage::kAheadAtMirror,      5, 9, true, true, false, true, 2, 3,
      {{11, {6, 7, true}}, {12, {8, -1, false}}}};
  return {.phase = VerifyCursor::Phase::kGroups,
          .name = std::string("g\0\xff", 3),
          .partition = 4,
          .partitions = {{{1, 2}, 3, true, 4096, 500, log}},
          .recheck = {700, false, {{21, 0}, {22, 400}}}};
}

// Goal: a cursor keeps every field, and only a verification that is done has none.
TEST(VerifyCursor, RoundTrips) {
  EXPECT_EQ(decode_cursor(encode_cursor(full_verify_cursor())), full_verify_cursor());
  EXPECT_EQ(decode_cursor(""), VerifyCursor());
  EXPECT_NE(encode_cursor({}), "");
  EXPECT_EQ(encode_cursor({.phase = VerifyCursor::Phase::kDone}), "");
}

// Goal: whatever a caller sends is refused, or is a cursor within the limits.
// Method: every byte is changed, and the cursor is cut at every length.
TEST(VerifyCursor, TrustsNoByte) {
  const std::string bytes = encode_cursor(full_verify_cursor());
  EXPECT_EQ(decode_cursor(bytes + "x"), std::nullopt);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (i > 0) EXPECT_EQ(decode_cursor(bytes.substr(0, i)), std::nullopt) << i;
    for (const char value : {'\x7f', '\xff'}) {
      std::string changed = bytes;
      changed[i] = value;
      const auto cursor = decode_cursor(changed);
      if (!cursor) continue;
      const VerifiedPartition& partition = cursor->partitions.at(0);
      EXPECT_TRUE(cursor->phase < VerifyCursor::Phase::kDone && cursor->partition >= 0 &&
                  partition.index >= 0 && partition.log.next >= 0 &&
                  partition.wanted_bytes <= kVerifyRoundBytes &&
                  partition.log.stage <= LogComparison::Stage::kDone)
          << i;
    }
  }
  VerifyCursor large;
  large.partitions.resize(kVerifyPartitionsAtOnce + 1);
  EXPECT_EQ(decode_cursor(encode_cursor(large)), std::nullopt);
}

}  // namespace
}  // namespace broker
