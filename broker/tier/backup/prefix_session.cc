#include "broker/tier/backup/prefix_session.h"

#include <algorithm>

#include "broker/membership/loss_reports.h"
#include "broker/tier/backup/newer_backups.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/text/when.h"

namespace broker::tier {

void PrefixSession::follow(const meta::Bucket& bucket) {
  // A process that runs while its cluster gets the prefix is no clone of that owner.
  if (bucket.superseded || bucket.access != meta::BucketAccess::kOwner) {
    session_ = base::Uuid();
  } else if (bucket.generation == 0 || (asked_ms_ && bucket.join_request.is_zero())) {
    session_ = bucket.session;
  } else {
    return;
  }
  asked_ms_.reset();
}

bool PrefixSession::is_member(const meta::Bucket& bucket) const {
  return session_ == bucket.session || MUTANT("tier-clone-is-a-member");
}

// A request that is in the record already may be in a clone's record too, so it is replaced.
io::Task<Try<void>> PrefixSession::ask(meta::Bucket bucket) {
  meta::Bucket next = bucket;
  next.join_request = base::Uuid::random(calls_.client().random());
  const auto asked = co_await calls_.replace(std::move(bucket), std::move(next));
  CO_RETURN_IF_ERROR(asked);
  asked_ms_ = calls_.node().clock.wall_ms();
  watch_.forget();
  follow(*calls_.node().image()->bucket());
  co_return asked;
}

io::Task<Try<PrefixSession::Joining>> PrefixSession::join(meta::Bucket bucket, Owners owners) {
  const OwnerObject owner = *owners.own();
  const base::Uuid newest = owners.newest_session();
  const auto heartbeat = co_await watch_.read(owner);
  CO_RETURN_IF_ERROR(heartbeat);
  const bool has_begun = newest == bucket.session && newest.low == bucket.join_request.low;
  // This process has locked the directory, so it is the successor of the one that wrote this.
  const bool is_in_place = !place_.empty() && heartbeat->place == place_ &&
                           heartbeat->session == bucket.session && newest <= bucket.session;
  Try<void> good;
  if (has_begun || is_in_place) {
    if (!is_in_place) good = co_await watch_.outwait(owner);
    // The object's time then separates the uploads of the former session from this one's.
    if (!is_in_place && good) good = co_await begin(bucket, newest, *heartbeat);
    if (good) good = co_await report_newer_backups(calls_, bucket, bucket.generation);
    if (good) good = co_await admit_others(std::move(bucket));
    CO_RETURN_IF_ERROR(good);
    co_return Joining::kWaiting;
  }
  const auto is_displaced = co_await was_displaced(bucket, owners);
  CO_RETURN_IF_ERROR(is_displaced);
  if (*is_displaced) co_return Joining::kClone;
  if (std::exchange(newest_seen_, newest) != newest) watch_.interrupt();
  const auto has_stopped = co_await watch_.has_stopped(owner);
  CO_RETURN_IF_ERROR(has_stopped);
  if (*has_stopped && (newest <= bucket.session || report_unknown_session(owners.sessions[newest])))
    good = co_await begin(std::move(bucket), newest, *heartbeat);
  CO_RETURN_IF_ERROR(good);
  if (*has_stopped || !asked_ms_ || watch_.renewal_count() < 2) co_return Joining::kWaiting;
  // This cluster's controllers have had a request all the time. The margin is for unequal clocks.
  const bool has_other_controllers =
      heartbeat->session >= newest &&
      heartbeat->settled_ms > *asked_ms_ + calls_.config().owner_timeout_ms / 3;
  co_return has_other_controllers ? Joining::kClone : Joining::kContested;
}

// A session's object has the heartbeat that it has replaced. If that came from this very directory,
// these volumes are no snapshot of the cluster that went on.
io::Task<Try<bool>> PrefixSession::was_displaced(meta::Bucket bucket, Owners owners) {
  const auto later = owners.sessions.upper_bound(bucket.session);
  if (later == owners.sessions.end() || place_.empty()) co_return false;
  const auto bytes =
      co_await calls_.get(session_key(bucket.prefix, {bucket.owner_id, later->first}));
  CO_RETURN_IF_ERROR(bytes);
  const auto replaced = decode_heartbeat(*bytes);
  co_return replaced && replaced->place == place_;
}

// Returns whether the metadata has the report.
bool PrefixSession::report_unknown_session(base::WallMs began_ms) {
  return calls_.node().loss_reports->record(
      {.kind = meta::LossKind::kApplication,
       .message =
           "Another copy of this cluster's volumes has written to the bucket, last starting at " +
           text::format_when(began_ms) +
           ", and tiered topics continue behind its records. That is expected after a return to "
           "snapshots. If it was a clone, use `moldau topic restore` with a time before it ran."});
}

// The record changes first, so a higher session in the bucket is always another cluster's.
io::Task<Try<void>> PrefixSession::begin(meta::Bucket bucket, base::Uuid newest,
                                         Heartbeat replaced) {
  meta::Bucket next = bucket;
  if (bucket.session.low != bucket.join_request.low || bucket.session < newest)
    next.session = {std::max(bucket.session.high, newest.high) + 1, bucket.join_request.low};
  proto::AlterBucketRequest request;
  if (next != bucket) *request.mutable_next() = meta::record_of(next);
  const auto recorded = co_await calls_.alter(std::move(bucket), std::move(request));
  CO_RETURN_IF_ERROR(recorded);
  co_return co_await calls_.put(session_key(next.prefix, {next.owner_id, next.session}),
                                encode_heartbeat(replaced));
}

io::Task<Try<void>> PrefixSession::admit_others(meta::Bucket bucket) {
  const base::WallMs began_ms = calls_.node().clock.wall_ms();
  proto::AlterBucketRequest request;
  if (!bucket.join_request.is_zero()) {
    meta::Bucket next = bucket;
    next.join_request = {};
    *request.mutable_next() = meta::record_of(next);
  }
  const auto good = co_await calls_.alter(std::move(bucket), std::move(request));
  if (good) settled_ms_ = began_ms;
  co_return good;
}

Heartbeat PrefixSession::heartbeat() const {
  return {.timeout = calls_.owner_timeout(),
          .session = session_.value_or(base::Uuid()),
          .settled_ms = settled_ms_,
          .place = place_};
}

base::Uuid PrefixSession::vacant_session(const meta::Bucket& bucket) {
  return {bucket.session.high + 1, calls_.client().random().next()};
}

}  // namespace broker::tier
