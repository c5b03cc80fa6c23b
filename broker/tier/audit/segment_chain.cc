#include "broker/tier/audit/segment_chain.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <tuple>
#include <utility>

namespace broker::tier::audit {
namespace {

// Two logs that have the same leader epoch at an offset have the same records up to there.
bool is_on_other_branch(const SegmentChain::Link& link, std::span<const RemoteEpoch> history) {
  const OffsetRange last{link.end - 1, link.end};
  const std::vector<RemoteEpoch> own = epochs_within(link.upload.epochs, last);
  const std::vector<RemoteEpoch> kept = epochs_within(history, last);
  return !own.empty() && !kept.empty() && own != kept;
}

}  // namespace

std::vector<RemoteEpoch> epochs_within(std::span<const RemoteEpoch> epochs, OffsetRange range) {
  auto first = std::ranges::upper_bound(epochs, range.start, {}, &RemoteEpoch::start);
  if (first != epochs.begin()) --first;
  std::vector<RemoteEpoch> within;
  for (; first != epochs.end() && first->start < range.end; ++first)
    within.push_back({first->leader_epoch, std::max(first->start, range.start)});
  return within;
}

SegmentChain::SegmentChain(base::Offset start, std::vector<Upload> listed,
                           std::vector<Upload> later)
    : start_(start) {
  for (Upload& upload : listed) add(std::move(upload));
  start_ = start;
  // The attempts for one manifest have the same stamp, and the last whole one is taken.
  std::ranges::sort(later, {}, [](const Upload& each) {
    return std::tuple(stamp_of(each.entry.id), each.is_whole, each.entry.copied_ms, each.entry.id);
  });
  for (Upload& upload : later) {
    if (upload.is_whole || !upload.is_merged) add(std::move(upload));
  }
}

void SegmentChain::add(Upload upload) {
  const OffsetRange range{upload.entry.start, upload.entry.end};
  const auto next = links_.erase(links_.lower_bound(range.start),
                                 upload.is_merged ? links_.lower_bound(range.end) : links_.end());
  if (next != links_.begin()) {
    Link& before = std::prev(next)->second;
    before.end = std::min(before.end, range.start);
  }
  // An unclean election can lower the log start offset.
  if (!upload.is_merged) start_ = std::min(start_, range.start);
  links_.emplace(range.start, Link{std::move(upload), range.end});
}

const Upload* SegmentChain::last() const {
  for (const auto& [start, link] : std::views::reverse(links_)) {
    if (link.upload.is_whole) return &link.upload;
  }
  return nullptr;
}

SegmentChain::Result SegmentChain::finish(std::span<const RemoteEpoch> history,
                                          OffsetRange expected) const {
  Result result{.start = std::max(start_, expected.start)};
  if (!history.empty()) result.start = std::max(result.start, history.front().start);
  base::Offset next = result.start;
  for (const auto& [start, link] : links_) {
    expected.end = std::max(expected.end, link.end);
    // The upload that replaced a cut branch may itself be missing.
    if (link.end <= next || !link.upload.is_whole || is_on_other_branch(link, history)) continue;
    if (start > next) result.holes.push_back({next, start});
    result.links.push_back(link);
    next = link.end;
  }
  if (expected.end > next) result.holes.push_back({next, expected.end});
  return result;
}

std::optional<ManifestName> rebuilt_name(const ManifestName& newest, std::int64_t generation,
                                         std::uint64_t random) {
  // The random step keeps apart two rebuilds that run at once.
  constexpr std::uint32_t kStepMax = 1U << 24U;
  ManifestName name = newest;
  if (std::exchange(name.generation, generation) != generation) name.sequence = 0;
  if (name.sequence > UINT32_MAX - kStepMax || name.leader_epoch.value() == INT32_MAX)
    return std::nullopt;
  name.sequence = std::max(name.sequence, kRebuiltSequenceMin) + 1 +
                  static_cast<std::uint32_t>(random % kStepMax);
  return name;
}

}  // namespace broker::tier::audit
