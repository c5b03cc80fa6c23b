// A follower's fetch session may have thousands of partitions, of which few get records. A
// partition is quiet while the follower is in sync and has nothing to learn about it. Fetches leave
// such partitions out, and this class waits for them in their place, across requests. It lives on
// the session's reactor. docs/decisions/0040-quiet-partitions.md has the reasons.
#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>

#include "broker/fetch/fetch_session.h"
#include "broker/node/reactor.h"
#include "broker/partition/partition.h"

namespace broker::api {

class FetchOperation;

class QuietPartitions final : public PartitionListener,
                              public std::enable_shared_from_this<QuietPartitions> {
 public:
  // Returns the session's instance, which the reactor owns until the session is no longer used.
  // Every `interval`, one fetch reads all partitions, which renews the follower's time in the ISR.
  static std::shared_ptr<QuietPartitions> of(const std::shared_ptr<FetchSession>& session,
                                             Reactor& reactor, base::Duration interval);
  QuietPartitions(const std::shared_ptr<FetchSession>& session, Reactor& reactor,
                  base::Duration interval);

  // Each fetch calls this before it takes the session's targets.
  void begin_fetch(const ReadRequest::Follower& follower);
  // Makes the target quiet and returns true, unless the partition has records at its fetch offset.
  bool add(const FetchTarget& target, const std::shared_ptr<Partition>& partition);
  // Keeps the fetch, and hands it each target that ceases to be quiet, until stop_waiting().
  void wait(std::shared_ptr<FetchOperation> fetch) { waiting_ = std::move(fetch); }
  void stop_waiting(const FetchOperation& fetch);

  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;

 private:
  struct Watched {
    FetchKey key;
    std::weak_ptr<Partition> partition;
  };

  void schedule_interval();
  void on_interval();

  const std::weak_ptr<FetchSession> session_;
  Reactor& reactor_;
  const base::Duration interval_;
  base::BrokerId follower_id_{-1};
  base::BrokerEpoch follower_epoch_{-1};
  // Followers replace their sessions often while partitions move, so a new one has no quiet ones.
  bool is_new_ = true;
  bool was_used_ = false;  // A fetch has begun in this interval.
  // These partitions have a waiter of this listener, whose tag is their address. A target that
  // ceases to be quiet for another reason than an event keeps its waiter for the next time.
  std::unordered_map<std::uint64_t, Watched> watched_;
  std::shared_ptr<FetchOperation> waiting_;
};

}  // namespace broker::api
