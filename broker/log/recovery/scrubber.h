// The scrubber slowly and repeatedly reads the closed segments of one log directory, and reports
// damaged batches. Disks corrupt data silently, and old records may not be fetched for years. The
// scrubber lives on one executor, its home, and reads in small steps on a worker thread.
//
// A pass begins with a random log and takes days. Between two steps the scrubber holds no log and
// no file, so that deleted data frees its space.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/log/compaction/cleaning.h"
#include "broker/log/directories/log_directory.h"
#include "common/base/metric_row.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"

namespace broker {

// A boundary is a place between two batches of a segment.
struct BatchBoundary {
  std::uint64_t position = 0;
  base::Offset min_offset{0};  // the batch there has this offset or a later one
};
struct BatchCursor {
  BatchBoundary next;
  std::optional<BatchBoundary> last;  // where the batch before that begins
};
struct BatchFault {
  std::string why;  // includes the position
  // If this is set, the previous batch may be the damaged one, because no checksum covers offsets.
  bool is_out_of_order = false;
  std::optional<BatchBoundary> end;  // is set if the batch's header can be parsed
};
// Moves `cursor` over about `bytes` of intact batches, and stops at one that is not. Blocks.
io::IoResult<std::optional<BatchFault>> check_batches(const io::File& file,
                                                      const SegmentFacts& facts,
                                                      const EpochCache& epochs, BatchCursor& cursor,
                                                      std::uint64_t bytes);

class Scrubber {
 public:
  struct Options {
    base::Duration every{};  // the duration of one pass; 0 disables the scrubber
    std::uint64_t step_bytes = 1 << 20;
  };
  // List returns the present logs. Find returns the log of that name, or null. Both are called on a
  // worker thread.
  using List = std::function<std::vector<std::shared_ptr<CleanableLog>>()>;
  using Find = std::function<std::shared_ptr<CleanableLog>(const PartitionName& name)>;
  // This is called on the home executor. `why` names the file and the position in it.
  using Found = std::function<void(const PartitionName& name, const SegmentFacts& segment,
                                   const std::string& why)>;

  Scrubber(LogDirectory& directory, io::Executor& home, base::Random random, List list, Find find,
           Found found, const Options& options);
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  // start() and stop() must be called on the home executor.
  void start();
  // `done` is called on the home executor once no step is running.
  void stop(std::move_only_function<void()> done);

  // Any thread may read the statistics.
  struct Stats {
    std::uint64_t bytes_read = 0;
    std::uint64_t damaged = 0;  // segments
  };
  Stats stats() const;

 private:
  void schedule_step(base::Duration time);
  void on_step();
  base::Duration pause() const;
  // These run on a worker thread.
  void step();
  void begin_pass();
  void end_log();
  bool scan_log(CleanableLog& log);
  void scan_segment(CleanableLog& log, const CompactionView& view, std::size_t at);
  std::optional<std::string> check_step(const Segment& segment, const SegmentFacts& facts,
                                        const EpochCache& epochs);
  bool is_damage(const io::IoError& error);
  static bool is_still_in_log(CleanableLog& log, const CompactionView& view,
                              const Segment& segment);

  LogDirectory& directory_;
  io::Executor& home_;
  const List list_;
  const Find find_;
  const Found found_;
  const Options options_;
  base::Timer timer_;
  bool reading_ = false;
  bool stopping_ = false;
  std::move_only_function<void()> on_stopped_;

  // The worker thread owns these members during a step, and the home executor between steps.
  base::Random random_;
  struct PendingLog {
    PartitionName name;
    base::Offset end;  // later records wait for the next pass, so that this one ends
  };
  std::vector<PendingLog> logs_;  // these remain in this pass; the last one is being read
  std::uint64_t bytes_of_pass_ = 0;
  // The current log's segments below this offset have been read.
  base::Offset next_{0};
  std::weak_ptr<Segment> segment_;  // the segment that is being read
  BatchCursor cursor_;              // the position in that segment
  std::uint64_t bytes_of_step_ = 0;
  struct Damage {
    PartitionName name;
    SegmentFacts segment;
    std::string why;
  };
  std::optional<Damage> damage_;  // found by this step

  mutable base::Mutex stats_mutex_;
  Stats stats_ MOLDAU_GUARDED_BY(stats_mutex_);
};

inline constexpr base::MetricRow<Scrubber::Stats> kScrubberMetrics[] = {
    {"moldau_scrub_read_bytes_total",
     "Bytes of closed segments that the broker read to verify their checksums.",
     &Scrubber::Stats::bytes_read},
    {"moldau_scrub_damaged_total",
     "Segments in which the broker found a damaged batch while it verified checksums.",
     &Scrubber::Stats::damaged},
};

}  // namespace broker
