// MirrorSet: how it finds that the source has other records in a leader epoch of the mirror's, as
// it does after a restore of its disks. The epochs cannot show that, so it compares one batch.
#include <algorithm>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"

namespace broker {

MirrorFeed::Comparison MirrorSet::comparison_for(Items::iterator at) {
  using enum MirrorFeed::Comparison;
  Item& item = at->second;
  const Partition::Bounds bounds = item.partition->bounds();
  if (bounds.start == bounds.end || MUTANT("link-trusts-reused-epochs")) {
    item.is_epoch_reused = false;
    return kNever;
  }
  if (item.is_epoch_reused) return kBeforeAgreeing;
  if (item.compared_end == bounds.end) return kNever;
  // An idle partition costs no read, which might have to come from a bucket.
  return has_stored_truncation(at) ? kBeforeAgreeing : kBeforeAppending;
}

io::Task<void> MirrorSet::compare_batch(Items::iterator at, base::Offset end) {
  enter(at, Phase::kAsking);
  const Asked asked = question_for(at);
  const auto partition = at->second.partition;
  // The pause lets the step end that has started this.
  co_await io::pause_for(home(), base::Duration{});
  const CheckRead read{.from = end - 1, .deadline = home().now() + kComparisonTimeout};
  const Identity ours = co_await read_own_identity(asked, partition, read);
  Identity theirs = ours;
  if (ours && *ours) theirs = co_await fetch_identity(asked, read);
  at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  Item& item = at->second;
  // An outage of a bucket must not stop the copying of new records.
  if (!theirs) {
    node_.diag.warn("link", "a mirror could not compare its last batch with the source's",
                    {{"link", link_.name},
                     {"partition", partition->name().to_string()},
                     {"error", theirs.error().what}});
  }
  // An earlier leader has seen a loss that the epochs no longer show.
  if (end == partition->bounds().end && has_stored_truncation(at)) item.is_epoch_reused = true;
  const auto own = ours.value_or(std::nullopt);
  if (const auto other = theirs.value_or(std::nullopt); own && other)
    item.is_epoch_reused = own->differs_from(*other).value_or(item.is_epoch_reused);
  if (item.is_epoch_reused) co_return on_reused_epoch(at);
  item.compared_end = end;
  enter(at, Phase::kWaiting);
}

io::Task<MirrorSet::Identity> MirrorSet::read_own_identity(Asked asked,
                                                           std::shared_ptr<Partition> partition,
                                                           CheckRead read) {
  const base::Offset offset = read.from;
  const Partition::Bounds bounds = partition->bounds();
  if (offset < std::max(bounds.start, bounds.local_start)) {
    // No consumer can read during a resync.
    if (offset < bounds.start || bounds.is_resyncing) co_return std::nullopt;
    read.is_source = false;
    co_return co_await fetch_identity(std::move(asked), read);
  }
  const auto slice = partition->try_log([&](Log& log) {
    return log.read({.from = offset,
                     .upper_bound = log.end_offset(),
                     .bytes_max = 1,
                     .at_least_one_batch = true,
                     .may_block = true});
  });
  if (!slice || !*slice || (*slice)->bytes.length == 0) co_return std::nullopt;
  auto identify = [bytes = (*slice)->bytes, offset]() -> Identity {
    base::Bytes batch(bytes.length);
    const auto done = bytes.file->read_at(batch, bytes.position);
    if (!done) return std::unexpected(client::Error{.what = done.error().what});
    return identify_batch(batch, offset);
  };
  co_return co_await io::run_blocking(home(), std::move(identify));
}

// It polls, because a fetch that waited for a bucket would delay those of all other partitions.
io::Task<MirrorSet::Identity> MirrorSet::fetch_identity(Asked asked, CheckRead read) {
  client::Error error = admin::missing_from_response(read.subject());
  while (home().now() + kComparisonPause < read.deadline &&
         find(asked.key, asked.turn) != items_.end()) {
    const auto answer = co_await fetch_for_check(asked, read);
    if (!answer) {
      error = answer.error();
    } else if ((*answer)->error_code == wire::ErrorCode::kOffsetOutOfRange) {
      co_return std::nullopt;
    } else if (const auto good = admin::accepted(read.subject(), (*answer)->error_code); !good) {
      error = good.error();
    } else if (!(*answer)->records.bytes.empty()) {
      co_return identify_batch((*answer)->records.bytes, read.from);
    }
    co_await io::pause_for(home(), kComparisonPause);
  }
  co_return std::unexpected(std::move(error));
}

// A follower that misses a truncation could not find it by the epochs either, so the log is
// emptied.
void MirrorSet::on_reused_epoch(Items::iterator at) {
  constexpr const char* kMessage =
      "The source has lost records that the mirror has, and its leader epochs do not show which, "
      "as after a restore of its disks. Run `moldau link resync` to drop all records here and copy "
      "the source's again, or `moldau link failover` to keep them.";
  Item& item = at->second;
  item.is_epoch_reused = true;
  if (!item.is_in(meta::MirrorState::kResyncing)) return halt_as_truncated(at, kMessage);
  set_problem(item, proto::MirrorPartitionStatus::TRUNCATED, kMessage);
  const base::Offset start = item.partition->bounds().start;
  drop(at, start, StartsOver{start});
}

}  // namespace broker
