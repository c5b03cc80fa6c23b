#include "gateway/records/page.h"

#include <algorithm>

namespace gateway {

void Page::add(Entry entry) {
  const auto dropped = first_dropped(entry.partition);
  if (dropped && directed(entry.offset) >= directed(*dropped)) return;
  auto& entries = partitions_[entry.partition];
  if (!entries.empty()) lasts_.erase(rank_of(entries.rbegin()->second));
  ++count_;
  size_ += entry.json.size();
  const std::int64_t place = directed(entry.offset);
  entries.emplace(place, std::move(entry));
  lasts_.insert(rank_of(entries.rbegin()->second));

  while (count_ > 1) {
    const Rank last = *lasts_.rbegin();
    if (size_ > size_max_) {
      too_large_ = std::min(last, too_large_.value_or(last));
    } else if (count_ <= count_max_ && (!too_large_ || last <= *too_large_)) {
      break;
    }
    first_dropped_[last.second] = remove_last(last.second);
  }
}

std::int64_t Page::remove_last(std::int32_t partition) {
  auto& entries = partitions_.at(partition);
  const auto removed = entries.extract(std::prev(entries.end()));
  lasts_.erase(rank_of(removed.mapped()));
  --count_;
  size_ -= removed.mapped().json.size();
  if (entries.empty()) {
    partitions_.erase(partition);
  } else {
    lasts_.insert(rank_of(entries.rbegin()->second));
  }
  return removed.mapped().offset;
}

bool Page::has_room_for(std::int32_t partition, base::WallMs timestamp) const {
  const Rank rank(directed(timestamp), partition);
  if (first_dropped_.contains(partition) || (too_large_ && rank > *too_large_)) return false;
  return count_ < count_max_ || rank < *lasts_.rbegin();
}

std::optional<std::int64_t> Page::first_dropped(std::int32_t partition) const {
  const auto found = first_dropped_.find(partition);
  return found == first_dropped_.end() ? std::nullopt : std::optional(found->second);
}

void Page::forget_below(std::int32_t partition, std::int64_t offset) {
  while (partitions_.contains(partition) &&
         partitions_.at(partition).rbegin()->second.offset < offset) {
    remove_last(partition);
  }
}

std::vector<Page::Entry> Page::take() {
  std::set<Rank> firsts;
  for (const auto& [partition, entries] : partitions_)
    firsts.insert(rank_of(entries.begin()->second));
  std::vector<Entry> merged;
  merged.reserve(count_);
  while (!firsts.empty()) {
    auto& entries = partitions_.at(firsts.extract(firsts.begin()).value().second);
    merged.push_back(std::move(entries.extract(entries.begin()).mapped()));
    if (!entries.empty()) firsts.insert(rank_of(entries.begin()->second));
  }
  partitions_.clear();
  lasts_.clear();
  count_ = size_ = 0;
  return merged;
}

}  // namespace gateway
