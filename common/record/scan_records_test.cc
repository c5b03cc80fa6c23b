#include "common/record/scan_records.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>

#include "common/base/varint.h"

namespace record {
namespace {

// Returns a record that consists of these varints. They are the attributes, the timestamp delta,
// the offset delta, the key, the value and the headers, and small ones also serve as bytes.
base::Bytes record_of_varints(std::initializer_list<std::int64_t> fields) {
  base::Bytes body;
  for (const std::int64_t each : fields) base::append_varlong(body, each);
  base::Bytes record;
  base::append_varlong(record, std::ssize(body));
  record.insert(record.end(), body.begin(), body.end());
  return record;
}

// Goal: the shortcuts for short varints agree with the general case. Method: timestamp deltas at
// the edges of one, two and more bytes.
TEST(ScanRecords, ReadsVarintsOfEveryLength) {
  for (const std::int64_t delta :
       std::initializer_list<std::int64_t>{0, -1, 63, 64, -64, -65, 8191, 8192, -8193, INT64_MAX}) {
    EXPECT_EQ(scan_records(record_of_varints({0, delta, 0, -1, -1, 0}), 1), delta);
  }
}

// Goal: only the declared number of complete records passes. Method: two records, with other
// counts and truncated at each byte.
TEST(ScanRecords, RequiresExactlyTheDeclaredRecords) {
  base::Bytes bytes = record_of_varints({0, 900, 0, 1, 7, 2, 7, 7, 1, 1, 7, -1});
  const base::Bytes second = record_of_varints({0, 5, 1, -1, -1, 0});
  bytes.insert(bytes.end(), second.begin(), second.end());
  EXPECT_EQ(scan_records(bytes, 2), 900);
  for (const std::int32_t count : {-1, 0, 1, 3, INT32_MAX})
    EXPECT_FALSE(scan_records(bytes, count));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(scan_records(base::BytesView(bytes).first(size), 2)) << size;
}

// Goal: no malformed field passes. Method: one of each.
TEST(ScanRecords, RejectsMalformedFields) {
  EXPECT_FALSE(scan_records(record_of_varints({0, 0, 1, -1, -1, 0}), 1));          // offset delta
  EXPECT_FALSE(scan_records(record_of_varints({0, 0, 0, -2, -1, 0}), 1));          // key length
  EXPECT_FALSE(scan_records(record_of_varints({0, 0, 0, -1, 9, 0}), 1));           // value length
  EXPECT_FALSE(scan_records(record_of_varints({0, 0, 0, -1, -1, 0, 0}), 1));       // surplus byte
  EXPECT_FALSE(scan_records(record_of_varints({0, 0, 0, -1, -1, 1, -1, -1}), 1));  // header key
  for (const std::int64_t headers : {std::int64_t{-1}, INT64_MAX})
    EXPECT_FALSE(scan_records(record_of_varints({0, 0, 0, -1, -1, headers}), 1));
}

}  // namespace
}  // namespace record
