// The work of one change of the metadata, for hosting*.cc only.
#pragma once

#include <atomic>
#include <cerrno>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/hosting/hosting.h"

namespace broker {

// What a full disk kept from opening is tried again so often.
inline constexpr base::Duration kReopenEvery = std::chrono::seconds(1);

struct Hosting::Opening {
  PartitionName name;
  base::Uuid topic_id;
  std::optional<base::Uuid> told;  // the directory that has it, as the metadata knows
  LogDirectory* wanted = nullptr;  // where to make it if it is not there; null: anywhere
  PendingReplicas::Opening how = PendingReplicas::Opening::kNormal;
  bool is_at_start = false;         // the process before may have left it incomplete
  bool is_replaceable = false;      // see PendingReplicas::is_replaceable
  bool may_lack_summaries = false;  // see OpenHints
  PartitionRole role;
  std::shared_ptr<const config::TopicConfig> config;
  std::shared_ptr<Partition> opened;  // null when it failed
  std::string error;
  bool full_disk = false;   // it failed for that: worth trying again
  bool damaged = false;     // or for that: others must lead
  bool suspect = false;     // or for that: others lead if they can
  bool has_gap = false;     // The log has lost a segment before the newest one.
  bool is_complete = true;  // Each segment ends where the next one begins, or did before the loss.
  std::optional<PendingReplicas::MetadataMinimum> needs;  // of the metadata, before it is served

  ReplicaKey key() const { return {topic_id, name.partition}; }
  void fail(const io::IoError& why) {
    error = why.what;
    full_disk = is_full_disk(why);
    // Two directories that both seem to have it are as good as none.
    damaged = why.code == EBADMSG || why.code == EEXIST;
  }
};

struct Hosting::Round {
  Change change;
  std::vector<std::shared_ptr<Partition>> gone;        // of deleted topics
  std::vector<std::shared_ptr<Partition>> moved;       // to other brokers
  std::vector<std::shared_ptr<Partition>> unreadable;  // found damaged while they were served
  std::set<ReplicaKey> unopened;  // deleted or moved, but damaged or kept closed by a full disk
  std::size_t removing = 0;       // still at work; home
  std::vector<Opening> openings;
  std::atomic<std::size_t> next{0};
  std::size_t openers = 0;  // still at work; home
  bool together = false;    // new ones wait for one sync
  std::atomic<bool> created{false};
};

struct Hosting::Shared {
  std::atomic<std::uint64_t> to_open{0};
  std::atomic<std::uint64_t> open{0};
  std::atomic<std::uint64_t> recovered_bytes{0};
  std::atomic<bool> ready{false};
  std::atomic<bool> stopping{false};  // no further log is opened
};

}  // namespace broker
