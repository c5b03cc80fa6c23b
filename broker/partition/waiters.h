// Waiters holds the requests that wait for a partition. The partition owns it and uses it under its
// lock, and notifies the waiters that it takes out after it has released the lock.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "broker/producer/txn_guards.h"
#include "common/base/ids.h"
#include "common/io/executor.h"
#include "common/wire/error_code.h"

namespace broker {

// A listener is called once, on its own executor, when its wait has succeeded or cannot succeed.
class PartitionListener {
 public:
  virtual ~PartitionListener() = default;
  // `tag` is the value that the listener passed. `error` is kNone, or says why the wait failed.
  virtual void on_partition_event(std::uint64_t tag, wire::ErrorCode error) = 0;
};

class Waiters {
 public:
  enum class Wanted : std::uint8_t {
    kCommitted,
    kVisible,
    kStable,
    kWritten,
    kDurable,
    kStart,
    kTurn
  };
  struct Waiter {
    Wanted wanted;
    base::Offset offset;
    io::Executor* home;
    std::shared_ptr<PartitionListener> listener;
    std::uint64_t tag;
    wire::ErrorCode error = wire::ErrorCode::kNone;  // is passed to the listener
    base::Offset watermark{INT64_MAX};               // kWritten also ends above this high watermark
    bool any_replica = false;                        // the wait goes on while this replica follows
  };
  using Woken = std::vector<Waiter>;

  // These are the offsets that a partition has reached.
  struct Ends {
    base::Offset visible, stable, written, durable;
    base::Offset start;  // the lowest log start offset of the replicas that may lead
  };
  static bool is_satisfied(const Waiter& waiter, const Ends& ends);

  bool empty() const { return commits_.empty() && others_.empty(); }
  void add(Waiter waiter);
  // Moves the waiters that these offsets satisfy to `woken`.
  void take_satisfied(Woken& woken, const Ends& ends);
  // Moves the waiters for which `which` returns true to `woken`, and sets their error.
  void take(Woken& woken, wire::ErrorCode error, bool (*which)(const Waiter&));
  // Moves the waiters for kWritten to `woken`, so that the followers' fetches read again.
  void take_followers(Woken& woken);
  void forget(const PartitionListener* listener);
  // Returns whether a consumer waits for records.
  bool has_consumer() const;

  // These waiters wait for their turn among a producer's requests (txn_guards.h).
  void add_queued(TxnGuard guard, Waiter waiter) { queued_.emplace(guard, std::move(waiter)); }
  // The result is empty if no waiter has this guard.
  Woken take_queued(TxnGuard guard);

  // Calls every listener on its executor, with one post per executor.
  static void tell(Woken woken);

 private:
  std::deque<Waiter> commits_;  // the waiters for kCommitted, sorted by offset
  std::map<TxnGuard, Waiter> queued_;
  std::vector<Waiter> others_;
};

}  // namespace broker
