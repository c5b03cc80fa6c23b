// Compares paging with sorting everything, and checks searches and warnings on examples.
#include "gateway/admin/listing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/random.h"

namespace gateway::console_api {
namespace {

TEST(Listing, PagesTogetherHaveEveryItemOnceInStableOrder) {
  base::Random random(7);
  for (int round = 0; round < 100; ++round) {
    std::vector<SortKey> keys(static_cast<std::size_t>(random.between(0, 30)));
    std::vector<std::pair<std::int64_t, std::size_t>> expected;
    ListQuery query{.is_descending = round % 2 == 0,
                    .limit = static_cast<std::size_t>(random.between(1, 8))};
    for (SortKey& key : keys) {
      const std::int64_t number = random.between(0, 5);
      key.number = number == 0 ? std::nullopt : std::optional(number);
      expected.emplace_back(number == 0           ? 99
                            : query.is_descending ? -number
                                                  : number,
                            expected.size());
    }
    std::ranges::sort(expected);
    std::vector<std::size_t> seen;
    for (; query.offset <= keys.size() + query.limit; query.offset += query.limit)
      std::ranges::copy(page_of(keys, query), std::back_inserter(seen));
    ASSERT_EQ(seen.size(), expected.size());
    for (std::size_t i = 0; i < seen.size(); ++i) ASSERT_EQ(seen[i], expected[i].second) << round;
  }
}

TEST(Listing, SearchIgnoresCase) {
  EXPECT_TRUE(ListQuery{.search = "DER"}.matches("orders"));
  EXPECT_TRUE(ListQuery{}.matches(""));
  EXPECT_FALSE(ListQuery{.search = "o.d"}.matches("orders"));
}

TEST(Listing, EachGapHasOneWarningWhichNamesMissingPermission) {
  const client::Error denial = client::refusal("x", wire::ErrorCode::kClusterAuthorizationFailed);
  Warnings warnings;
  warnings.add("Sizes are missing", denial, "Describe on the cluster");
  warnings.add("Sizes are missing", client::Error{.what = "later"});
  warnings.add("Lags are missing", std::vector<client::Error>());
  warnings.add("Lags are missing", client::Error{.what = "broker 2 is down"}, "Describe");
  EXPECT_THAT(warnings.sentences(),
              testing::ElementsAre(
                  "Sizes are missing, because you lack the permission Describe on the cluster.",
                  "Lags are missing. Broker 2 is down."));
}

}  // namespace
}  // namespace gateway::console_api
