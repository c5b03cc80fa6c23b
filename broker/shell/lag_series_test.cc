// Sums over the lag series are whole or unknown. Each test gives offsets and reads the series as
// lines of label values and the value.
#include "broker/shell/lag_series.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

namespace broker::shell {
namespace {

using testing::ElementsAre;

class GroupLag : public testing::Test {
 protected:
  std::size_t show(const std::vector<GroupOffsets>& groups, std::size_t series_max = 100) {
    const PartitionOffsets ends{{{"t", 0}, 10}, {{"t", 1}, 20}, {{"u", 0}, 30}};
    return emit_lag_series(groups, ends, series_max,
                           [this](const host::Metrics::Labels& labels, double lag) {
                             std::string& line = lines.emplace_back();
                             for (const auto& label : labels) line += label.second + " ";
                             line += std::isnan(lag) ? "unknown" : std::to_string(std::lround(lag));
                           });
  }
  const PartitionOffsets both{{{"t", 0}, 4}, {{"t", 1}, 5}};
  std::vector<std::string> lines;
};

TEST_F(GroupLag, IsTheDistanceToTheHighWatermarkAndNeverNegative) {
  EXPECT_EQ(show({{"a", both}, {"b", PartitionOffsets{{{"u", 0}, 31}}}}), 0U);
  EXPECT_THAT(lines, ElementsAre("a t 0 6", "a t 1 15", "b u 0 0"));
}

TEST_F(GroupLag, IsUnknownWithoutAHighWatermarkOrWithoutOffsets) {
  EXPECT_EQ(show({{"a", PartitionOffsets{{{"t", 0}, 4}, {{"t", 2}, 0}}}, {"b", std::nullopt}}), 2U);
  EXPECT_THAT(lines, ElementsAre("a t 0 6", "a t 2 unknown", "b unknown"));
}

TEST_F(GroupLag, IsSummedByTopicBeyondTheLimit) {
  const PartitionOffsets partly{{{"t", 0}, 4}, {{"t", 2}, 0}};
  EXPECT_EQ(show({{"a", both}, {"b", both}, {"c", partly}}, 3), 1U);
  EXPECT_THAT(lines, ElementsAre("a t 0 6", "a t 1 15", "b t 21", "c t unknown"));
}

TEST_F(GroupLag, MakesTheTotalUnknownWhenGroupsAreLeftOut) {
  EXPECT_EQ(show({{"a", both}, {"b", both}, {"c", both}}, 1), 2U);
  EXPECT_THAT(lines, ElementsAre("a t 21", "unknown"));
}

}  // namespace
}  // namespace broker::shell
