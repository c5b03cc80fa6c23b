// Replicas onto brokers that came later. That it is still to be done stands on their volumes. This
// file also reports how far such moves and those of drains are.
#include <algorithm>

#include "operator/plan/cluster/restart_safety.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

// The figures change with every answer, and each new status causes another reconcile.
constexpr base::WallMs kFiguresKeptMs = 5'000;

// A rebalance would count the moves of a drain again, so it is reported only without one.
std::optional<CopySeen> copy_seen(const ControlSeen& control) {
  if (control.drains.empty()) return control.rebalance;
  CopySeen out;
  for (const auto& [id, drain] : control.drains) {
    if (!drain.progress) return std::nullopt;
    out.bytes_left += drain.progress->bytes_left;
    out.bytes_per_second = drain.progress->bytes_per_second;
  }
  return out;
}

Json figures_of(const Draft& draft, const CopySeen& copy) {
  const Json& before = object_at(draft.have.resource, {"status", "rebalance"});
  const auto taken = parse_timestamp(text_at(before, {"updateTime"}));
  if (taken && *taken <= draft.now && draft.now < *taken + kFiguresKeptMs) return before;
  Json out = {{"bytesLeft", copy.bytes_left},
              {"bytesPerSecond", copy.bytes_per_second},
              {"updateTime", timestamp(draft.now)}};
  if (copy.bytes_per_second > 0)
    out["secondsLeft"] = (copy.bytes_left + copy.bytes_per_second - 1) / copy.bytes_per_second;
  return out;
}

std::string sentence_of(const Json& figures) {
  constexpr std::int64_t kMebibyte = 1 << 20;
  const std::int64_t bytes = number_at(figures, {"bytesLeft"});
  const std::int64_t seconds = number_at(figures, {"secondsLeft"}, -1);
  const std::string left =
      " There are " + std::to_string((bytes + kMebibyte - 1) / kMebibyte) + " MiB left to copy";
  if (seconds < 0) return left + ".";
  return left + ", which takes about " +
         (seconds < 120 ? std::to_string(seconds) + " s." : std::to_string(seconds / 60) + " min.");
}

}  // namespace

void report_moves(Draft& draft) {
  if (!draft.finds(FindingSeen::Kind::kReassigning)) return;
  draft.looks_soon = true;
  if (draft.questions.drains.empty()) draft.questions.even_out = true;
  const auto copy = copy_seen(*draft.control);
  if (!copy) return;
  draft.rebalance = figures_of(draft, *copy);
  auto note = std::ranges::find_if(draft.progress, [](const Note& each) {
    return each.reason == reason::kDraining || each.reason == reason::kEveningOut;
  });
  if (note == draft.progress.end())
    note = draft.progress.insert(note, {reason::kEveningOut, "Replicas are being rebalanced."});
  note->message += sentence_of(draft.rebalance);
}

void even_out(Draft& draft) {
  bool pending = false;
  bool all_there = draft.control != nullptr;
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    const BrokerSeen* seen = draft.broker_seen(each->id);
    pending = pending || each->marks.even_out;
    all_there = all_there && each->stays() && seen != nullptr && !seen->fenced && !seen->draining;
  }
  if (!pending || !all_there) return;
  // A move can make its target the leader, so clients have to be able to reach that first.
  if (const DraftNode* unsettled = unsettled_broker(draft)) {
    draft.progress.push_back({reason::kEveningOut, "Replicas will be rebalanced once " +
                                                       unsettled->pod_name +
                                                       " has been ready for minReadySeconds."});
    return;
  }
  draft.progress.push_back(
      {reason::kEveningOut, "Replicas are being rebalanced onto the new brokers."});
  if (draft.finds(FindingSeen::Kind::kReassigning)) return;
  draft.questions.even_out = true;
  const auto moves = draft.control->even_out_moves;
  if (!moves) return;
  if (*moves > 0) {
    draft.actions.push_back(EvenOut{});
    return;
  }
  for (DraftNode* each : draft.live(Role::kBroker)) {
    if (!each->marks.even_out || each->volume == nullptr) continue;
    each->marks.even_out = false;
    draft.actions.push_back(ApplyObject{
        render_volume(draft.names, draft.spec, *each, draft.pools.at(each->pool), each->marks)});
  }
}

}  // namespace kube
