// Reads one page of records from the ranges of a plan, forwards or backwards. It returns when the
// page is complete, the ranges are exhausted or the time for a search is over.
#pragma once

#include <cstdint>
#include <vector>

#include "gateway/records/page.h"
#include "gateway/records/read_plan.h"
#include "gateway/records/reading.h"

namespace gateway {

struct Scanned {
  std::vector<Page::Entry> records;
  Cursor cursor;
  std::int64_t scanned_count = 0;
  std::int64_t remaining_count = 0;  // It counts offsets, and leaves out unavailable partitions.
  std::int64_t missed_count = 0;
  std::vector<std::int32_t> unavailable;
};

// The references outlive the task. It fails if no partition could be read.
io::Task<Try<Scanned>> scan(Reading& reading, Call& call, const ReadQuery& query,
                            const ReadPlan& plan);

}  // namespace gateway
