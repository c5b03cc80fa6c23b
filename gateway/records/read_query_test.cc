#include "gateway/records/read_query.h"

#include <gmock/gmock.h>

namespace gateway {
namespace {

Try<ReadQuery> query_of(const std::string& query, bool is_stream = false,
                        http::Fields headers = {}) {
  http::Request request{.headers = std::move(headers)};
  EXPECT_TRUE(http::parse_target("/?" + query, request));
  return parse_read_query(request, is_stream, 1000);
}

// Goal: times survive an unescaped plus sign, and never become the special values of ListOffsets.
TEST(ReadQuery, ReadsTimes) {
  EXPECT_EQ(query_of("from=1970-01-01T03:00+02:00")->from.value, 3'600'000);
  EXPECT_EQ(query_of("until=1970-01-01+01:00")->until, 3'600'000);
  EXPECT_EQ(query_of("from=1001ms")->from.value, 0);
}

// Goal: a browser that reconnects with its first URL continues after its last event.
TEST(ReadQuery, PrefersTheLastEventId) {
  const Cursor cursor{.offsets = {5}};
  const auto query = query_of("last=10&cursor=" + format_cursor({}), true,
                              {{"last-event-id", format_cursor(cursor)}});
  EXPECT_EQ(query->cursor, cursor);
  EXPECT_FALSE(query->wants_last || query->is_backward);
}

// Goal: a refusal names its parameter.
TEST(ReadQuery, SaysWhatIsWrong) {
  for (const std::string query :
       {"from=stored", "until=x", "offsets=1", "partition=1:2", "partition=-1", "cursor=AAAA",
        "last=0", "last=1&limit=1", "limit=10001", "max_bytes=0", "wait=61", "order=up",
        "format=xml", "isolation=x", "decode=x", "truncate=-1", "filter=x", "form=1"}) {
    EXPECT_THAT(query_of(query).error().message,
                testing::HasSubstr(query.substr(0, query.find('='))));
  }
  EXPECT_FALSE(query_of("limit=1", true));
  EXPECT_FALSE(query_of("cursor=" + format_cursor({.is_backward = true}), true));
}

}  // namespace
}  // namespace gateway
