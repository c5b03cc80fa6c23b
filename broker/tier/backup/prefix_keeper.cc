#include "broker/tier/backup/prefix_keeper.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>

#include "broker/membership/loss_reports.h"
#include "broker/tier/backup/newer_backups.h"
#include "broker/tier/backup/prefix_moves.h"
#include "broker/tier/core/backup_comparison.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/io/task_scope.h"

namespace broker::tier {
namespace {

using meta::RestoreStage;

// A broker that is no member yet looks at the heartbeat this often.
constexpr int kLooksPerTimeout = 6;
// A request that hangs does not delay the next heartbeats, up to this many.
constexpr int kBeatsUnderWayMax = 4;

// The two live brokers with the lowest IDs take turns. Each of them alone renews the heartbeat
// within the timeout, because a turn lasts 5/12 of it.
bool has_turn_to_beat(const meta::Image& image, base::BrokerId self, std::int64_t turn) {
  std::int64_t below = 0;
  bool is_alone = true;
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self || !broker->live()) continue;
    is_alone = false;
    if (id < self) ++below;
  }
  return is_alone || below == turn % 2;
}

const meta::Topic* any_tiered_topic(const meta::Image& image) {
  for (const auto& [name, topic] : image.topics()) {
    if (topic->is_tiered()) return topic.get();
  }
  return nullptr;
}

}  // namespace

bool is_configured_location(const meta::Bucket* bucket, const config::TierConfig& config) {
  return bucket != nullptr && bucket->name == config.bucket && bucket->prefix == config.prefix;
}

bool should_begin_restore(const meta::Image& image, const config::TierConfig& config) {
  if (!config.restore || image.level() < base::kTierLevel || !image.topics().empty()) return false;
  const meta::Bucket* bucket = image.bucket();
  if (bucket == nullptr) return true;
  if (!is_configured_location(bucket, config)) return bucket->restore_stage != RestoreStage::kDone;
  return bucket->restore_stage == RestoreStage::kNone && bucket->generation == 0;
}

io::Task<Try<base::Duration>> PrefixKeeper::step() {
  is_waiting_ = false;
  const Try<void> good = co_await advance(calls_.node().image());
  ownership_.set_bucket_failing(!good && good.error().code == kBucketRequestFailed);
  if (good) succeeded_at_ = calls_.client().now();
  is_in_outage_ = !good && (ownership_.is_bucket_failing() || !good.error().retriable) &&
                  calls_.client().now() - succeeded_at_ >= calls_.owner_timeout() / 3;
  update_hold();
  if (good) {
    if (!ownership_.may_write()) store_.refuse_waiting(ownership_.problem());
    co_return is_waiting_ ? calls_.owner_timeout() / kLooksPerTimeout : confirmation_interval();
  }
  std::string why = good.error().what;
  if (good.error().retriable) {
    why = "The broker cannot confirm that its cluster owns " + calls_.location() + ": " + why;
    ownership_.explain(why);
    ownership_.shorten(calls_.client().now() + calls_.owner_timeout() * 2 / 3);
  } else {
    ownership_.revoke(why);
    confirmed_.reset();
  }
  store_.refuse_waiting(why);
  co_return std::unexpected(good.error());
}

// The first member has compared the metadata with the newest backup. During an outage, nothing
// tells a snapshot from a restart on other machines, whose disks need retention.
void PrefixKeeper::update_hold() {
  const Node& node = calls_.node();
  const meta::ImagePtr image = node.image();
  const meta::Bucket* bucket = image->bucket();
  const bool is_joining = bucket != nullptr && bucket->generation > 0 && !bucket->superseded &&
                          bucket->access == meta::BucketAccess::kOwner &&
                          !session_.is_member(*bucket);
  const auto holds = [](const meta::Loss& loss) { return holds_deletions(loss); };
  ownership_.hold_deletions((is_joining && !is_in_outage_) ||
                            std::ranges::any_of(node.loss_reports->unrecorded(), holds) ||
                            holds_deletions(*node.image()));
}

// Writes get their own lease, so this only decides how soon an idle broker reports a successor.
base::Duration PrefixKeeper::confirmation_interval() const {
  const base::Duration timeout = calls_.owner_timeout();
  const std::int64_t backup_ms =
      std::min(calls_.config().backup_interval_ms, 2 * calls_.config().owner_timeout_ms);
  return std::max<base::Duration>(3 * std::chrono::milliseconds(backup_ms), timeout / 3);
}

bool PrefixKeeper::is_member(const meta::Image& image) const {
  const meta::Bucket* bucket = image.bucket();
  return is_configured_location(bucket, calls_.config()) && bucket->generation > 0 &&
         !bucket->superseded && bucket->access == meta::BucketAccess::kOwner &&
         session_.is_member(*bucket);
}

io::Task<Try<void>> PrefixKeeper::advance(meta::ImagePtr image) {
  if (image->level() < base::kTierLevel) {
    co_return give_up("The bucket is not used before the cluster has feature version " +
                      std::to_string(base::kTierLevel) +
                      " (moldau.version): see `moldau cluster upgrade status`.");
  }
  const meta::Bucket* bucket = image->bucket();
  if (!is_configured_location(bucket, calls_.config()) ||
      should_begin_restore(*image, calls_.config())) {
    co_return co_await record_location(image);
  }
  has_agreed_ = true;
  if (bucket->access == meta::BucketAccess::kReadOnly) {
    ownership_.revoke("This cluster is a drill, and only reads " + calls_.location() + ".");
    co_return Try<void>();
  }
  if (bucket->restore_stage == RestoreStage::kRequested) {
    ownership_.explain("The restore has not taken over " + calls_.location() + " yet.");
    co_return Try<void>();
  }
  if (calls_.config().restore_read_only) {
    if (bucket->generation > 0 && bucket->access == meta::BucketAccess::kOwner &&
        !bucket->superseded)
      std::ignore = co_await become_clone(image);
    co_return give_up("This cluster only reads " + calls_.location() +
                      ", because moldau.s3.restore.read.only is set.");
  }
  if (bucket->generation == 0) co_return co_await claim(image);
  if (bucket->superseded || bucket->access != meta::BucketAccess::kOwner)
    co_return co_await take_prefix_back(calls_, claim_, *bucket);
  if (!session_.is_member(*bucket)) co_return co_await join(image);
  co_return co_await confirm(image);
}

io::Task<Try<void>> PrefixKeeper::record_location(meta::ImagePtr image) {
  const config::TierConfig& config = calls_.config();
  meta::Bucket next{.name = config.bucket, .prefix = config.prefix};
  std::optional<meta::Bucket> former;
  if (image->bucket() != nullptr) former = *image->bucket();
  if (former && !is_configured_location(&*former, config)) {
    const std::string mismatch = "The cluster uses " +
                                 config.location_of(former->name, former->prefix) +
                                 ", but this broker is configured with " + calls_.location() + ".";
    if (has_agreed_) co_return give_up(mismatch + " Restart it with the new settings.");
    if (former->generation > 0) {
      if (former->is_restoring() || former->access == meta::BucketAccess::kReadOnly) {
        co_return give_up(mismatch +
                          " Correct moldau.s3.bucket and moldau.s3.prefix, which cannot change "
                          "during a restore or in a drill.");
      }
      if (is_moved_from(*former, config))
        co_return co_await move_to_copy(calls_, *former, session_.vacant_session(*former));
      if (const meta::Topic* tiered = any_tiered_topic(*image)) {
        co_return give_up(mismatch + " A topic such as " + tiered->name +
                          " is tiered, so correct moldau.s3.bucket and moldau.s3.prefix, or copy "
                          "all objects and set moldau.s3.moved.from=" +
                          former->name + "/" + former->prefix + ".");
      }
    }
    if (former->restore_stage == RestoreStage::kDone) next.restore_stage = RestoreStage::kDone;
  }
  if (former) next.backup_mark = former->backup_mark;
  next.owner_id = former ? former->owner_id : base::Uuid::random(calls_.client().random());
  if (should_begin_restore(*image, config)) next.restore_stage = RestoreStage::kRequested;
  if (next.is_restoring() && config.restore_read_only && image->level() >= base::kLossLevel)
    next.access = meta::BucketAccess::kReadOnly;
  co_return co_await calls_.replace(std::move(former), std::move(next));
}

io::Task<Try<void>> PrefixKeeper::claim(meta::ImagePtr image) {
  const config::TierConfig& config = calls_.config();
  meta::Bucket next = *image->bucket();
  // Controllers that were restored to a time before the record have forgotten the owner ID.
  if (config.restore_force && !config.restore && !image->topics().empty()) {
    const auto owners = co_await calls_.list_owners(next.owner_id);
    if (!owners) co_return std::unexpected(owners.error());
    if (owners->owner() != nullptr && owners->owner()->name.cluster_id == image->cluster_id())
      next.owner_id = owners->owner()->name.owner_id;
  }
  auto generation = co_await claim_.take(next.owner_id, PrefixClaim::Mode::kIfUnused);
  if (!generation) {
    if (!generation.error().retriable && config.restore)
      generation.error().what += " This cluster was not restored, because it has topics.";
    co_return std::unexpected(generation.error());
  }
  next.generation = *generation;
  // If the prefix has been used with this owner ID, a clone may be using it now.
  const auto backups = co_await calls_.list_backups(1);
  CO_RETURN_IF_ERROR(backups);
  if (!backups->empty() && image->level() >= base::kLossLevel)
    next.session = session_.vacant_session(next);
  co_return co_await calls_.replace(*image->bucket(), std::move(next));
}

io::Task<Try<void>> PrefixKeeper::join(meta::ImagePtr image) {
  const meta::Bucket& bucket = *image->bucket();
  const bool has_sessions = image->level() >= base::kLossLevel;
  ownership_.shorten(base::Instant::min());
  confirmed_.reset();
  if (has_sessions && !session_.asked_ms()) {
    const auto asked = co_await session_.ask(bucket);
    is_waiting_ = asked.has_value();
    co_return asked;
  }
  auto owners = co_await calls_.list_owners(bucket.owner_id);
  if (!owners) session_.interrupt();
  CO_RETURN_IF_ERROR(owners);
  if (!owners->is_owner()) co_return co_await on_not_owner(image, std::move(*owners));
  if (!has_sessions) {
    if (!owners->sessions.empty()) co_return co_await become_clone(image);
    CO_RETURN_IF_ERROR(co_await report_newer_backups(calls_, bucket, bucket.generation));
    session_.assume(bucket);
    co_return co_await confirm(image);
  }
  const auto joining = co_await session_.join(bucket, std::move(*owners));
  CO_RETURN_IF_ERROR(joining);
  if (*joining == PrefixSession::Joining::kClone) co_return co_await become_clone(image);
  if (*joining == PrefixSession::Joining::kContested)
    co_return try_later("A clone, or a broker that is cut off from the controllers, writes there.");
  is_waiting_ = true;
  ownership_.explain("The brokers are making sure that no clone writes to " + calls_.location() +
                     ".");
  co_return Try<void>();
}

// A lease counts from a heartbeat that was in the bucket before a listing that showed no successor.
// A successor therefore sees that heartbeat, and waits for its end.
io::Task<Try<void>> PrefixKeeper::confirm(meta::ImagePtr image) {
  const meta::Bucket& bucket = *image->bucket();
  const base::Duration timeout = calls_.owner_timeout();
  const auto is_ours = [&bucket](const Owners& owners) {
    return owners.is_owner() &&
           (owners.newest_session() <= bucket.session || MUTANT("tier-old-session-goes-on"));
  };
  base::Instant began = calls_.client().now();
  auto owners = co_await calls_.list_owners(bucket.owner_id);
  CO_RETURN_IF_ERROR(owners);
  if (!is_ours(*owners)) co_return co_await on_not_owner(image, std::move(*owners));
  base::Duration left = owners->own()->lease_left_at_least(timeout);
  // One broker's heartbeat serves them all.
  if (left < timeout / 2 || !confirmed_ || !written_ ||
      written_->place != session_.heartbeat().place) {
    began = calls_.client().now();
    left = timeout;
    const auto written = co_await beat(owners->own()->name);
    CO_RETURN_IF_ERROR(written);
    owners = co_await calls_.list_owners(bucket.owner_id);
    CO_RETURN_IF_ERROR(owners);
    if (!is_ours(*owners)) co_return co_await on_not_owner(image, std::move(*owners));
  }
  const auto current = calls_.node().image();
  if (!is_member(*current) || current->bucket()->generation != bucket.generation)
    co_return Try<void>();
  confirmed_ = owners->own()->name;
  ownership_.locate(bucket.generation);
  ownership_.grant(began + confirmation_interval() + timeout * 2 / 3);
  store_.set_lease(began + left);
  co_return Try<void>();
}

io::Task<Try<void>> PrefixKeeper::beat(OwnerName name) {
  const Heartbeat heartbeat = session_.heartbeat();
  const auto written =
      co_await calls_.put(owner_key(calls_.config().prefix, name), encode_heartbeat(heartbeat));
  written_ = written ? std::optional(heartbeat) : std::nullopt;
  co_return written;
}

// Such a heartbeat only shows that the cluster runs. It gives no lease, so it needs no listing.
io::Task<void> PrefixKeeper::keep_beating() {
  const Node& node = calls_.node();
  const std::int64_t turn_ms = calls_.config().owner_timeout_ms * 5 / 12;
  io::TaskScope beats;
  for (std::int64_t last_turn = -1;;) {
    co_await io::pause_for(calls_.home(),
                           std::chrono::milliseconds(turn_ms - node.clock.wall_ms() % turn_ms));
    const std::int64_t turn = node.clock.wall_ms() / turn_ms;
    const auto image = node.image();
    if (std::exchange(last_turn, turn) == turn || !confirmed_ || !is_member(*image)) continue;
    const bool is_due =
        beats_under_way_ > 0 || !written_ || has_turn_to_beat(*image, node.broker_id, turn);
    if (is_due && beats_under_way_ < kBeatsUnderWayMax) beats.spawn(beat_unasked(*confirmed_));
  }
}

io::Task<void> PrefixKeeper::beat_unasked(OwnerName name) {
  ++beats_under_way_;
  const auto written = co_await beat(name);
  --beats_under_way_;
  if (!written) wake_();
}

io::Task<Try<void>> PrefixKeeper::become_clone(meta::ImagePtr image) {
  const std::string why =
      "A cluster with a copy of the same volumes has written to " + calls_.location() + ".";
  ownership_.revoke(why);
  confirmed_.reset();
  if (image->level() < base::kLossLevel) {
    co_return give_up(why +
                      " To find out whether it still runs, this cluster needs feature version " +
                      std::to_string(base::kLossLevel) + ": see `moldau cluster upgrade status`.");
  }
  meta::Bucket next = *image->bucket();
  next.access = meta::BucketAccess::kClone;
  // What the other cluster uploads from now on is no part of this one's history.
  const base::WallMs until_ms = session_.asked_ms().value_or(calls_.node().clock.wall_ms() +
                                                             calls_.config().owner_timeout_ms);
  next.ancestors.insert(next.ancestors.begin(), {next.generation, until_ms});
  co_return co_await calls_.replace(*image->bucket(), std::move(next));
}

io::Task<Try<void>> PrefixKeeper::on_not_owner(meta::ImagePtr image, Owners owners) {
  if (owners.is_owner()) co_return co_await become_clone(image);
  confirmed_.reset();
  meta::Bucket next = *image->bucket();
  if (owners.own() != nullptr) {
    const std::string why = calls_.location() + " was taken over by " +
                            describe_owner(owners.owner()->name) +
                            ", so this cluster never writes there again by itself.";
    ownership_.revoke(why);
    next.superseded = true;
    // If this fails, the next confirmation finds the successor again.
    std::ignore = co_await calls_.replace(*image->bucket(), std::move(next));
    co_return give_up(why);
  }
  if (owners.owner() == nullptr || owners.owner()->name.generation < next.generation) {
    const auto is_taken = co_await claim_.take_again(next.owner_id, next.generation);
    if (!is_taken) co_return std::unexpected(is_taken.error());
    if (*is_taken) co_return try_later("Its owner object was missing, and has been written again.");
  }
  const std::string why = "The cluster's owner object is missing from " + calls_.location() +
                          ". Either moldau.s3.endpoint leads to another bucket than before, or "
                          "the objects were deleted.";
  if (any_tiered_topic(*image) != nullptr || next.is_restoring()) co_return give_up(why);
  // No records are lost, so the cluster begins again.
  ownership_.revoke(why);
  next.generation = 0;
  next.ancestors.clear();
  next.restore_backup.clear();
  co_return co_await calls_.replace(*image->bucket(), std::move(next));
}

}  // namespace broker::tier
