#include "common/admin/tiers.h"

#include <algorithm>

#include "common/wire/msg/moldau_describe_tiers_request.h"
#include "common/wire/msg/moldau_describe_tiers_response.h"

namespace admin {
namespace {

using TiersRequest = wire::MoldauDescribeTiersRequest;
using TiersResponse = wire::MoldauDescribeTiersResponse;

std::optional<std::int64_t> known_figure(std::int64_t figure) {
  return figure < 0 ? std::nullopt : std::optional(figure);
}

void take_tiers(const TiersResponse& response, Tiers& tiers) {
  for (const auto& topic : response.topics) {
    for (const auto& told : topic.partitions) {
      const auto state = static_cast<wire::TierState>(told.state);
      if (told.error_code != wire::ErrorCode::kNone) {
        tiers.errors.push_back(client::refusal(
            client::partition_name(topic.name, told.partition_index), told.error_code));
      } else if (state != wire::TierState::kNotTiered) {
        tiers.partitions[{topic.name, told.partition_index}] = {
            .state = state,
            .local_start_offset = known_figure(told.local_start_offset),
            .copied_offset = known_figure(told.copied_offset),
            .remote_bytes = known_figure(told.remote_bytes),
            .remote_segments = known_figure(told.remote_segments),
            .uncopied_bytes = known_figure(told.uncopied_bytes),
            .lag_ms = known_figure(told.lag_ms),
            .error = told.last_error};
      }
    }
  }
}

// When a bucket is down, all brokers say the same. A finding has the words of the first of them,
// and names a broker only if no other has the problem.
void merge_tier_problem(const TiersResponse::Problem& problem, std::int32_t broker,
                        std::vector<Finding>& findings) {
  auto finding = std::ranges::find(findings, problem.kind, &Finding::kind);
  if (finding == findings.end()) {
    const bool is_notice = problem.kind == "bucket-read-only" || problem.kind == "bucket-waiting";
    finding = findings.insert(finding, {.kind = problem.kind,
                                        .bad = !is_notice,
                                        .message = problem.message,
                                        .count = 0,
                                        .broker = broker});
  } else {
    finding->broker.reset();
  }
  finding->count += std::max(problem.partition_count, 1);
  for (const auto& each : problem.partitions)
    finding->partitions.emplace_back(each.topic, each.partition_index);
}

}  // namespace

std::string_view PartitionTiers::status() const {
  if (error) return "failing";
  switch (state) {
    case wire::TierState::kLoading:
      return "loading";
    case wire::TierState::kCopying:
      return "copying";
    case wire::TierState::kReadOnly:
      return "read-only";
    case wire::TierState::kNotTiered:
      break;
  }
  return "unknown";
}

const PartitionTiers* Tiers::find(const TopicPartition& partition) const {
  const auto found = partitions.find(partition);
  return found == partitions.end() ? nullptr : &found->second;
}

io::Task<Tiers> describe_tiers(Client& client, Leaders leaders, base::Duration timeout) {
  std::map<std::int32_t, TiersRequest> requests;
  for (const auto& [where, leader] : leaders) {
    if (leader < 0) continue;
    auto& topics = requests[leader].topics;
    if (topics.empty() || topics.back().name != where.first)
      topics.emplace_back().name = where.first;
    topics.back().partition_indexes.push_back(where.second);
  }
  std::vector<Message> messages;
  messages.reserve(requests.size());
  for (auto& [leader, request] : requests)
    messages.push_back(message(Target::broker_id(leader), std::move(request)));
  const auto arrivals = co_await send_all(client, std::move(messages), end_of(client, timeout));
  Tiers tiers;
  for (const Arrival& arrival : arrivals) {
    if (const auto response = decode<TiersResponse>(arrival)) {
      take_tiers(*response, tiers);
    } else if (response.error().kind != Error::Kind::kUnsupported) {
      tiers.errors.push_back(response.error());
    }
  }
  co_return tiers;
}

io::Task<void> add_tier_findings(Client& client, Health& health, base::Duration timeout) {
  const auto any = decode<TiersResponse>(
      co_await send(client, message(Target::any(), TiersRequest()), end_of(client, timeout)));
  // Until an upgrade is finalized, only the brokers know their losses.
  if (!any || (!any->has_bucket && !any->keeps_losses)) co_return;
  const auto metadata = co_await fetch_metadata(client, std::vector<std::string>(), timeout);
  if (!metadata) co_return;
  std::vector<Message> messages;
  messages.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers) {
    messages.push_back(
        message(Target::broker_id(broker.node_id), TiersRequest{.include_problems = true}));
  }
  const auto arrivals = co_await send_all(client, std::move(messages), end_of(client, timeout));
  std::vector<Finding> findings;
  std::optional<Error> gap;
  for (std::size_t i = 0; i < arrivals.size(); ++i) {
    const std::int32_t broker = metadata->brokers[i].node_id;
    const auto response = decode<TiersResponse>(arrivals[i]);
    if (!response) {
      gap = response.error();
    } else if (response->error_code != wire::ErrorCode::kNone) {
      gap = client::refusal("broker " + std::to_string(broker), response->error_code);
    } else {
      for (const auto& problem : response->problems) merge_tier_problem(problem, broker, findings);
    }
  }
  for (Finding& finding : findings) {
    std::ranges::sort(finding.partitions);
    if (!finding.partitions.empty())
      finding.command = "topic describe " + finding.partitions.front().first;
    health.add(std::move(finding));
  }
  // The controller says whether a broker is down. This one may only be out of the caller's reach.
  if (gap && any->has_bucket) {
    health.add({.kind = "tier-unknown",
                .bad = false,
                .message = "It is unknown whether all brokers can use the bucket: " + gap->what});
  }
}

}  // namespace admin
