#include "gateway/queue/receipt.h"

#include <gtest/gtest.h>

namespace gateway {
namespace {

constexpr base::Uuid kReceiptTopic{1, 2};

// Goal: a receipt is read back as it was written, also with the largest values.
TEST(Receipt, RoundTrips) {
  for (const Receipt& receipt :
       {Receipt{{0, 1}, 0, 0}, Receipt{{UINT64_MAX, UINT64_MAX}, INT32_MAX, INT64_MAX - 1}}) {
    EXPECT_EQ(parse_receipt(format_receipt(receipt, "g", kReceiptTopic), "g", kReceiptTopic),
              receipt);
  }
}

// Goal: a receipt is refused for another queue, and after any change to one of its characters.
TEST(Receipt, RefusesOtherQueuesAndDamage) {
  const std::string text = format_receipt({{123, 456}, 7, 890}, "g", kReceiptTopic);
  EXPECT_FALSE(parse_receipt(text, "h", kReceiptTopic));
  EXPECT_FALSE(parse_receipt(text, "g", {1, 3}));
  EXPECT_FALSE(parse_receipt(text + "A", "g", kReceiptTopic));
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = changed[at] == 'x' ? 'y' : 'x';
    EXPECT_FALSE(parse_receipt(changed, "g", kReceiptTopic)) << at;
    EXPECT_FALSE(parse_receipt(text.substr(0, at), "g", kReceiptTopic)) << at;
  }
  for (const Receipt& absurd : {Receipt{{}, -1, 0}, Receipt{{}, 0, -1}, Receipt{{}, 0, INT64_MAX}})
    EXPECT_FALSE(parse_receipt(format_receipt(absurd, "g", kReceiptTopic), "g", kReceiptTopic));
}

}  // namespace
}  // namespace gateway
