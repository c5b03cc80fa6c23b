// Remembers on disk which replicas this broker has held, so that a start can tell a partition
// directory that went missing from one that was never created. Each log directory lists its
// replicas in `.moldau-replicas`, by topic ID: a topic that was created again under the same name
// is never mistaken for the old one, and an entry that outlives its topic is harmless.
// Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/hosting/pending_replicas.h"
#include "broker/log/directories/log_directories.h"
#include "broker/log/directories/offset_checkpoint.h"
#include "common/io/disk.h"

namespace broker {

class ReplicaInventory {
 public:
  ReplicaInventory(io::Disk& disk, const LogDirectories& directories);

  // Reads the files. A file that is missing or malformed lists nothing. Blocks.
  void load();
  // Writes the files that have changed. A file that cannot be written is tried again with the next
  // call. Blocks.
  void write();

  // The replica's directory is durable in `directory`. It is `complete` if no segment is missing at
  // its start or in its middle; a log that Apache Kafka compacted may never be.
  void add(const ReplicaKey& key, const LogDirectory& directory, bool complete);
  // The replica has moved to `directory` as it was.
  void move(const ReplicaKey& key, const LogDirectory& directory);
  void remove(const ReplicaKey& key);
  // Removes every replica for which `keeps` returns false.
  void retain(const std::function<bool(const ReplicaKey&)>& keeps);

  bool contains(const ReplicaKey& key) const { return was_complete(key).has_value(); }
  // Returns nothing if the replica is not listed.
  std::optional<bool> was_complete(const ReplicaKey& key) const;

 private:
  const LogDirectories& directories_;
  std::vector<std::unique_ptr<OffsetCheckpoint>> files_;  // in the order of the directories
};

}  // namespace broker
