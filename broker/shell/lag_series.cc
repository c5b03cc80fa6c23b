#include "broker/shell/lag_series.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace broker::shell {
namespace {

constexpr double kUnknownLag = std::numeric_limits<double>::quiet_NaN();

using LagSeries = std::map<host::Metrics::Labels, double>;

// The labels lack the group, so that a long ID is not kept once for each series.
LagSeries series_of(const GroupOffsets& group, const PartitionOffsets& high_watermarks,
                    bool by_partition) {
  if (!group.committed) return {{host::Metrics::Labels(), kUnknownLag}};
  LagSeries series;
  for (const auto& [at, offset] : *group.committed) {
    host::Metrics::Labels labels{{"topic", at.first}};
    if (by_partition) labels.emplace_back("partition", std::to_string(at.second));
    const auto end = high_watermarks.find(at);
    series[labels] += end == high_watermarks.end()
                          ? kUnknownLag
                          : static_cast<double>(std::max<std::int64_t>(end->second - offset, 0));
  }
  return series;
}

}  // namespace

std::size_t emit_lag_series(const std::vector<GroupOffsets>& groups,
                            const PartitionOffsets& high_watermarks, std::size_t series_max,
                            const host::Metrics::Emit& emit) {
  std::size_t room_for_partitions = series_max;
  std::size_t room_for_topics = series_max;
  std::size_t unknown = 0;
  std::size_t left_out = 0;
  for (const GroupOffsets& group : groups) {
    const bool by_partition = group.committed && group.committed->size() <= room_for_partitions;
    const LagSeries series = series_of(group, high_watermarks, by_partition);
    std::size_t& room = by_partition ? room_for_partitions : room_for_topics;
    if (series.size() > room) {
      ++left_out;
      continue;
    }
    room -= series.size();
    for (const auto& [labels, lag] : series) {
      host::Metrics::Labels all = labels;
      all.emplace(all.begin(), "group", group.group);
      emit(std::move(all), lag);
    }
    if (std::ranges::any_of(series, [](const auto& each) { return std::isnan(each.second); }))
      ++unknown;
  }
  if (left_out > 0) emit_unknown_lag(emit);
  return unknown + left_out;
}

void emit_unknown_lag(const host::Metrics::Emit& emit) { emit({}, kUnknownLag); }

}  // namespace broker::shell
