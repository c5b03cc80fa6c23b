// The share partitions that this broker leads, and the share sessions of its clients. Each share
// partition belongs to one reactor, so that a request needs no lock on it. Those of one group are
// on one reactor, or on a few if the broker has many. Broker owns it, and any thread may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/share/core/sessions.h"
#include "broker/share/core/stats.h"
#include "broker/share/queue_gauges.h"
#include "broker/share/request.h"
#include "common/base/mutex.h"

namespace broker {
namespace share {
class ShareReactor;
}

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

  std::size_t session_count() const { return session_totals_.count; }
  std::vector<const share::Stats*> stats() const;
  // They are at most a second old.
  std::vector<share::QueueGauges> gauges() const { return queue_sums_.all(node_.clock.now()); }

 private:
  // The member's ID selects one of these, so that reactors rarely wait for each other.
  struct SessionShard {
    explicit SessionShard(share::Sessions::Totals& totals) : sessions(totals) {}

    base::Mutex mutex;
    share::Sessions sessions MOLDAU_GUARDED_BY(mutex);
  };

  std::vector<share::ShareReactor*> homes_of(std::string_view group) const;
  void release(const std::string& group, const share::HolderPtr& holder);

  Node& node_;
  share::QueueSums queue_sums_;
  std::vector<std::unique_ptr<share::ShareReactor>> reactors_;
  std::atomic<std::uint64_t> last_connection_{0};
  share::Sessions::Totals session_totals_;
  std::deque<SessionShard> session_shards_;
};

}  // namespace broker
