#include "broker/shell/group_metrics.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "broker/coordination/group_coordinators.h"
#include "broker/coordination/share_state_client.h"
#include "broker/node/reactor.h"
#include "broker/shell/awaited.h"
#include "broker/shell/high_watermarks.h"
#include "broker/shell/lag_series.h"
#include "broker/shell/share_backlogs.h"

namespace broker::shell {
namespace {

// A coordinator that is still loading answers at once. These are for one whose reactor is stuck or
// whose last commit is not replicated yet. With the leaders' timeout they stay well below the ten
// seconds after which Prometheus gives up a scrape.
constexpr std::chrono::seconds kListTimeout{1};
constexpr std::chrono::seconds kOffsetsTimeout{2};
// Groups that are asked for their offsets at once: each answer holds all of one group's.
constexpr std::size_t kGroupsAtOnce = 64;
// Bounds the memory of a scrape. The lag of further groups is unknown.
constexpr std::size_t kCommittedOffsetsMax = 200'000;
// Bounds the size of the page: lag_series.h.
constexpr std::size_t kLagSeriesMax = 10'000;

constexpr std::string_view kShareType = "share";

using ScrapeDeadline = std::chrono::steady_clock::time_point;

GroupCaller caller_of(Node& node) {
  return {.version = 0,
          .client_id = "metrics",
          .client_host = "",
          .back = &node.reactors.front()->executor};
}

struct GroupListing {
  std::vector<group::ListedGroup> groups;
  std::size_t shards = 0;  // that answered
  bool is_whole = false;   // all that are led here did
};

GroupListing list_own_groups(Node& node) {
  auto asked = Awaited<std::vector<GroupAnswer>>::from([&node](auto done) {
    const GroupCaller caller = caller_of(node);
    caller.back->post([&node, caller, done = std::move(done)]() mutable {
      node.groups->ask_all(caller, group::ListGroups{}, std::move(done));
    });
  });
  auto answers = asked.until(std::chrono::steady_clock::now() + kListTimeout);
  if (!answers) return {};
  GroupListing listing{.is_whole = true};
  for (GroupAnswer& answer : *answers) {
    auto* listed = answer ? &std::get<group::ListedGroups>(*answer) : nullptr;
    const wire::ErrorCode error = listed != nullptr ? listed->error : answer.error();
    if (error == wire::ErrorCode::kNone) {
      ++listing.shards;
      std::ranges::move(listed->groups, std::back_inserter(listing.groups));
    } else if (error != wire::ErrorCode::kNotCoordinator) {
      listing.is_whole = false;
    }
  }
  return listing;
}

// Offsets in topics that were deleted have no lag.
std::optional<PartitionOffsets> committed_in(const std::optional<GroupAnswer>& answer,
                                             const meta::Image& image) {
  if (!answer || !*answer) return std::nullopt;
  const auto& fetched = std::get<group::FetchedOffsets>(**answer);
  if (fetched.error != wire::ErrorCode::kNone) return std::nullopt;
  PartitionOffsets committed;
  for (const auto& each : fetched.partitions) {
    if (each.offset < 0 || image.partition(each.at.topic, each.at.partition) == nullptr) continue;
    if (!each.topic_id.is_zero() && each.topic_id != image.topic(each.at.topic)->id) continue;
    committed[{each.at.topic, each.at.partition}] = each.offset;
  }
  return committed;
}

// The share coordinators' answers about the partitions of one share group.
struct AskedShareGroup {
  GroupOffsets* group = nullptr;
  std::vector<PartitionOffsets::key_type> partitions;
  Awaited<std::vector<share_state::Result>> summaries;  // They have the order of `partitions`.
};

std::optional<AskedShareGroup> ask_share_coordinators(Node& node, GroupOffsets& group,
                                                      const std::optional<GroupAnswer>& answer,
                                                      const meta::Image& image) {
  if (!answer || !*answer) return std::nullopt;
  const auto& listed = std::get<group::SharePartitionsListed>(**answer);
  if (listed.error != wire::ErrorCode::kNone) return std::nullopt;
  AskedShareGroup asked{.group = &group};
  std::vector<share_state::Request> requests;
  for (const auto& [topic_id, partition] : listed.partitions) {
    const meta::Topic* topic = image.topic(topic_id);
    if (topic == nullptr || image.partition(topic->name, partition) == nullptr) continue;
    asked.partitions.emplace_back(topic->name, partition);
    requests.push_back({.operation = share_state::Operation::kSummarize,
                        .key = {group.group, topic_id, partition}});
  }
  asked.summaries = decltype(asked.summaries)::from([&](auto done) {
    io::Executor& home = node.reactors.front()->executor;
    home.post([&node, &home, requests = std::move(requests), done]() mutable {
      node.share_state->call_all(home, std::move(requests), done);
    });
  });
  return asked;
}

// Finished records are no lag, so they count as if they were the first after the start offset.
std::optional<PartitionOffsets> share_positions(AskedShareGroup& asked, ScrapeDeadline deadline) {
  const auto summaries = asked.summaries.until(deadline);
  if (!summaries) return std::nullopt;
  PartitionOffsets positions;
  for (std::size_t i = 0; i < summaries->size(); ++i) {
    const share_state::Result& summary = (*summaries)[i];
    if (summary.error.code != wire::ErrorCode::kNone) return std::nullopt;
    if (!summary.state.start) continue;
    positions[asked.partitions[i]] =
        summary.state.start->value() + std::max(summary.state.complete_count, 0);
  }
  return positions;
}

Awaited<GroupAnswer> ask_for_offsets(Node& node, const std::string& id, std::string_view type) {
  return Awaited<GroupAnswer>::from([&](auto done) {
    if (type == kShareType)
      return node.groups->ask(id, caller_of(node), group::ListSharePartitions{id}, std::move(done));
    node.groups->ask(id, caller_of(node),
                     group::FetchOffsets{.group_id = id, .all = true, .partitions = {}},
                     std::move(done));
  });
}

// The share coordinators are awaited last, so that a silent one hides no other group's lag.
// The IDs move out of `listed`, which outlives the scrape.
std::vector<GroupOffsets> read_offsets(Node& node, std::vector<group::ListedGroup>& listed,
                                       const meta::Image& image) {
  std::vector<GroupOffsets> groups;
  groups.reserve(listed.size());
  for (auto& each : listed)
    groups.push_back(
        {.group = std::move(each.group_id), .is_share_group = each.type == kShareType});
  const auto deadline = std::chrono::steady_clock::now() + kOffsetsTimeout;
  std::size_t offsets = 0;
  std::vector<AskedShareGroup> share_groups;
  for (std::size_t next = 0; next < groups.size();) {
    if (offsets >= kCommittedOffsetsMax || std::chrono::steady_clock::now() >= deadline) break;
    std::vector<Awaited<GroupAnswer>> answers;
    for (std::size_t i = next; i < std::min(next + kGroupsAtOnce, groups.size()); ++i)
      answers.push_back(ask_for_offsets(node, groups[i].group, listed[i].type));
    for (Awaited<GroupAnswer>& answer : answers) {
      GroupOffsets& group = groups[next];
      if (listed[next++].type != kShareType) {
        group.committed = committed_in(answer.until(deadline), image);
        if (group.committed) offsets += group.committed->size();
      } else if (auto asked = ask_share_coordinators(node, group, answer.until(deadline), image)) {
        offsets += asked->partitions.size();
        share_groups.push_back(std::move(*asked));
      }
    }
  }
  for (AskedShareGroup& asked : share_groups)
    asked.group->committed = share_positions(asked, deadline);
  return groups;
}

// Touched only by the scrape in progress.
struct LagScrape {
  explicit LagScrape(Node& node) : high_watermarks(node), backlogs(node) {}

  void run(Node& node, const host::Metrics::Emit& emit) {
    const auto image = node.image();
    // Committed offsets are read first: a high watermark that is read later is not lower.
    const auto groups = read_offsets(node, listing.groups, *image);
    PartitionOffsets wanted;
    for (const GroupOffsets& each : groups) {
      if (each.committed) wanted.insert(each.committed->begin(), each.committed->end());
    }
    const PartitionOffsets ends = high_watermarks.of(wanted, *image);
    groups_unknown = emit_lag_series(groups, ends, kLagSeriesMax, emit);
    backlogs.remind_leaders(groups, ends, *image);
    if (!listing.is_whole) emit_unknown_lag(emit);
  }

  HighWatermarks high_watermarks;
  ShareBacklogs backlogs;
  GroupListing listing;
  std::size_t groups_unknown = 0;
};

}  // namespace

void add_group_metrics(host::Metrics& metrics, Broker& broker) {
  Node& node = broker.node();
  const auto lag = std::make_shared<LagScrape>(node);
  metrics.before_scrape([&node, lag] { lag->listing = list_own_groups(node); });
  metrics.gauges("moldau_groups_in_state",
                 "Groups of all types that this broker coordinates, by their state.",
                 [lag](const host::Metrics::Emit& emit) {
                   // An alert watches this state, so its series always exists.
                   std::map<std::string, double> count{{"NotReady", 0}};
                   for (const auto& each : lag->listing.groups) ++count[each.state];
                   for (const auto& [state, groups] : count) emit({{"state", state}}, groups);
                 });
  metrics.gauges("moldau_group_lag_records",
                 "Records between a group's committed offset and the high watermark, exported by "
                 "the group's coordinator. For a share group, it counts the unfinished records "
                 "from the start offset on. NaN means unknown. Beyond 10,000 series on a broker, "
                 "groups are summed by topic and have no partition label.",
                 [&node, lag](const host::Metrics::Emit& emit) { lag->run(node, emit); });
  // Families are collected in the order of their names, so this tells of the same scrape.
  metrics.gauge("moldau_groups_without_lag",
                "Groups coordinated by this broker whose lag is unknown, in part or in whole.", {},
                [lag] { return static_cast<double>(lag->groups_unknown); });
  metrics.gauge("moldau_offsets_topic_partitions_reported",
                "Partitions of __consumer_offsets whose groups this broker reports lag for.", {},
                [lag] { return static_cast<double>(lag->listing.shards); });
  metrics.gauge("moldau_offsets_topic_partitions",
                "Partitions of __consumer_offsets in the cluster. Groups are missing from the lag "
                "while the brokers together report fewer.",
                {}, [&node] {
                  const auto topic = node.image()->topic_ptr(kOffsetsTopic);
                  return topic == nullptr ? 0.0 : static_cast<double>(topic->partitions.size());
                });
}

}  // namespace broker::shell
