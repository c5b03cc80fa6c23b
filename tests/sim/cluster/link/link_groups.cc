#include "tests/sim/cluster/link/link_groups.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "common/client/group_member.h"
#include "common/meta/tier/loss.h"
#include "tests/sim/cluster/link/link_outcome.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

LinkGroups::LinkGroups(Site& source, Site& target, LogWatch& watch)
    : following("following-from-" + source.name),
      moving("moving-from-" + source.name),
      source_(source),
      target_(target),
      watch_(watch),
      random_(source.world.random(following)),
      truncated_(source, target, watch) {
  io::spawn(commit_at_source(&source.new_client("committer")));
  io::spawn(read_at_target(&target.new_client("offset-reader")));
}

void LinkGroups::visit_target() { io::spawn(consume_at_target(&target_.new_client("member"))); }

// The first group is at the source's high watermark, and so often beyond the mirror's. The second
// is half as far, and so behind its member at the mirror.
io::Task<void> LinkGroups::commit_at_source(client::Client* kafka) {
  while (!is_stopped_) {
    is_waiting_ = true;
    if (!co_await kafka->pause(milliseconds(random_.between(100, 1200)))) co_return;
    if (is_paused_) continue;
    is_waiting_ = false;
    const bool is_following = random_.chance(2, 3);
    const std::string group = is_following ? following : moving;
    client::Positions positions;
    for (std::int32_t index = 0; watch_.view(source_, kOrders, index).lineage; ++index) {
      const std::int64_t visible = watch_.view(source_, kOrders, index).visible;
      std::int64_t& offset = at_source_[{group, index}];
      offset = std::max(offset, is_following ? visible : visible / 2);
      sent_[{group, index}].insert(offset);
      positions[{kOrders, index}] = offset;
    }
    while (!co_await client::try_commit(*kafka, {.group = group}, positions, kafka->deadline())) {
      if (is_stopped_ || !co_await kafka->pause(milliseconds(300))) co_return;
    }
  }
}

// While a link reverses, only the leader epoch tells an offset from one in the dropped records.
std::optional<client::CommittedOffset> LinkGroups::position_at_target(std::int32_t index) {
  const LeadersView& view = watch_.view(target_, kOrders, index);
  const meta::Link* link = target_.image().link("from-" + source_.name);
  if (link == nullptr || !link->reverse) return {{.offset = view.visible_max}};
  const KnownBatch* read = view.last_visible;
  if (read == nullptr || read->end <= view.start ||
      !leads_to(read, watch_.view(source_, kOrders, index).last)) {
    return std::nullopt;
  }
  const auto& mirror = source_.image().topic(kOrders)->mirror;
  if (!mirror || read->leader_epoch < mirror->promoted_epoch.value())
    may_be_lowered_[{moving, index}].insert(read->end);
  return {{.offset = read->end, .leader_epoch = read->leader_epoch}};
}

io::Task<void> LinkGroups::consume_at_target(client::Client* kafka) {
  client::GroupMember member(*kafka, moving, {kOrders},
                             {.session_timeout = seconds(6), .rebalance_timeout = seconds(2)});
  const auto assignment = co_await member.join();
  if (!assignment || !assignment->contains(kOrders)) co_return;
  for (auto round = random_.between(1, 4); round > 0 && !is_stopped_; --round) {
    client::CommittedOffsets positions;
    for (const std::int32_t index : assignment->at(kOrders)) {
      const auto position = position_at_target(index);
      if (!position) continue;
      sent_[{moving, index}].insert(position->offset);
      positions[{kOrders, index}] = *position;
    }
    if (!co_await client::try_commit_with_metadata(*kafka, member.committer(), positions,
                                                   kafka->deadline())) {
      break;
    }
    for (const auto& [partition, position] : positions) {
      const Place place{moving, partition.second};
      if (!may_be_lowered_[place].contains(position.offset))
        committed_at_target_[place] = position.offset;
    }
    if (!co_await kafka->pause(milliseconds(random_.between(1, 500)))) co_return;
  }
  co_await member.leave();
}

io::Task<void> LinkGroups::read_at_target(client::Client* kafka) {
  for (base::Instant due{}; !is_stopped_;) {
    if (!co_await kafka->pause(milliseconds(50))) co_return;
    if (has_read() && kafka->now() < due) continue;
    due = kafka->now() + milliseconds(random_.between(200, 1000));
    const std::uint64_t number = ++started_reads_;
    bool has_both = true;
    client::Assignment partitions;
    for (std::int32_t index = 0; watch_.view(source_, kOrders, index).lineage; ++index)
      partitions[kOrders].push_back(index);
    for (const std::string& group : {following, moving}) {
      auto committed_before = committed_at_target_;
      const auto offsets = co_await client::fetch_start_offsets(*kafka, group, partitions);
      has_both = has_both && offsets.has_value();
      if (!offsets || is_stopped_) continue;
      for (const auto& [partition, committed] : *offsets) {
        const Place place{group, partition.second};
        check(place, committed.offset, committed_before[place]);
      }
    }
    if (has_both) finished_read_ = number;
  }
}

void LinkGroups::check(const Place& place, std::int64_t offset, std::int64_t committed_before) {
  const LeadersView& view = watch_.view(target_, kOrders, place.second);
  const auto wrong = [&](const std::string& why, std::int64_t other) {
    target_.cluster.facts.wrong("the offset " + std::to_string(offset) + " of " + place.first +
                                " for partition " + std::to_string(place.second) + " " + why + " " +
                                std::to_string(other));
  };
  const std::int64_t before = std::exchange(read_[place], offset);
  if (offset != before) {
    target_.world.trace(place.first, static_cast<std::uint64_t>(place.second),
                        static_cast<std::uint64_t>(offset));
  }
  if (offset < committed_before) wrong("is behind what its member committed,", committed_before);
  if (offset < before && !may_be_lowered_[place].contains(before))
    wrong("was rewound from", before);
  if (offset > view.visible_max) wrong("is beyond the mirror's end", view.visible_max);
  const bool is_following = place.first == following;
  const bool is_past_promotion =
      is_following && view.promoted_at >= 0 && !view.is_mirror && offset > view.promoted_at;
  if (is_past_promotion)
    wrong("skips records that were written after the promotion at", view.promoted_at);
  if (offset > 0 && offset == before) return;  // Its origin was checked when it was first read.
  const std::int64_t copied_max = at_failover_ ? (*at_failover_)[place] : at_source_[place];
  const bool is_sent = sent_[place].contains(offset);
  if (is_sent && (!is_following || offset <= copied_max)) return;
  const bool is_start = view.starts.contains(offset);
  // A reversal sets a group that the source lacks to the first record.
  if (is_start && !may_be_lowered_[place].empty()) return;
  if (offset > copied_max && is_start) {
    skipping_.insert(place.first);
  } else if (offset > copied_max ||
             !(is_start || view.high_watermarks.contains(offset) || offset == view.promoted_at)) {
    wrong("was not committed before the switch, when the source had", copied_max);
  }
}

void LinkGroups::expect_repeats() {
  for (const std::string& topic : topics_of(source_)) {
    for (std::int32_t index = 0; source_.image().partition(topic, index) != nullptr; ++index) {
      const LeadersView& theirs = watch_.view(source_, topic, index);
      if (theirs.last_stable < theirs.end ||
          theirs.end > watch_.view(target_, topic, index).promoted_at)
        may_repeat_ = true;
    }
  }
}

void LinkGroups::on_failover() {
  may_repeat_ = true;
  at_failover_ = at_source_;
}

std::string LinkGroups::unreported_skip() {
  std::set<std::string> unnamed = skipping_;
  for (const auto& [id, loss] : target_.image().losses()) unnamed.erase(loss->application);
  return unnamed.empty() ? "" : "no loss says that " + *unnamed.begin() + " skips deleted records";
}

std::string LinkGroups::difference() {
  for (const auto& [place, offset] : at_source_) {
    if (place.first != following) continue;
    const LeadersView& view = watch_.view(target_, kOrders, place.second);
    if (view.lineage == nullptr) continue;
    const std::int64_t expected = view.is_mirror ? offset : std::min(offset, view.promoted_at);
    if (read_[place] == expected || (may_repeat_ && read_[place] <= std::max(expected, view.start)))
      continue;
    return following + " has the offset " + std::to_string(read_[place]) + " instead of " +
           std::to_string(expected) + " for partition " + std::to_string(place.second);
  }
  return "";
}

}  // namespace sim
