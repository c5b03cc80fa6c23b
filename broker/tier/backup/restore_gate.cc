#include "broker/tier/backup/restore_gate.h"

#include <string>
#include <utility>

#include "broker/tier/backup/prefix_claim.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"

namespace broker::tier {
namespace {

constexpr const char* kRefusedRestoreAdvice =
    " For a drill, set moldau.s3.restore.read.only=true. To replace that cluster, stop it and "
    "restore into empty data directories, or set moldau.s3.restore.force=true.";

}  // namespace

io::Task<Try<void>> restore_if_allowed(BucketCalls& calls, Restorer& restorer,
                                       meta::Bucket bucket) {
  const config::TierConfig& config = calls.config();
  if (bucket.restore_stage != meta::RestoreStage::kRequested)
    co_return co_await restorer.step(std::move(bucket));
  meta::Bucket next = bucket;
  if (config.restore_read_only) {
    if (calls.node().image()->level() < base::kLossLevel) {
      co_return give_up("moldau.s3.restore.read.only needs feature version " +
                        std::to_string(base::kLossLevel) + ".");
    }
    next.access = meta::BucketAccess::kReadOnly;
  }
  const bool is_withdrawn = !config.restore && calls.node().config.controller_quorum_voters.empty();
  if (config.restore_read_only || config.restore_force || is_withdrawn) next.superseded = false;
  if (next != bucket) co_return co_await calls.replace(std::move(bucket), std::move(next));
  if (bucket.superseded) {
    co_return give_up(
        calls.location() +
        " belongs to another cluster, which is still running or was when this restore began." +
        kRefusedRestoreAdvice);
  }
  const auto good = co_await restorer.step(bucket);
  if (good || good.error().code != kOwnerIsRunning) co_return good;
  next.superseded = !MUTANT("tier-refusal-is-forgotten");
  const auto recorded = co_await calls.replace(std::move(bucket), std::move(next));
  CO_RETURN_IF_ERROR(recorded);
  co_return give_up(good.error().what + kRefusedRestoreAdvice);
}

}  // namespace broker::tier
