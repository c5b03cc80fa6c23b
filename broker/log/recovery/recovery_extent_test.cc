// Recovery notices segments that are missing before the newest one.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "broker/log/directories/test_directory.h"

namespace broker {
namespace {

class MissingSegment : public test::DirectoryTest {
 protected:
  MissingSegment() {
    Log& log = *make_log("t", 20)->log;
    second = log.segment_facts(1).base;
    third = log.segment_facts(2).base;
    EXPECT_TRUE(log.close());
    directory->note_recovery_point({"t", 0}, log.end_offset());
    logs.clear();
  }
  void remove_segment(base::Offset base) {
    for (const char* suffix : {".log", ".index", ".timeindex"}) {
      EXPECT_TRUE(disk.remove(segment_path("data/t-0", base, suffix)));
    }
  }
  std::optional<std::string> gap() {
    return directory->open_partition({"t", 0}, {.compacted = true}, 0).value().report.gap;
  }
  static std::string missing_before(base::Offset base) {
    return "the records before segment " + std::to_string(base.value()) + " are missing";
  }

  base::Offset second;
  base::Offset third;
};

// Goal: a complete log has no gap, and one without a middle segment names the segment behind it.
// That is a gap only in a log that is known to have been complete.
TEST_F(MissingSegment, IsFoundInTheMiddle) {
  EXPECT_EQ(gap(), std::nullopt);
  remove_segment(second);
  EXPECT_EQ(gap(), missing_before(third));
  EXPECT_EQ(directory->open_partition({"t", 0}, {}, 0)->log->next_gap(), std::nullopt);
  EXPECT_EQ(directory->open_partition({"t", 0}, {}, 0, {.was_complete = true})->log->next_gap(),
            (Gap{second, third}));
}

// Goal: a missing first segment is a gap only if the log start offset has not moved past it.
TEST_F(MissingSegment, IsToldFromRetention) {
  remove_segment(base::Offset(0));
  EXPECT_EQ(gap(), missing_before(second));
  directory->note_start({"t", 0}, second);
  EXPECT_EQ(gap(), std::nullopt);
}

}  // namespace
}  // namespace broker
