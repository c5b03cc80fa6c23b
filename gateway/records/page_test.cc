#include "gateway/records/page.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/random.h"

namespace gateway {
namespace {

// Goal: with rising timestamps, a page is the longest start of all records by time that fits.
// Method: compare with that list, for records that arrive partition by partition.
TEST(Page, KeepsTheFirstRecordsThatFit) {
  base::Random random(1);
  for (int round = 0; round < 300; ++round) {
    const bool is_backward = random.chance(1, 2);
    const std::size_t count_max = 1 + random.below(12);
    const std::size_t size_max = 1 + random.below(80);
    std::vector<Page::Entry> all;
    all.reserve(20);
    for (std::int64_t i = 0; i < 20; ++i)
      all.push_back(
          {static_cast<std::int32_t>(random.below(3)), i, i, std::string(random.below(20), 'x')});
    Page page(is_backward, count_max, size_max);
    for (std::int32_t partition = 0; partition < 3; ++partition) {
      for (const Page::Entry& entry : all) {
        if (entry.partition == partition) page.add(entry);
      }
    }
    if (is_backward) std::ranges::reverse(all);
    std::vector<std::int64_t> wanted;
    std::size_t size = 0;
    for (const Page::Entry& entry : all) {
      size += entry.json.size();
      if (!wanted.empty() && (size > size_max || wanted.size() == count_max)) break;
      wanted.push_back(entry.offset);
    }
    std::vector<std::int64_t> kept;
    for (const Page::Entry& entry : page.take()) kept.push_back(entry.offset);
    EXPECT_EQ(kept, wanted) << round;
  }
}

}  // namespace
}  // namespace gateway
