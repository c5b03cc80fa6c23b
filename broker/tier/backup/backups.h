// Runs this broker's part in the ownership of the prefix, the backup and the restore. Tiering owns
// it, and it lives on the home executor. See docs/internals/ownership.md and backup.md.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/node/node.h"
#include "broker/tier/backup/bucket_probe.h"
#include "broker/tier/backup/guarded_store.h"
#include "broker/tier/backup/ownership.h"
#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/io/object_store.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"
#include "common/meta/tier/bucket.h"

namespace broker::tier {

struct BackupStatus {
  // The backup was known to be current at this time, or else this broker began to make it then. It
  // is absent on the brokers that do not make the backup.
  std::optional<base::WallMs> current_at_ms;
  bool has_succeeded = false;  // This broker has completed a backup since it began to make them.
  std::string error;           // It is empty after a success.
  std::uint64_t error_count = 0;
  std::uint64_t size = 0;        // of the last backup that this broker has written
  std::string restore_progress;  // It says what a restore waits for.
  bool is_refused = false;
  bool is_drill = false;
  bool is_waiting = false;  // The broker is making sure that it is no clone.
  Denials denials;
};

class Backups {
 public:
  // `node` and `store` outlive it.
  Backups(Node& node, io::ObjectStore& store, base::Random random);
  ~Backups();
  Backups(const Backups&) = delete;
  Backups& operator=(const Backups&) = delete;

  // Runs `done` once no restore keeps clients out, or with the reason why the restore is refused.
  // The process should then end. It may run within this call.
  using Restored = std::move_only_function<void(std::expected<void, std::string>)>;
  void when_restored(Restored done);

  // Call this for each change of the metadata, and before the broker begins to serve.
  void on_change(const meta::Delta& delta);
  // Ends all work at once. It may be called after the executors were killed.
  void stop();

  // `place` is a line that identifies the locked data directory, and differs for every copy of it.
  // With it, a cluster that restarts where it ran before need not wait to rule out a clone.
  void set_place(std::string place);

  // Any thread may call these three.
  io::ObjectStore& store() { return store_; }
  Ownership& ownership() { return ownership_; }
  BackupStatus status() const;

 private:
  struct Running;

  void tell_restored();
  void follow_record(const meta::Image& image);
  io::Task<void> keep_prefix();
  io::Task<void> keep_admitting();
  io::Task<void> keep_probing();
  io::Task<void> restore_and_back_up();
  io::Task<base::Duration> restore(meta::Bucket bucket);
  io::Task<base::Duration> back_up(meta::Bucket bucket);

  Node& node_;
  base::Random random_;
  Ownership ownership_;
  GuardedStore store_;
  std::string place_;
  Restored restored_;
  std::optional<std::string> refusal_;
  mutable base::Mutex mutex_;
  BackupStatus status_ MOLDAU_GUARDED_BY(mutex_);
  std::unique_ptr<Running> running_;  // It is null until the metadata has this broker.
  io::TaskScope scope_;
};

}  // namespace broker::tier
