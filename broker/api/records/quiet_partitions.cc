#include "broker/api/records/quiet_partitions.h"

#include <utility>

#include "broker/api/records/fetch.h"
#include "common/base/mutant.h"

namespace broker::api {

std::shared_ptr<QuietPartitions> QuietPartitions::of(const std::shared_ptr<FetchSession>& session,
                                                     Reactor& reactor, base::Duration interval) {
  if (auto known = session->listener.lock())
    return std::static_pointer_cast<QuietPartitions>(known);
  auto created = std::make_shared<QuietPartitions>(session, reactor, interval);
  session->listener = created;
  created->schedule_interval();
  return created;
}

QuietPartitions::QuietPartitions(const std::shared_ptr<FetchSession>& session, Reactor& reactor,
                                 base::Duration interval)
    : session_(session), reactor_(reactor), interval_(interval) {}

void QuietPartitions::begin_fetch(const ReadRequest::Follower& follower) {
  if (const auto overtaken = std::exchange(waiting_, nullptr)) overtaken->run_soon();
  const bool is_same = follower.id == follower_id_ && follower.epoch == follower_epoch_;
  follower_id_ = follower.id;
  follower_epoch_ = follower.epoch;
  const bool is_due = !std::exchange(was_used_, true) && !MUTANT("quiet-partitions-are-never-read");
  if (const auto session = session_.lock(); session && (is_due || !is_same)) session->wake_all();
}

bool QuietPartitions::add(const FetchTarget& target, const std::shared_ptr<Partition>& partition) {
  const auto session = session_.lock();
  if (is_new_ || session == nullptr) return false;
  const auto tag = reinterpret_cast<std::uintptr_t>(partition.get());
  if (const auto known = watched_.find(tag); known != watched_.end()) {
    // An event for an earlier partition at this address may be on its way.
    if (known->second.partition.expired() || known->second.key != target.key) return false;
  } else {
    if (partition->await_written(base::Offset(target.fetch_offset), base::Offset(INT64_MAX),
                                 reactor_.executor, shared_from_this(), tag)) {
      return false;
    }
    watched_.emplace(tag, Watched{target.key, partition});
  }
  session->make_quiet(target.key);
  return true;
}

void QuietPartitions::stop_waiting(const FetchOperation& fetch) {
  if (waiting_.get() == &fetch) waiting_ = nullptr;
}

void QuietPartitions::on_partition_event(std::uint64_t tag, wire::ErrorCode) {
  const auto watched = watched_.extract(tag);
  const auto session = session_.lock();
  if (watched.empty() || session == nullptr) return;
  FetchTarget* target = session->wake(watched.mapped().key);
  if (target == nullptr || waiting_ == nullptr || MUTANT("quiet-partitions-wake-no-fetch")) return;
  waiting_->include(*target, watched.mapped().partition.lock());
}

void QuietPartitions::schedule_interval() {
  reactor_.after(interval_, [self = shared_from_this()] { self->on_interval(); });
}

void QuietPartitions::on_interval() {
  is_new_ = false;
  if (std::exchange(was_used_, false) || waiting_ != nullptr) return schedule_interval();
  for (const auto& [tag, watched] : std::exchange(watched_, {})) {
    if (const auto partition = watched.partition.lock()) partition->stop_waiting(this);
  }
  if (const auto session = session_.lock()) {
    session->wake_all();
    session->listener.reset();
  }
}

}  // namespace broker::api
