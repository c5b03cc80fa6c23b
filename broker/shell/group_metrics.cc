#include "broker/shell/group_metrics.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "broker/coordination/group_coordinators.h"
#include "broker/node/reactor.h"
#include "broker/shell/awaited.h"
#include "broker/shell/high_watermarks.h"
#include "broker/shell/lag_series.h"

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
  const auto answers = asked.until(std::chrono::steady_clock::now() + kListTimeout);
  if (!answers) return {};
  GroupListing listing{.is_whole = true};
  for (const GroupAnswer& answer : *answers) {
    const auto* listed = answer ? &std::get<group::ListedGroups>(*answer) : nullptr;
    const wire::ErrorCode error = listed != nullptr ? listed->error : answer.error();
    if (error == wire::ErrorCode::kNone) {
      ++listing.shards;
      listing.groups.insert(listing.groups.end(), listed->groups.begin(), listed->groups.end());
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

std::vector<GroupOffsets> read_offsets(Node& node, const std::vector<group::ListedGroup>& listed,
                                       const meta::Image& image) {
  std::vector<GroupOffsets> groups;
  for (const auto& each : listed) groups.push_back({.group = each.group_id});
  const auto deadline = std::chrono::steady_clock::now() + kOffsetsTimeout;
  std::size_t offsets = 0;
  for (std::span rest(groups); !rest.empty();) {
    if (offsets >= kCommittedOffsetsMax || std::chrono::steady_clock::now() >= deadline) break;
    const auto batch = rest.first(std::min(kGroupsAtOnce, rest.size()));
    rest = rest.subspan(batch.size());
    std::vector<Awaited<GroupAnswer>> answers;
    for (const GroupOffsets& each : batch) {
      answers.push_back(Awaited<GroupAnswer>::from([&](auto done) {
        node.groups->ask(each.group, caller_of(node),
                         group::FetchOffsets{.group_id = each.group, .all = true, .partitions = {}},
                         std::move(done));
      }));
    }
    for (std::size_t i = 0; i < batch.size(); ++i) {
      batch[i].committed = committed_in(answers[i].until(deadline), image);
      if (batch[i].committed) offsets += batch[i].committed->size();
    }
  }
  return groups;
}

// Touched only by the scrape in progress.
struct LagScrape {
  explicit LagScrape(Node& node) : high_watermarks(node) {}

  void run(Node& node, const host::Metrics::Emit& emit) {
    const auto image = node.image();
    // Committed offsets are read first: a high watermark that is read later is not lower.
    const auto groups = read_offsets(node, listing.groups, *image);
    PartitionOffsets wanted;
    for (const GroupOffsets& each : groups) {
      if (each.committed) wanted.insert(each.committed->begin(), each.committed->end());
    }
    groups_unknown =
        emit_lag_series(groups, high_watermarks.of(wanted, *image), kLagSeriesMax, emit);
    if (!listing.is_whole) emit_unknown_lag(emit);
  }

  HighWatermarks high_watermarks;
  GroupListing listing;
  std::size_t groups_unknown = 0;
};

}  // namespace

void add_group_metrics(host::Metrics& metrics, Broker& broker) {
  Node& node = broker.node();
  const auto lag = std::make_shared<LagScrape>(node);
  metrics.before_scrape([&node, lag] { lag->listing = list_own_groups(node); });
  metrics.gauges("moldau_groups_in_state",
                 "Consumer groups that this broker coordinates, by their state.",
                 [lag](const host::Metrics::Emit& emit) {
                   std::map<std::string, double> count;
                   for (const auto& each : lag->listing.groups) ++count[each.state];
                   for (const auto& [state, groups] : count) emit({{"state", state}}, groups);
                 });
  metrics.gauges("moldau_group_lag_records",
                 "Records between a group's committed offset and the high watermark, exported by "
                 "the group's coordinator. NaN means unknown. Beyond 10,000 series on a broker, "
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
