#include "broker/log/retention/remote_time.h"

#include <algorithm>
#include <cstddef>
#include <sstream>
#include <string>

#include "common/base/crc32c.h"

namespace broker {
namespace {

std::string remote_time_path(const Log& log) { return log.directory() + "/.moldau-remote-time"; }

// The leader epoch shows whether a truncation has replaced the records.
std::string remote_time_text(const Log& log, base::Offset end, base::WallMs time) {
  const base::LeaderEpoch epoch = log.epochs().epoch_at(end - 1).value_or(base::LeaderEpoch(-1));
  const std::string text = std::to_string(end.value()) + " " + std::to_string(time) + " " +
                           std::to_string(epoch.value());
  return text + " " + std::to_string(base::crc32c(base::as_bytes(text))) + "\n";
}

}  // namespace

base::WallMs remote_time(Log& log, std::int64_t ahead_ms_max) {
  if (log.local_start_offset() == log.start_offset()) return 0;
  const std::string text = log.services().disk.read_file(remote_time_path(log)).value_or("");
  std::int64_t end = 0;
  base::WallMs time = 0;
  std::istringstream(text) >> end >> time;
  if (base::Offset(end) >= log.local_start_offset() &&
      text == remote_time_text(log, base::Offset(end), time)) {
    return time;
  }
  if (log.segment_count() < 2 || ahead_ms_max > INT64_MAX - log.closed_at(0)) return INT64_MAX;
  return log.closed_at(0) + ahead_ms_max;
}

void note_remote_time(Log& log, base::Offset end, std::int64_t ahead_ms_max) {
  base::WallMs time = remote_time(log, ahead_ms_max);
  for (std::size_t i = 0; i < log.segment_count() && log.segment_facts(i).base < end; ++i)
    time = std::max(time, log.largest_timestamp(i).value_or(INT64_MAX));
  const auto gap = log.next_gap();
  if (time == INT64_MAX || (gap && gap->from < end)) return;
  const std::string text = remote_time_text(log, end, time);
  if (const auto file = log.services().disk.open(remote_time_path(log), io::OpenMode::kCreateEmpty))
    (void)(*file)->write_at(base::as_bytes(text), 0);
}

}  // namespace broker
