#include "tests/sim/cluster/link/link_groups.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "common/client/group_member.h"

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
  // An offset in the records that both have may be from before the takeover, and is lowered too.
  const auto& mirror = source_.image().topic(kOrders)->mirror;
  if (!mirror || read->leader_epoch < mirror->promoted_epoch.value()) return std::nullopt;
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
      committed_at_target_[{moving, partition.second}] = position.offset;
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
    for (const std::string& group : {following, moving}) {
      auto committed_before = committed_at_target_;
      const auto offsets = co_await client::fetch_committed(*kafka, group, true);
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
  // A former mirror raises a copied offset to its log's start, which skips nothing.
  if (!view.is_mirror && std::max(offset, before) <= view.start) return;
  if (offset < before) wrong("was rewound from", before);
  if (offset > view.visible_max) wrong("is beyond the mirror's end", view.visible_max);
  if (place.first == following && view.promoted_at >= 0 && !view.is_mirror &&
      offset > view.promoted_at) {
    wrong("skips records that were written after the promotion at", view.promoted_at);
  }
  const bool is_clamped =
      offset <= view.start || view.high_watermarks.contains(offset) || offset == view.promoted_at;
  if (offset > 0 && offset == before) return;  // Its origin was checked when it was first read.
  if (!sent_[place].contains(offset) && (!is_clamped || offset > at_source_[place])) {
    wrong("was never committed, and the source has", at_source_[place]);
  }
}

std::string LinkGroups::difference() {
  for (const auto& [place, offset] : at_source_) {
    if (place.first != following) continue;
    const LeadersView& view = watch_.view(target_, kOrders, place.second);
    if (view.lineage == nullptr) continue;
    const std::int64_t expected = view.is_mirror ? offset : std::min(offset, view.promoted_at);
    if (read_[place] == expected || (may_repeat_ && read_[place] < expected)) continue;
    if (!view.is_mirror && read_[place] > expected && read_[place] <= view.start) continue;
    const auto& mirror = target_.image().topic(kOrders)->mirror;
    if (mirror && mirror->state == meta::MirrorState::kFailedOver && read_[place] < expected)
      continue;
    return following + " has the offset " + std::to_string(read_[place]) + " instead of " +
           std::to_string(expected) + " for partition " + std::to_string(place.second);
  }
  return "";
}

}  // namespace sim
