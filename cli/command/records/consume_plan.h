// Turns the options of `moldau consume` into the range that it reads in each partition.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/fetcher.h"
#include "cli/client/group_offsets.h"
#include "cli/client/offsets.h"
#include "cli/command/context.h"
#include "cli/command/records/printer.h"
#include "cli/text/shared.h"

namespace cli {

struct ConsumeOptions : PrintOptions {
  std::vector<std::string> topics;
  std::vector<std::string> offsets;
  std::string from;
  std::string to;
  std::vector<std::int32_t> partitions;
  std::string group;
  bool regex = false;
  bool no_commit = false;
  bool queue = false;
  bool exit_at_end = false;
  std::string isolation;  // It is empty unless the option is given.
};

// From where to where, as the options say.
struct Span {
  std::optional<OffsetSpec> start;
  std::optional<base::WallMs> until;
};

Span span_of(const ConsumeOptions& options);

// Finds each partition's place to start and to stop.
class Planner {
 public:
  Planner(Cluster& cluster, const ConsumeOptions& options, Span span)
      : cluster_(cluster), options_(options), span_(span) {}

  // `stored` holds what the group has committed.
  void assign(Fetcher& fetcher, const TopicInfo& topic, const std::vector<std::int32_t>& partitions,
              const std::map<TopicPartition, CommittedOffset>& stored) {
    if (partitions.empty()) return;
    auto starts = list(topic, partitions, kEarliest);
    auto ends = list(topic, partitions, kLatest);
    auto by_time = span_.start && span_.start->kind == OffsetSpec::Kind::kTimestamp
                       ? list(topic, partitions, span_.start->value)
                       : Offsets(partitions.size());
    auto until = span_.until ? list(topic, partitions, *span_.until) : Offsets(partitions.size());
    const auto epochs = leader_epochs(topic, partitions);
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      std::int64_t start = starts[i].value_or(0);
      std::int64_t end = ends[i].value_or(start);
      Fetcher::Range range;
      auto committed = stored.find({topic.name, partitions[i]});
      range.next = committed != stored.end() ? committed->second.offset
                                             : first_offset(start, end, by_time[i]);
      if (committed != stored.end()) range.leader_epoch = committed->second.leader_epoch;
      if (range.leader_epoch < 0 && range.next <= end) range.leader_epoch = epochs[i];
      if (options_.exit_at_end) range.end = end;
      if (span_.until) stop(range, until[i], end);
      fetcher.assign(topic, partitions[i], range);
    }
  }

 private:
  using Offsets = std::vector<std::optional<std::int64_t>>;

  static std::vector<OffsetQuery> queries_of(const std::vector<std::int32_t>& partitions,
                                             std::int64_t timestamp) {
    std::vector<OffsetQuery> queries;
    queries.reserve(partitions.size());
    for (const std::int32_t partition : partitions) queries.push_back({partition, timestamp});
    return queries;
  }

  // A group commits a leader epoch with its start too, in case no record follows.
  std::vector<std::int32_t> leader_epochs(const TopicInfo& topic,
                                          const std::vector<std::int32_t>& partitions) {
    if (options_.group.empty()) return std::vector<std::int32_t>(partitions.size(), -1);
    const auto queries = queries_of(partitions, kLatest);
    return Cluster::value_of(
        cluster_.run(client::list_leader_epochs(cluster_.client(), topic, queries)));
  }

  Offsets list(const TopicInfo& topic, const std::vector<std::int32_t>& partitions,
               std::int64_t timestamp) {
    const auto queries = queries_of(partitions, timestamp);
    return list_offsets(cluster_, topic, queries, options_.isolation != "uncommitted");
  }

  std::int64_t first_offset(std::int64_t start, std::int64_t end,
                            std::optional<std::int64_t> by_time) const {
    if (!span_.start) return start;
    switch (span_.start->kind) {
      case OffsetSpec::Kind::kBeginning:
      case OffsetSpec::Kind::kStored:
      case OffsetSpec::Kind::kUntil:
        return start;
      case OffsetSpec::Kind::kEnd:
        return end;
      case OffsetSpec::Kind::kAbsolute:
        return span_.start->value;
      case OffsetSpec::Kind::kFromEnd:
        return std::max(start, end - span_.start->value);
      case OffsetSpec::Kind::kTimestamp:
        return by_time.value_or(end);
    }
    return start;
  }

  // A time that has passed is a place in the log; one to come is met by its first record.
  void stop(Fetcher::Range& range, std::optional<std::int64_t> at, std::int64_t end) const {
    if (at || *span_.until <= Context::now()) {
      range.end = std::min(range.end.value_or(INT64_MAX), at.value_or(end));
    } else {
      range.end_time = *span_.until;
    }
  }

  Cluster& cluster_;
  const ConsumeOptions& options_;
  Span span_;
};

}  // namespace cli
