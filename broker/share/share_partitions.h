// The share partitions that this broker leads, and the share sessions of its clients. All share
// partitions of one group belong to one reactor, so that a request needs no lock on them and moves
// only once. Broker owns it, and any thread may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/share/core/sessions.h"
#include "broker/share/core/stats.h"
#include "broker/share/request.h"
#include "common/base/mutex.h"

namespace broker {
namespace share {

class ShareReactor;

// Sums up the share partitions of one group and topic that are in this broker's memory.
struct QueueGauges {
  std::string group;
  std::string topic;
  std::int64_t partitions = 0;
  std::int64_t full_windows = 0;
  std::int64_t acquired = 0;
  std::int64_t delayed = 0;
  std::int64_t archiving = 0;
  std::int64_t blocked = 0;  // They are Archiving, and the last attempt to copy them failed.
  std::int64_t oldest_age_ms = 0;
  std::int64_t unknown_ages = 0;  // So many partitions have a backlog whose age is unknown.
  // These are the counters of Dropped, which outlast the share partitions.
  std::int64_t exhausted = 0;
  std::int64_t rejected = 0;
  std::int64_t removed = 0;
};

}  // namespace share

class SharePartitions {
 public:
  explicit SharePartitions(Node& node);
  ~SharePartitions();
  SharePartitions(const SharePartitions&) = delete;
  SharePartitions& operator=(const SharePartitions&) = delete;

  // Returns a number above zero that identifies a connection to the functions below.
  std::uint64_t number_connection() { return ++last_connection_; }
  // If the request closes its session, the caller must submit it with `closes_session`.
  share::SessionPlan begin_session(const share::SessionRequest& request);
  // Ends the connection's sessions, and releases their records.
  void end_connection(std::uint64_t connection);

  // `done` runs once on `back`, never from within this call. The result cancels the request.
  std::function<void()> submit(share::Request request, io::Executor& back, share::Done done);
  void stop();

  std::size_t session_count() const;
  std::vector<const share::Stats*> stats() const;
  // They are at most a second old.
  std::vector<share::QueueGauges> gauges() const;

 private:
  share::ShareReactor& home_of(std::string_view group) const;
  void release(std::string group, share::HolderPtr holder);

  std::vector<std::unique_ptr<share::ShareReactor>> reactors_;
  std::atomic<std::uint64_t> last_connection_{0};
  mutable base::Mutex mutex_;
  share::Sessions sessions_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
