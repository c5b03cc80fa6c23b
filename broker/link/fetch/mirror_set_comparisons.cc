// MirrorSet: how it finds that the source has other records in a leader epoch of the mirror's, as
// it does after a restore of its disks. The epochs cannot show that, so it compares one batch.
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"

namespace broker {

MirrorFeed::Comparison MirrorSet::comparison_for(Item& item) {
  using enum MirrorFeed::Comparison;
  const Partition::Bounds bounds = item.partition->bounds();
  if (bounds.start == bounds.end || MUTANT("link-trusts-reused-epochs")) {
    item.is_epoch_reused = false;
    return kNever;
  }
  if (item.is_epoch_reused) return kBeforeAgreeing;
  // An idle partition costs no read, which might have to come from a bucket.
  return item.compared_end == bounds.end ? kNever : kBeforeAppending;
}

io::Task<void> MirrorSet::compare_batch(Items::iterator at, base::Offset end) {
  enter(at, Phase::kAsking);
  const Asked asked = question_for(at);
  const CheckRead read{.from = end - 1, .waits = true};
  const Checksum ours = co_await own_checksum(asked, at->second.partition, read.from);
  Checksum theirs = ours;
  if (ours && *ours) theirs = co_await fetch_checksum(asked, read);
  at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  Item& item = at->second;
  if (!theirs && ++item.failed_comparisons < kComparisonAttempts) {
    co_return retry(at, proto::MirrorPartitionStatus::UNAVAILABLE,
                    "The mirror's last batch cannot be compared with the source's: " +
                        theirs.error().what + ".");
  }
  // An outage of a bucket must not stop the copying of new records.
  if (!theirs) {
    node_.diag.warn("link", "a mirror could not compare its last batch with the source's",
                    {{"link", link_.name},
                     {"partition", item.partition->name().to_string()},
                     {"error", theirs.error().what}});
  }
  item.failed_comparisons = 0;
  if (theirs && *theirs) item.is_epoch_reused = *theirs != *ours;
  if (item.is_epoch_reused) co_return on_reused_epoch(at);
  item.compared_end = end;
  enter(at, Phase::kWaiting);
}

io::Task<MirrorSet::Checksum> MirrorSet::own_checksum(Asked asked,
                                                      std::shared_ptr<Partition> partition,
                                                      base::Offset offset) {
  const Partition::Bounds bounds = partition->bounds();
  if (offset < bounds.local_start) {
    // No consumer can read during a resync.
    if (offset < bounds.start || bounds.is_resyncing) co_return std::nullopt;
    const CheckRead read{.is_source = false, .from = offset, .waits = true};
    co_return co_await fetch_checksum(std::move(asked), read);
  }
  const auto slice = partition->try_log([&](Log& log) {
    return log.read({.from = offset,
                     .upper_bound = log.end_offset(),
                     .bytes_max = 1,
                     .at_least_one_batch = true,
                     .may_block = true});
  });
  if (!slice || !*slice || (*slice)->bytes.length == 0) co_return std::nullopt;
  auto read = [bytes = (*slice)->bytes, offset]() -> Checksum {
    base::Bytes batch(bytes.length);
    const auto done = bytes.file->read_at(batch, bytes.position);
    if (!done) return std::unexpected(client::Error{.what = done.error().what});
    return original_checksum(batch, offset);
  };
  co_return co_await io::run_blocking(home(), std::move(read));
}

io::Task<MirrorSet::Checksum> MirrorSet::fetch_checksum(Asked asked, CheckRead read) {
  const auto answer = co_await fetch_for_check(std::move(asked), read);
  CO_RETURN_IF_ERROR(answer);
  if ((*answer)->error_code == wire::ErrorCode::kOffsetOutOfRange) co_return std::nullopt;
  CO_RETURN_IF_ERROR(admin::accepted(read.subject(), (*answer)->error_code));
  const base::BytesView records = (*answer)->records.bytes;
  if (records.empty()) co_return std::unexpected(admin::missing_from_response(read.subject()));
  co_return original_checksum(records, read.from);
}

// A follower that misses a truncation could not find it by the epochs either, so the log is
// emptied.
void MirrorSet::on_reused_epoch(Items::iterator at) {
  constexpr const char* kMessage =
      "The source has lost records that the mirror has, and uses their leader epoch again, as "
      "after a restore of its disks. "
      "Run `moldau link resync` to drop all records here and copy the source's again, or `moldau "
      "link failover` to keep them.";
  Item& item = at->second;
  item.is_epoch_reused = true;
  if (!item.is_in(meta::MirrorState::kResyncing)) return halt_as_truncated(at, kMessage);
  set_problem(item, proto::MirrorPartitionStatus::TRUNCATED, kMessage);
  const base::Offset start = item.partition->bounds().start;
  drop(at, start, StartsOver{start});
}

}  // namespace broker
