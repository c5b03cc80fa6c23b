// A log for the tests of gaps. It has five segments of three offsets each:
//
//   0 plain   1 producer 7   2 producer 8 | 3 plain   4 abort of 7   5 plain |
//   6 plain   7 commit of 8  8 plain      | 9 to 11 plain | 12 to 14 plain
//
// The leader epoch is 0 below offset 5 and 1 from there on. A record's timestamp is 1000 times its
// offset, and that of a marker is 1000.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>

#include "broker/log/directories/partition_metadata.h"
#include "broker/log/test_log.h"

namespace broker {

class GapTest : public LogTest {
 protected:
  GapTest() {
    EXPECT_TRUE(disk.replace_file(directory + "/partition.metadata",
                                  encode_partition_metadata(base::Uuid{1, 2})));
    open();
    for (std::int64_t offset = 0; offset < 15; ++offset) {
      if (offset % 3 == 0) log->roll_for_removal(0);
      leader_epoch = base::LeaderEpoch(offset < 5 ? 0 : 1);
      if (offset == 4 || offset == 7) {
        append_marker(offset == 4 ? 7 : 8, /*commit=*/offset == 7);
      } else if (offset == 1 || offset == 2) {
        append({{.timestamp = offset * 1000,
                 .producer_id = 6 + offset,
                 .sequence = 0,
                 .transactional = true}});
      } else {
        append({{.timestamp = offset * 1000}});
      }
    }
    flush();
    EXPECT_TRUE(log->close());
  }

  // Removes every file that is named after one of these offsets, and opens the log again.
  void lose(std::initializer_list<std::int64_t> bases, bool is_clean = true) {
    for (const std::int64_t base : bases) {
      for (const char* suffix :
           {".log", ".index", ".timeindex", ".txnindex", ".summary", ".snapshot"})
        (void)disk.remove(segment_path(directory, base::Offset(base), suffix));
    }
    open({.recovery_point = base::Offset(is_clean ? 15 : 6),
          .clean_shutdown = is_clean,
          .was_complete = true});
  }

  static Gap gap(std::int64_t from, std::int64_t until) {
    return {base::Offset(from), base::Offset(until)};
  }

  // Returns the aborted transactions as "producer:first-last", or "fails".
  std::string aborted(std::int64_t from, std::int64_t to) {
    const auto found = log->aborted_transactions(base::Offset(from), base::Offset(to));
    if (!found) return "fails";
    std::string all;
    for (const AbortedTxn& txn : *found) {
      all += std::to_string(txn.producer_id.value()) + ":" +
             std::to_string(txn.first_offset.value()) + "-" +
             std::to_string(txn.last_offset.value()) + " ";
    }
    return all;
  }
};

}  // namespace broker
