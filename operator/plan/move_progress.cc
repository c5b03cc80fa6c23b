// This step of a Cluster's plan reports how far its drains and rebalances are.
#include <algorithm>

#include "operator/plan/cluster/draft.h"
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

}  // namespace kube
