// Reads the closed segments of one directory again and again, slowly, and tells which log has a
// batch that does not read any more: disks lose bits in silence, and old records may not be asked
// for in years. Lives on one executor (the home); reads elsewhere, a little at a time.
//
//   each log, from a random one on ──▶ its closed segments, step by step ──▶ all logs anew ...
//
// A pass takes days: between two steps it holds no log and no file, so that what is deleted is
// gone.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/log/cleaning.h"
#include "broker/log/log_directory.h"
#include "common/base/metric_row.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/base/timer_wheel.h"
#include "common/io/executor.h"

namespace broker {

class Scrubber {
 public:
  struct Options {
    base::Duration every{};  // time in which everything is read once; 0: nothing is
    std::uint64_t step_bytes = 1 << 20;
  };
  // What there is now; the log of that name, or null. Worker thread.
  using List = std::function<std::vector<std::shared_ptr<CleanableLog>>()>;
  using Find = std::function<std::shared_ptr<CleanableLog>(const PartitionName& name)>;
  // Home. `why` names the file and the place in it.
  using Found = std::function<void(const PartitionName& name, const std::string& why)>;

  Scrubber(LogDirectory& directory, io::Executor& home, base::Random random, List list, Find find,
           Found found, const Options& options);
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  // Home.
  void start();
  // Home. `done` on it once nothing runs.
  void stop(std::move_only_function<void()> done);

  // Any thread.
  struct Stats {
    std::uint64_t bytes_read = 0;
    std::uint64_t damaged = 0;  // logs
  };
  Stats stats() const;

 private:
  void rest(base::Duration time);
  void on_step();
  base::Duration pause() const;
  // Worker thread.
  void step();
  void begin_pass();
  void end_log();
  bool read_on(CleanableLog& log);
  void read_on(CleanableLog& log, const CompactionView& view, std::size_t at);
  std::string look(const Segment& segment, const SegmentFacts& facts, const EpochCache& epochs);
  bool is_damage(const io::IoError& error);
  static bool still_there(CleanableLog& log, const CompactionView& view, const Segment& segment);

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

  // Between two steps the home's, during one the worker's.
  base::Random random_;
  struct Left {
    PartitionName name;
    base::Offset end;  // what came later is for the next pass: this one would never end
  };
  std::vector<Left> logs_;  // left in this pass; the last one is under way
  std::uint64_t bytes_of_pass_ = 0;
  base::Offset next_{0};            // of the log under way: its segments before that were read
  std::weak_ptr<Segment> segment_;  // the one after them, if it was begun,
  std::uint64_t position_ = 0;      // and how far
  base::Offset due_{0};             // the batch there has this offset or a later one
  std::uint64_t bytes_of_step_ = 0;
  std::string damage_;  // found by this step
  PartitionName damaged_;

  mutable base::Mutex stats_mutex_;
  Stats stats_ MOLDAU_GUARDED_BY(stats_mutex_);
};

inline constexpr base::MetricRow<Scrubber::Stats> kScrubberMetrics[] = {
    {"moldau_scrub_read_bytes_total",
     "Bytes of old segments that were read to see whether they still are whole.",
     &Scrubber::Stats::bytes_read},
    {"moldau_scrub_damaged_total", "Replicas in which that found a damaged batch.",
     &Scrubber::Stats::damaged},
};

}  // namespace broker
