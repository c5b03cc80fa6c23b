#include "broker/tier/backup/prefix_moves.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/tier/backup/newer_backups.h"
#include "broker/tier/backup/prefix_history.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"

namespace broker::tier {
namespace {

std::string describe_lost_prefix(const BucketCalls& calls, const meta::Bucket& bucket,
                                 const OwnerObject* owner) {
  std::string why = bucket.access == meta::BucketAccess::kClone
                        ? "This cluster is a clone of the one that writes to " + calls.location() +
                              ", so it only reads there."
                        : calls.location() + " was taken over by " +
                              (owner != nullptr ? describe_owner(owner->name) : "another cluster") +
                              ", so this cluster never writes there again by itself.";
  if (owner == nullptr) return why;
  return why +
         " Taking the prefix leaves the other cluster's records behind, whereas a restore keeps "
         "them. To take it, restart a broker with "
         "moldau.s3.take.over.generation=" +
         std::to_string(owner->name.generation) + ".";
}

// Brokers of earlier releases would not find the cluster's objects afterwards.
Try<void> check_level_for(const std::string& key, const BucketCalls& calls) {
  if (calls.node().image()->level() >= base::kLossLevel) return {};
  return give_up(key + " needs feature version " + std::to_string(base::kLossLevel) +
                 ": see `moldau cluster upgrade status`.");
}

// Prepares the claim of a new generation, under an ID that the cluster's clones do not have.
void leave_generation(meta::Bucket& bucket, const Owners& owners, base::Random& random) {
  if (!has_left_generation(bucket))
    bucket.ancestors.insert(bucket.ancestors.begin(), {.generation = bucket.generation});
  // Leader epochs do not tell the records of two clones apart, so the time has to.
  const auto later = owners.sessions.upper_bound(bucket.session);
  if (later != owners.sessions.end()) {
    base::WallMs& until_ms = bucket.ancestors.front().until_ms;
    until_ms = until_ms == 0 ? later->second : std::min(until_ms, later->second);
  }
  bucket.owner_id = base::Uuid::random(random);
  bucket.access = meta::BucketAccess::kOwner;
  bucket.superseded = true;
}

}  // namespace

bool is_moved_from(const meta::Bucket& bucket, const config::TierConfig& config) {
  const std::string location = bucket.name + "/" + bucket.prefix;
  return location == config.moved_from || location == config.moved_from + "/";
}

io::Task<Try<void>> move_to_copy(BucketCalls& calls, meta::Bucket bucket, base::Uuid session) {
  CO_RETURN_IF_ERROR(check_level_for("moldau.s3.moved.from", calls));
  const auto owners = co_await calls.list_owners(bucket.owner_id);
  CO_RETURN_IF_ERROR(owners);
  if (owners->own() == nullptr || owners->own()->name.generation != bucket.generation) {
    co_return give_up(calls.location() + " is no copy of " +
                      calls.config().location_of(bucket.name, bucket.prefix) +
                      ", because the cluster's owner object is missing there. Copy all objects.");
  }
  meta::Bucket next = bucket;
  next.name = calls.config().bucket;
  next.prefix = calls.config().prefix;
  if (const auto backup = parse_backup_key(bucket.prefix, bucket.restore_backup))
    next.restore_backup = backup_key(next.prefix, *backup);
  if (bucket.access == meta::BucketAccess::kClone)
    leave_generation(next, *owners, calls.client().random());
  next.session = session;
  co_return co_await calls.replace(std::move(bucket), std::move(next));
}

// The config names the generation that it ends, so it does nothing if it is forgotten.
io::Task<Try<void>> take_prefix_back(BucketCalls& calls, PrefixClaim& claim, meta::Bucket bucket) {
  const auto owners = co_await calls.list_owners(bucket.owner_id);
  const OwnerObject* owner = owners ? owners->owner() : nullptr;
  if (owner == nullptr) co_return give_up(describe_lost_prefix(calls, bucket, owner));
  const bool has_won = owners->is_owner() && owner->name.generation > bucket.generation;
  const bool is_told = owner->name.generation == calls.config().take_over_generation;
  const bool is_moved_clone = !calls.config().moved_from.empty() && bucket.superseded &&
                              owners->own() == nullptr &&
                              owner->name.generation == bucket.generation;
  if (!has_won && !is_told && !is_moved_clone)
    co_return give_up(describe_lost_prefix(calls, bucket, owner));
  CO_RETURN_IF_ERROR(check_level_for("moldau.s3.take.over.generation", calls));
  meta::Bucket next = bucket;
  if (!has_won &&
      (owners->own() != nullptr || !bucket.superseded || !has_left_generation(bucket))) {
    leave_generation(next, *owners, calls.client().random());
    co_return co_await calls.replace(std::move(bucket), std::move(next));
  }
  using enum PrefixClaim::Mode;
  const auto generation = co_await claim.take(bucket.owner_id, is_told ? kFromAnyone : kIfStopped);
  CO_RETURN_IF_ERROR(generation);
  CO_RETURN_IF_ERROR(co_await report_newer_backups(calls, bucket, *generation - 1));
  if (MUTANT("tier-way-back-forgets-generation")) next.ancestors.clear();
  next.generation = *generation;
  next.restored_ms = calls.node().clock.wall_ms();
  next.superseded = false;
  next.session = next.join_request = {};
  co_return co_await calls.replace(std::move(bucket), std::move(next));
}

}  // namespace broker::tier
