#include "cli/client/offsets.h"

#include <algorithm>

namespace cli {

client::Offsets list_offsets(Cluster& cluster, TopicInfo topic,
                             const std::vector<OffsetQuery>& queries, bool read_committed) {
  return Cluster::value_of(cluster.run(
      client::list_offsets(cluster.client(), std::move(topic), queries, read_committed)));
}

client::Offsets list_offsets_leniently(Cluster& cluster, const TopicInfo& topic,
                                       std::int64_t timestamp) {
  return cluster.run(client::list_offsets_leniently(cluster.client(), topic, timestamp));
}

std::vector<ResolvedOffset> resolve_offsets(Cluster& cluster, const TopicInfo& topic,
                                            const std::vector<std::int32_t>& partitions,
                                            const OffsetSpec& spec) {
  const auto ask = [&](std::int64_t timestamp) {
    std::vector<OffsetQuery> queries;
    for (const std::int32_t partition : partitions) queries.push_back({partition, timestamp});
    return list_offsets(cluster, topic, queries, false);
  };
  using enum OffsetSpec::Kind;
  const auto starts = ask(kEarliest);
  const auto ends = ask(kLatest);
  // Negative times have special meanings in the request.
  const auto by_time =
      spec.kind == kTimestamp ? ask(std::max<std::int64_t>(spec.value, 0)) : starts;
  std::vector<ResolvedOffset> all;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const std::int64_t start = starts[i].value_or(0);
    const std::int64_t end = ends[i].value_or(start);
    std::int64_t wanted = by_time[i].value_or(end);
    if (spec.kind == kEnd) wanted = end;
    if (spec.kind == kAbsolute) wanted = spec.value;
    if (spec.kind == kFromEnd) wanted = end - spec.value;
    all.push_back({start, end, std::max(start, std::min(wanted, end))});
  }
  return all;
}

}  // namespace cli
