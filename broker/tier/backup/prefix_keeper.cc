#include "broker/tier/backup/prefix_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/level.h"

namespace broker::tier {
namespace {

using meta::RestoreStage;

// Two confirmations in a row may fail before a broker stops writing.
constexpr int kConfirmationsPerTimeout = 3;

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
  const Try<void> good = co_await advance(calls_.node().image());
  if (good) co_return calls_.owner_timeout() / kConfirmationsPerTimeout;
  if (good.error().retriable) {
    ownership_.explain("The broker cannot confirm that its cluster owns " + calls_.location() +
                       ": " + good.error().what);
  } else {
    ownership_.revoke(good.error().what);
  }
  co_return std::unexpected(good.error());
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
  if (bucket->superseded) {
    co_return give_up("A restored cluster has taken over " + calls_.location() +
                      ", so this cluster never writes there again.");
  }
  if (bucket->generation > 0) co_return co_await confirm(image);
  if (bucket->restore_stage != RestoreStage::kRequested) co_return co_await claim(image);
  ownership_.explain("The restore has not taken over " + calls_.location() + " yet.");
  co_return Try<void>();
}

io::Task<Try<void>> PrefixKeeper::record_location(meta::ImagePtr image) {
  const config::TierConfig& config = calls_.config();
  meta::Bucket next{.name = config.bucket, .prefix = config.prefix};
  std::optional<meta::Bucket> former;
  if (image->bucket() != nullptr) former = *image->bucket();
  if (former && !is_configured_location(&*former, config)) {
    const std::string mismatch = "The cluster uses s3://" + former->name + "/" + former->prefix +
                                 ", but this broker is configured with " + calls_.location() + ".";
    const meta::Topic* tiered = any_tiered_topic(*image);
    if (former->generation > 0 && (tiered != nullptr || former->is_restoring())) {
      co_return give_up(mismatch + " Correct moldau.s3.bucket and moldau.s3.prefix, which cannot " +
                        "change while " +
                        (tiered != nullptr ? "a topic such as " + tiered->name + " is tiered."
                                           : "a restore is under way."));
    }
    if (has_agreed_) co_return give_up(mismatch + " Restart it with the new settings.");
    if (former->restore_stage == RestoreStage::kDone) next.restore_stage = RestoreStage::kDone;
  }
  next.owner_id = former ? former->owner_id : base::Uuid::random(calls_.client().random());
  if (should_begin_restore(*image, config)) next.restore_stage = RestoreStage::kRequested;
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
  co_return co_await calls_.replace(*image->bucket(), std::move(next));
}

// A lease counts from a heartbeat that was in the bucket before a listing that showed no successor.
// A successor therefore sees that heartbeat, and waits for its end.
io::Task<Try<void>> PrefixKeeper::confirm(meta::ImagePtr image) {
  const meta::Bucket& bucket = *image->bucket();
  const base::Duration timeout = calls_.owner_timeout();
  base::Instant began = calls_.client().now();
  auto owners = co_await calls_.list_owners(bucket.owner_id);
  if (!owners) co_return std::unexpected(owners.error());
  if (!owners->is_owner()) co_return co_await on_not_owner(image, std::move(*owners));
  base::Duration left = owners->own()->lease_left_at_least(timeout);
  // One broker's heartbeat serves them all.
  if (left <= timeout - timeout / kConfirmationsPerTimeout) {
    began = calls_.client().now();
    left = timeout;
    const auto written = co_await calls_.put(owner_key(bucket.prefix, owners->own()->name),
                                             encode_owner_timeout(timeout));
    if (!written) co_return written;
    owners = co_await calls_.list_owners(bucket.owner_id);
    if (!owners) co_return std::unexpected(owners.error());
    if (!owners->is_owner()) co_return co_await on_not_owner(image, std::move(*owners));
  }
  const auto current = calls_.node().image();
  if (is_configured_location(current->bucket(), calls_.config()) &&
      current->bucket()->generation == bucket.generation && !current->bucket()->superseded) {
    ownership_.locate(bucket.generation);
    ownership_.grant(began + left);
  }
  co_return Try<void>();
}

io::Task<Try<void>> PrefixKeeper::on_not_owner(meta::ImagePtr image, Owners owners) {
  meta::Bucket next = *image->bucket();
  if (owners.own() != nullptr) {
    const std::string why = calls_.location() + " was taken over by " +
                            describe_owner(owners.owner()->name) +
                            ", so this cluster never writes there again.";
    ownership_.revoke(why);
    next.superseded = true;
    // If this fails, the next confirmation finds the successor again.
    std::ignore = co_await calls_.replace(*image->bucket(), std::move(next));
    co_return give_up(why);
  }
  if (owners.owner() == nullptr) {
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
