// Holds back the commits of a step that would raise an offset or follow a reset, until the
// CopyBarrier says that the group's results are here.
#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/group_pass.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "proto/link.pb.h"

namespace broker {
namespace {

// An offset waits without longer metadata. The group's latest offset always gets all of it.
constexpr std::size_t kWaitingMetadataBytesMax = 256;
// A busy group's offsets are always held for a pass or two. After this long, they are provisional.
constexpr std::chrono::seconds kRoutineHoldMax{5};

// Brokers of earlier releases would hand the mark to consumers.
std::int32_t held_epoch(const meta::Image& image) {
  return image.level() >= base::kLossLevel ? kHeldOffsetEpoch : -1;
}

bool has_same_leader_epoch(const meta::Image& before, const meta::Image* after,
                           const client::TopicPartition& partition) {
  const auto& [topic, index] = partition;
  const meta::Partition* earlier = before.partition(topic, index);
  const meta::Partition* later = after != nullptr ? after->partition(topic, index) : nullptr;
  return earlier != nullptr && later != nullptr && earlier->leader_epoch == later->leader_epoch;
}

}  // namespace

void GroupSync::Group::find_replays(std::optional<Waiting>& waiting) {
  for (Commit& each : commits) {
    const auto theirs = source.committed.find(each.partition);
    if (theirs == source.committed.end() || each.offset.offset == each.expected) continue;
    const bool has_waited = waiting && waiting->offsets.contains(each.partition) &&
                            here->followed.contains(each.partition);
    each.is_replay = theirs->second.offset <
                     (has_waited ? waiting->offsets.at(each.partition).offset : each.expected);
    if (each.is_replay && waiting) waiting->offsets.erase(each.partition);
  }
}

io::Task<void> GroupSync::look_at_ends(Pass& pass) {
  pass.has_looked = true;
  const auto copies = co_await ends_.read(pass.link, pass.skipped_topics);
  if (copies) barrier_.observe(*copies);
  if (!copies) barrier_.fail(copies.error().what);
}

// The metadata keeps this, because a failover may come after this broker and the source have gone.
io::Task<void> GroupSync::report_groups_ahead(Pass& pass) {
  if (!is_ahead_unreported_) co_return;
  proto::SyncLinkRequest request;
  request.set_source_cluster_id(pass.link.source_cluster_id);
  request.set_are_groups_ahead(true);
  if (co_await host_.submit(std::move(request))) is_ahead_unreported_ = false;
}

io::Task<void> GroupSync::confirm_results(Pass& pass) {
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (pass.lacks_first_offsets || image == nullptr) co_return;
  bool has_results =
      ahead_since_ != 0 && !is_ahead_unreported_ && !is_promoted_link(pass.link, *image);
  if (has_results && !pass.followed.empty()) {
    if (!pass.has_looked) co_await look_at_ends(pass);
    has_results = barrier_.passed_look() >= ahead_look_;
  }
  if (!has_results && pass.link.first_offsets_since == 0) co_return;
  proto::SyncLinkRequest request;
  request.set_source_cluster_id(pass.link.source_cluster_id);
  request.set_first_offsets_with(pass.link.first_offsets_since);
  if (has_results) request.set_caught_up_with(ahead_since_);
  std::ignore = co_await host_.submit(std::move(request));  // The next pass repeats it.
}

io::Task<void> GroupSync::await_results(Pass& pass, meta::ImagePtr image,
                                        std::vector<Group>& groups) {
  std::set<client::TopicPartition> rising;
  for (Group& group : groups) {
    group.find_replays(histories_[group.status.name].waiting);
    for (const Group::Commit& each : group.commits) {
      if (each.needs_results()) rising.insert(each.partition);
    }
  }
  if (!rising.empty() && !MUTANT("link-copies-offsets-early")) co_await look_at_ends(pass);
  const bool has_passed = barrier_.passed_look() == barrier_.last_look();
  std::vector<OffsetQuestion> questions;
  for (const client::TopicPartition& each : rising) {
    if (!has_passed && image->partition(each.first, each.second) != nullptr)
      questions.push_back(question_here(*image, each, client::kEarliest));
  }
  const OffsetAnswers starts = co_await read_offsets(host_.local(), std::move(questions));
  for (Group& group : groups) {
    if (!has_passed && std::ranges::any_of(group.commits, &Group::Commit::needs_results)) {
      hold_commits(pass, *image, starts, group);
    } else {
      histories_[group.status.name].waiting.reset();
    }
  }
  co_await report_groups_ahead(pass);
  const meta::ImagePtr latest = host_.image_for(pass.link);
  for (Group& group : groups) {
    std::erase_if(group.commits, [&](const Group::Commit& each) {
      // A failover, a resync or an election may have come in between.
      const bool is_outdated = !has_same_leader_epoch(*image, latest.get(), each.partition);
      if (is_outdated || each.rises()) group.status.behind_on.insert(each.partition.first);
      // OffsetFetch reports an offset that stays below the log's start.
      const auto start = starts.find(each.partition);
      return is_outdated || (is_ahead_unreported_ && each.rises() && each.expected >= 0 &&
                             start != starts.end() && start->second == each.offset.offset);
    });
  }
}

// Lowers each commit to an earlier offset that has passed. It may always reach the log's start,
// because auto.offset.reset could skip everything if the group had no offset within the log.
void GroupSync::hold_commits(Pass& pass, const meta::Image& image, const OffsetAnswers& starts,
                             Group& group) {
  History& history = histories_[group.status.name];
  Waiting passed;
  const bool begins = !history.waiting || history.waiting->look <= barrier_.passed_look();
  if (begins) {
    const auto copied_as_of = history.waiting ? history.waiting->read_at : last_pass_began_;
    if (history.waiting) passed = std::move(*history.waiting);
    history.waiting = {
        .look = barrier_.last_look(), .read_at = pass.began, .copied_as_of = copied_as_of};
  }
  const bool is_delayed = history.waiting->delay(pass.began) > kRoutineHoldMax;
  for (Group::Commit& each : std::exchange(group.commits, {})) {
    const client::TopicPartition& partition = each.partition;
    FollowedOffset allowed{.offset = each.needs_results() ? starts.at(partition).value_or(-1)
                                                          : INT64_MAX};
    group.mark_provisional(allowed);
    if (const auto at = passed.offsets.find(partition);
        at != passed.offsets.end() && at->second.offset >= allowed.offset) {
      allowed = at->second;
    } else if (each.needs_results() && allowed.offset > 0 &&
               (each.is_replay || allowed.offset > each.expected) &&
               !MUTANT("link-passes-deleted-inputs")) {
      is_ahead_unreported_ = true;  // The results of the deleted records may not be here yet.
    }
    if (each.offset.offset <= allowed.offset) {
      group.commits.push_back(std::move(each));
      continue;
    }
    report_hold(pass, *image.topic(partition.first), *history.waiting, group);
    OffsetHistory forgotten;
    OffsetHistory& known = remember(history, partition, forgotten);
    if (begins && &known != &forgotten) {
      if (each.offset.metadata.size() > kWaitingMetadataBytesMax) each.offset.metadata.clear();
      history.waiting->offsets[partition] = each.offset;
    }
    if (allowed.leader_epoch < 0 && !group.status.is_share)
      allowed.leader_epoch = held_epoch(image);
    if (is_delayed) group.mark_provisional(allowed);
    known.on_commit(allowed);
    if (allowed.offset > each.expected || (each.is_replay && allowed.offset >= 0)) {
      group.commits.push_back({partition, std::move(allowed), each.expected});
    } else if (each.expected >= 0 && !group.status.is_share) {
      keep_held_offset(image, partition, is_delayed, known, group);
    }
  }
}

// Commits the offset that the group has here again, if it needs a mark or a renewal.
void GroupSync::keep_held_offset(const meta::Image& image, const client::TopicPartition& partition,
                                 bool is_delayed, OffsetHistory& known, Group& group) {
  const client::CommittedOffset& stored = group.here->committed.at(partition);
  const FollowedOffset here{stored.offset, stored.leader_epoch, stored.metadata};
  FollowedOffset kept = here;
  // The hold may outlast the link. See may_be_held() for what the epoch then tells.
  const bool is_lasting = barrier_.hold().cause == OffsetHold::Cause::kNoLongerCopied ||
                          !image.topic(partition.first)->is_mirror();
  if (known.is_own() && is_lasting) kept.leader_epoch = held_epoch(image);
  if (known.is_own() && (is_lasting || is_delayed)) group.mark_provisional(kept);
  if (kept != here || known.take_renewal(host_.local().now(), renewal_interval()))
    group.commits.push_back({partition, std::move(kept), here.offset, known.is_own()});
}

void GroupSync::report_hold(Pass& pass, const meta::Topic& topic, const Waiting& waiting,
                            Group& group) const {
  const OffsetHold& hold = barrier_.hold();
  pass.held.hold = hold;
  switch (hold.cause) {
    case OffsetHold::Cause::kTransaction:
      group.status.awaits_transactions_on.insert(topic.name);
      break;
    case OffsetHold::Cause::kRecords:
      group.status.behind_on.insert(topic.name);
      break;
    case OffsetHold::Cause::kNoLongerCopied:
      if (!std::exchange(group.status.is_held, true)) pass.skip(group.status.name, hold.reason);
      if (!topic.is_mirror()) return;
      group.status.behind_on.insert(topic.name);
      break;
  }
  const base::Duration delay = waiting.delay(pass.began);
  pass.held.delay =
      std::max<base::Duration>({pass.held.delay, delay, std::chrono::milliseconds(1)});
  if (!waiting.copied_as_of) pass.held.may_be_delayed_longer = true;
}

}  // namespace broker
