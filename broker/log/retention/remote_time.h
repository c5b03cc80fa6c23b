// The file .moldau-remote-time of a partition has the largest timestamp of the records that have
// left the disk. With it, retention.ms goes on while the manifest cannot be loaded. The file is
// never synced, because losing it only delays retention. Call these under the partition's lock.
#pragma once

#include <cstdint>

#include "broker/log/log.h"

namespace broker {

// Returns a time that no record below the local start offset exceeds. If the file does not say,
// this follows from `ahead_ms_max`, by which a timestamp may be ahead of the broker's clock.
base::WallMs remote_time(Log& log, std::int64_t ahead_ms_max);
// The segments that end at or below `end` are about to leave the disk.
void note_remote_time(Log& log, base::Offset end, std::int64_t ahead_ms_max);

}  // namespace broker
