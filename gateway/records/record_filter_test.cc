#include "gateway/records/record_filter.h"

#include <gtest/gtest.h>

#include "gateway/records/limits.h"

namespace gateway {
namespace {

const client::FetchedRecord kOrder{
    .key = "Order-7",
    .value = R"({"id": 9007199254740993, "total": 10.50, "zip": "007", "at": "2026-03-01",
                 "note": null, "items": [{"name": "Red \"pen\""}]})",
    .headers = {{"trace.id", "a"}, {"trace.id", "b"}, {"empty", std::nullopt}}};

bool order_matches(std::string_view condition) {
  RecordFilter filter;
  EXPECT_TRUE(filter.add_condition(condition)) << condition;
  return filter.matches(kOrder);
}

// Goal: each field and operator means what the manual says.
TEST(RecordFilter, ComparesFields) {
  for (const char* condition :
       {"key=Order-7", "key ~ ORDER", "key!~8", "value", "value.id=9007199254740993",
        "value.id>9007199254740992", "value.total==10.5", "value.total>9", "value.total<=10.5",
        "value.zip=007", "value.at>=2026-02", "value.note=null", "value.missing!=1",
        "!value.missing", R"(value.items.0.name="Red \"pen\"")", "header.trace.id=b",
        "header.empty"}) {
    EXPECT_TRUE(order_matches(condition)) << condition;
  }
  for (const char* condition :
       {"key=order-7", "key.id", "!value", "value.id=9007199254740992", "value.total<9",
        "value.zip=7", "value.at>5", "value.missing<1", "header.trace.id!=a", "header.other"}) {
    EXPECT_FALSE(order_matches(condition)) << condition;
  }
}

// Goal: text is found in every part, and all conditions must hold.
TEST(RecordFilter, FindsTextAnywhere) {
  RecordFilter filter;
  for (const char* text : {"oRDER-", "RED", "trace"}) ASSERT_TRUE(filter.add_text(text));
  EXPECT_TRUE(filter.matches(kOrder));
  ASSERT_TRUE(filter.add_text("blue"));
  EXPECT_FALSE(filter.matches(kOrder));
}

// Goal: malformed and excessive filters are refused.
TEST(RecordFilter, RefusesWhatItCannotApply) {
  RecordFilter filter;
  for (const char* condition : {"", "id=1", "header=1", "value!1", "values.id=1"})
    EXPECT_FALSE(filter.add_condition(condition)) << condition;
  EXPECT_FALSE(filter.add_condition("value" + std::string(kFilterStepsMax + 1, '.')));
  EXPECT_FALSE(filter.add_text(std::string(kFilterSizeMax + 1, 'x')));
  for (std::size_t i = 0; i < kFiltersMax; ++i) EXPECT_TRUE(filter.add_text("x"));
  EXPECT_FALSE(filter.add_text("x"));
}

}  // namespace
}  // namespace gateway
