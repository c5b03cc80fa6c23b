// Syncs a log directory's whole file system, or marks it as failed.
#include "broker/log/directories/log_directory.h"
#include "broker/log/durability/failed_sync.h"

namespace broker {

// A failed sync may have dropped pages of any directory on the file system.
void LogDirectory::mark_file_system() {
  mark_failed_sync(disk_, path_);
  for (const std::string& other : neighbours_) mark_failed_sync(disk_, other);
  disk_.note_offline(path_);
}

io::IoResult<void> LogDirectory::sync_created() {
  if (!unsynced_.exchange(false)) return {};
  if (health_.failed()) return std::unexpected(*health_.reason());
  auto synced = scope_.sync();
  if (!synced) health_.fail(synced.error());
  return synced;
}

}  // namespace broker
