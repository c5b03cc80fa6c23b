// MirrorSet: how it finds that the source has other records in a leader epoch of the mirror's, as
// it does after a restore of its disks. The epochs cannot show that, so it compares one batch.
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "broker/membership/loss_reports.h"
#include "broker/tier/read/remote_reader.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// The slice is empty if the batch is gone. Unlike a consumer's read, this works during a resync.
tier::Remote<LogSlice> find_batch(Partition& partition, base::Offset offset,
                                  tier::RemoteReader* remote, tier::RemoteWait& wait) {
  const Partition::Bounds bounds = partition.bounds();
  if (offset < bounds.start || offset >= bounds.end) return LogSlice{};
  if (offset < bounds.local_start && remote != nullptr) {
    const ReadRequest request{
        .from = offset, .bytes_max = 1, .at_least_one_batch = true, .may_block = true};
    ReadAnswer answer{.high_watermark = bounds.end};
    const auto done = remote->read(partition, request, answer, wait);
    if (!done) return std::unexpected(done.error());
    return answer.slice.value_or(LogSlice{});
  }
  const auto slice = partition.try_log([&](Log& log) {
    return log.read({.from = offset,
                     .upper_bound = log.end_offset(),
                     .bytes_max = 1,
                     .at_least_one_batch = true,
                     .may_block = true});
  });
  if (!slice || !*slice) return std::unexpected(tier::Missing{"the mirror's log cannot be read"});
  return **slice;
}

std::unexpected<client::Error> unreadable_batch(std::string why) {
  client::Error error{.what = std::move(why)};
  error.code = wire::ErrorCode::kKafkaStorageError;
  return std::unexpected(std::move(error));
}

meta::Loss unverified_loss(const Partition& partition, base::Offset end) {
  return {
      .kind = meta::LossKind::kUnverified,
      .topic = std::string(partition.topic()),
      .topic_id = partition.topic_id(),
      .partition = partition.index(),
      .start = end,
      .message = "The mirror has continued at offset " + std::to_string(end.value()) +
                 " without comparing the batch before it with the source's, because that cannot be "
                 "read. No record is missing unless the source's disks were restored. Check the "
                 "buckets of both "
                 "clusters. The mirror withdraws this report once the batches agree. After a "
                 "promotion, run `moldau link verify` instead."};
}

}  // namespace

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
  // An earlier leader has seen a loss that the epochs no longer show.
  const bool had_stopped = end == at->second.partition->bounds().end && has_stored_truncation(at);
  const bool is_suspect = had_stopped || at->second.is_epoch_reused;
  // The pause lets the step end that has started this.
  co_await io::pause_for(home(), base::Duration{});
  Difference differs = co_await differs_before(asked, end);
  // The last batch is the source's if the mirror had continued before it found the difference.
  for (const meta::Loss& loss : node_.loss_reports->of(asked.key.topic_id, asked.key.partition)) {
    if (is_suspect && differs && *differs == false && loss.kind == meta::LossKind::kUnverified &&
        loss.start < end)
      differs = co_await differs_before(asked, loss.start);
  }
  at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return;
  step_soon();
  Item& item = at->second;
  const bool has_answered = differs || differs.error().code == wire::ErrorCode::kKafkaStorageError;
  if (has_answered && differs.value_or(std::nullopt).value_or(is_suspect))
    co_return on_reused_epoch(at);
  if (!differs && !(has_answered && may_continue_unverified(at, end))) {
    co_return retry(
        at, proto::MirrorPartitionStatus::UNAVAILABLE,
        "The mirror cannot compare its last batch with the source's: " + differs.error().what +
            (has_answered ? ". It goes on once it has stored that. If `moldau loss list` is full, "
                            "acknowledge some."
                          : "."));
  }
  item.failed_comparisons_in_a_row = 0;
  item.is_epoch_reused = false;
  item.compared_end = end;
  enter(at, Phase::kWaiting);
}

// An outage of a bucket must not stop the copying for long. The stored loss has every later leader
// repeat the comparison.
bool MirrorSet::may_continue_unverified(Items::iterator at, base::Offset end) {
  Item& item = at->second;
  const meta::Loss loss = unverified_loss(*item.partition, end);
  return MUTANT("link-forgets-failed-comparisons") ||
         meta::find_loss(*node_.image(), loss) != nullptr ||
         (++item.failed_comparisons_in_a_row >= kComparisonAttempts &&
          node_.loss_reports->record(loss));
}

io::Task<void> MirrorSet::compare_unverified() {
  is_comparing_unverified_ = true;
  const auto is_unverified = [](const meta::Loss& loss) {
    return loss.kind == meta::LossKind::kUnverified;
  };
  std::vector<meta::Loss> losses = node_.loss_reports->unrecorded();
  std::erase_if(losses, std::not_fn(is_unverified));
  for (const meta::ImagePtr image = node_.image(); const auto& [id, loss] : image->losses()) {
    if (is_unverified(*loss)) losses.push_back(*loss);
  }
  for (const meta::Loss& loss : losses) {
    auto at = items_.find({loss.topic_id, loss.partition});
    if (at == items_.end() || at->second.feed == nullptr || !at->second.feed->has_agreed())
      continue;
    const Asked asked = question_for(at);
    const Difference differs = co_await differs_before(asked, loss.start);
    at = find(asked.key, asked.turn);
    if (at == items_.end() || !differs) continue;
    if (*differs == true) {
      step_soon();
      on_reused_epoch(at);
    } else if ((*differs == false || loss.is_acknowledged) &&
               !at->second.is_in(meta::MirrorState::kResyncing)) {
      // Until a resync has finished, a follower with the earlier records may still be elected.
      node_.loss_reports->withdraw(loss);
    }
  }
  is_comparing_unverified_ = false;
}

void MirrorSet::withdraw_unverified(const FollowKey& key) {
  for (const meta::Loss& loss : node_.loss_reports->of(key.topic_id, key.partition)) {
    if (loss.kind == meta::LossKind::kUnverified) node_.loss_reports->withdraw(loss);
  }
}

io::Task<MirrorSet::Difference> MirrorSet::differs_before(Asked asked, base::Offset end) {
  const auto at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return std::nullopt;
  const auto partition = at->second.partition;
  const base::Offset offset = end - 1;
  const base::Instant deadline = home().now() + kComparisonTimeout;
  const auto wait = std::make_shared<tier::RemoteWait>(home(), [] {});
  auto ours = find_batch(*partition, offset, node_.remote_reader, *wait);
  while (!ours && home().now() < deadline) {
    co_await io::pause_for(home(), kComparisonPause);
    ours = find_batch(*partition, offset, node_.remote_reader, *wait);
  }
  if (!ours) {
    const std::string& failure = ours.error().failure;
    co_return unreadable_batch(failure.empty() ? "this cluster's bucket does not deliver it"
                                               : failure);
  }
  if (ours->bytes.length == 0) co_return std::nullopt;
  const auto theirs = co_await fetch_batch(asked, offset, partition->config()->compacts);
  if (!theirs) co_return std::unexpected(theirs.error());
  auto compare = [bytes = ours->bytes, answer = *theirs, offset]() -> Difference {
    base::Bytes batch(bytes.length);
    const auto done = bytes.file->read_at(batch, bytes.position);
    if (!done) return unreadable_batch(done.error().what);
    return batches_differ(batch, answer->records.bytes, offset);
  };
  co_return co_await io::run_blocking(home(), std::move(compare));
}

// The answer has no records if the batch is gone. It polls, because a fetch that waited for a
// bucket would delay those of all other partitions.
io::Task<client::Try<MirrorSet::CheckAnswer>> MirrorSet::fetch_batch(Asked asked,
                                                                     base::Offset offset,
                                                                     bool compacts) {
  const CheckRead read{.from = offset};
  const base::Instant deadline = home().now() + kComparisonTimeout;
  while (true) {
    const auto answer = co_await fetch_for_check(asked, read);
    if (!answer || (*answer)->error_code == wire::ErrorCode::kOffsetOutOfRange) co_return answer;
    const auto good = admin::accepted(read.subject(), (*answer)->error_code);
    // No bucket delays a compacted topic.
    if (good && (!(*answer)->records.bytes.empty() ||
                 (compacts && (*answer)->high_watermark > offset.value())))
      co_return answer;
    if (home().now() >= deadline)
      co_return unreadable_batch(good ? "no records arrive for " + read.subject()
                                      : good.error().what);
    co_await io::pause_for(home(), kComparisonPause);
  }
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
  enter(at, Phase::kWaiting);  // The stored loss must name the log's final end.
  if (!item.is_in(meta::MirrorState::kResyncing)) return halt_as_truncated(at, kMessage);
  set_problem(item, proto::MirrorPartitionStatus::TRUNCATED, kMessage);
  const base::Offset start = item.partition->bounds().start;
  drop(at, start, StartsOver{start});
}

}  // namespace broker
