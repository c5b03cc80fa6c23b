#include "common/host/metrics/label_value.h"

#include <gtest/gtest.h>

#include "common/host/metrics/metrics.h"
#include "common/host/utf8.h"

namespace host {
namespace {

// Goal: values up to the limit stay as they are, including the longest topic name.
TEST(LabelValue, KeepsOrdinaryValues) {
  for (const std::size_t size : {0UZ, 249UZ, kLabelValueBytesMax})
    EXPECT_EQ(label_value(std::string(size, 't')), std::string(size, 't'));
  const std::string with_hash = "job..." + std::string(32, 'a');
  EXPECT_EQ(label_value(with_hash), with_hash);
}

// Goal: long values of any characters become short, valid and distinct, also from a value that
// equals their label.
TEST(LabelValue, ShortensLongValues) {
  for (const std::string_view character : {"g", "\x01", "\xff", "\u20ac", "\U0001f30a"}) {
    std::string value;
    while (value.size() < kLabelValueBytesMax) value += character;
    const std::string shown = label_value(value + "a");
    EXPECT_LE(shown.size(), kLabelValueBytesMax);
    EXPECT_TRUE(shown.starts_with(label_value(character)));
    EXPECT_EQ(as_valid_utf8(shown), shown);
    EXPECT_NE(label_value(value + "b"), shown);
    EXPECT_NE(label_value(shown), shown);
  }
}

// Goal: two long group IDs that differ at their ends give two series on a small page.
TEST(LabelValue, BoundsThePage) {
  Metrics metrics;
  metrics.gauges("lag", "Lag.", [](const Metrics::Emit& emit) {
    emit({{"group", std::string(32'000, 'g') + "a"}}, 1);
    emit({{"group", std::string(32'000, 'g') + "b"}}, 1);
    emit({{"group", std::string(32'000, 'g') + "b"}}, 1);
  });
  const std::string page = metrics.text();
  EXPECT_LT(page.size(), 3 * kLabelValueBytesMax);
  EXPECT_TRUE(page.contains("\"} 1\n") && page.contains("\"} 2\n")) << page;
}

}  // namespace
}  // namespace host
