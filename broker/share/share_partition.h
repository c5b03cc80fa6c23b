// One partition as one share group reads it, at the partition's leader and in one leader epoch. It
// joins the window, the log and the dead letters, and serves waiting requests in the order of their
// arrival. It belongs to one reactor.
//
// Requests change the window directly and then call schedule(). Everything that follows from a
// change happens in a later turn, so the changes of one wake-up of the reactor share a write.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <optional>

#include "broker/share/backlog_age.h"
#include "broker/share/dead_letter_feed.h"
#include "broker/share/log_source.h"
#include "broker/share/request.h"
#include "broker/share/stored_window.h"
#include "common/base/timer_wheel.h"
#include "common/io/task_scope.h"

namespace broker::share {

class SharePartition : public std::enable_shared_from_this<SharePartition> {
 public:
  class Waiter {
   public:
    virtual ~Waiter() = default;
    // Records may be available, or the state has changed. The waiter may remove only itself, and
    // has one place in each share partition.
    virtual void on_share_event() = 0;
  };
  using Place = std::list<Waiter*>::iterator;

  SharePartition(Node& node, io::Executor& home, Stats& stats, BatchCache& cache,
                 std::shared_ptr<Dropped> dropped, const std::string& group,
                 std::shared_ptr<Partition> partition, ConfigPtr config);

  const std::shared_ptr<Partition>& partition() const { return log_->partition(); }
  StoredWindow& state() { return *state_; }
  Now now() const { return {home_.now(), node_.clock.wall_ms()}; }
  // Takes note of the time, the log's bounds and its leader.
  void refresh();
  void schedule();
  void close() { state_->close({wire::ErrorCode::kNotLeaderOrFollower, {}}); }
  // Prepares for a request that has just arrived.
  void on_request(const Request& request);
  // The owner calls this about once a second. It returns false if the object is no longer needed.
  bool sweep(bool is_in_use);

  // A request should wait for what is under way before it reports that there are no records.
  bool is_busy() const;
  bool may_offer() const;
  // Returns records that the caller may acquire at once. may_offer() must be true.
  std::expected<LogSource::Found, wire::Error> find(const Allowance& allowance);
  // Returns an error if the next record has been waiting for the bucket for long.
  wire::Error download_problem();
  base::Bytes excerpt(const LogSource::Found& found) { return log_->excerpt(found); }
  // It is as of the last sweep() or describe().
  const BacklogAge& age() const { return age_; }
  Description describe(bool omits_ranges);
  bool is_blocked_by_dead_letters() const;

  Place add_waiter(Waiter& waiter) { return waiters_.insert(waiters_.end(), &waiter); }
  void remove_waiter(Place place) { waiters_.erase(place); }
  // Lets the waiters take what is available, before a request that came after them does.
  void offer();

 private:
  void run();
  void run_dead_letters(Window& window);
  void pass_undeliverable();

  Node& node_;
  io::Executor& home_;
  Stats& stats_;
  const std::shared_ptr<Dropped> dropped_;
  BacklogAge age_;
  std::shared_ptr<LogSource> log_;
  std::unique_ptr<StoredWindow> state_;
  std::unique_ptr<DeadLetterFeed> dead_letters_;
  std::uint64_t dead_letters_generation_ = 0;
  std::list<Waiter*> waiters_;
  base::Timer timer_;
  bool is_scheduled_ = false;
  bool has_news_ = false;   // Every waiter has to look again.
  bool is_paused_ = false;  // The last find() ended early, for the disk or for other work.
  std::optional<base::Offset> passed_to_;  // pass_undeliverable() can get no further from here.
  base::Instant used_at_{};
  base::Instant sessionless_until_{};  // A request without a session may wait until then.
  io::TaskScope scope_;
};

}  // namespace broker::share
