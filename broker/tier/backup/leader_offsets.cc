#include "broker/tier/backup/leader_offsets.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/admin/tiers.h"
#include "common/meta/apply.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/offset_for_leader_epoch_request.h"
#include "common/wire/msg/offset_for_leader_epoch_response.h"

namespace broker::tier {
namespace {

// One marker is enough. It may be in the bucket already.
constexpr std::int32_t kMarkerFetchBytes = 1024;
constexpr std::int32_t kMarkerFetchWaitMs = 500;

enum class ListedOffset : std::uint8_t { kStart, kStable, kHighWatermark };
enum class AskedEpoch : std::uint8_t { kCurrent, kBeforeRestore };

// `add` gets a leader's request, a topic, an index and that partition.
template <class Request>
std::vector<admin::Message> messages_to_leaders(const meta::Image& image,
                                                const BackupPartitions& partitions, const auto& add,
                                                client::Versions versions = {}) {
  std::map<std::int32_t, Request> requests;
  for (const auto& [id, index] : partitions) {
    const meta::Topic& topic = *image.topic(id);
    const meta::Partition& partition = topic.partitions[static_cast<std::size_t>(index)];
    if (partition.leader != meta::kNoBroker)
      add(requests[partition.leader.value()], topic, index, partition);
  }
  std::vector<admin::Message> messages;
  for (auto& [leader, request] : requests) {
    request.replica_id = -1;
    messages.push_back(
        admin::message(admin::Target::broker_id(leader), std::move(request), versions));
  }
  return messages;
}

void take_leader_offset(const meta::Image& image, const std::string& topic, std::int32_t index,
                        std::int64_t offset, LeaderOffsets& offsets) {
  if (offset >= 0 && image.partition(topic, index) != nullptr)
    offsets[{image.topic(topic)->id, index}] = offset;
}

io::Task<LeaderOffsets> ask_offsets(client::Client& client, meta::ImagePtr image,
                                    BackupPartitions partitions, ListedOffset which) {
  const auto add = [which](wire::ListOffsetsRequest& request, const meta::Topic& topic,
                           std::int32_t index, const meta::Partition& partition) {
    request.isolation_level = which == ListedOffset::kStable ? 1 : 0;
    if (request.topics.empty() || request.topics.back().name != topic.name)
      request.topics.emplace_back().name = topic.name;
    request.topics.back().partitions.push_back(
        {.partition_index = index,
         .current_leader_epoch = partition.leader_epoch.value(),
         .timestamp = which == ListedOffset::kStart ? client::kEarliest : client::kLatest});
  };
  const auto arrivals = co_await admin::send_all(
      client, messages_to_leaders<wire::ListOffsetsRequest>(*image, partitions, add),
      admin::end_of(client, admin::kBrokerTimeout));
  LeaderOffsets offsets;
  for (const admin::Arrival& arrival : arrivals) {
    const auto response = admin::decode<wire::ListOffsetsResponse>(arrival);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code == wire::ErrorCode::kNone)
          take_leader_offset(*image, topic.name, each.partition_index, each.offset, offsets);
      }
    }
  }
  co_return offsets;
}

// A leader that knows no end of the epoch counts with its high watermark.
io::Task<LeaderOffsets> ask_epoch_ends(client::Client& client, meta::ImagePtr image,
                                       BackupPartitions partitions, AskedEpoch which) {
  const auto add = [which](wire::OffsetForLeaderEpochRequest& request, const meta::Topic& topic,
                           std::int32_t index, const meta::Partition& partition) {
    if (request.topics.empty() || request.topics.back().topic != topic.name)
      request.topics.emplace_back().topic = topic.name;
    const std::int32_t current = partition.leader_epoch.value();
    request.topics.back().partitions.push_back(
        {.partition = index,
         .current_leader_epoch = current,
         .leader_epoch =
             which == AskedEpoch::kCurrent ? current : topic.tier.restored_epoch.value() - 1});
  };
  const auto arrivals = co_await admin::send_all(
      client, messages_to_leaders<wire::OffsetForLeaderEpochRequest>(*image, partitions, add),
      admin::end_of(client, admin::kBrokerTimeout));
  LeaderOffsets ends;
  BackupPartitions without_epoch;
  for (const admin::Arrival& arrival : arrivals) {
    const auto response = admin::decode<wire::OffsetForLeaderEpochResponse>(arrival);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      for (const auto& each : topic.partitions) {
        if (each.error_code != wire::ErrorCode::kNone) continue;
        take_leader_offset(*image, topic.topic, each.partition, each.end_offset, ends);
        if (each.end_offset < 0 && image->partition(topic.topic, each.partition) != nullptr)
          without_epoch.emplace(image->topic(topic.topic)->id, each.partition);
      }
    }
  }
  ends.merge(
      co_await ask_offsets(client, image, std::move(without_epoch), ListedOffset::kHighWatermark));
  co_return ends;
}

// Returns -1 if the response does not show all transactions that were open at `end`.
std::int64_t first_open_offset(const wire::FetchResponse::PartitionData& data, std::int64_t end) {
  if (data.error_code != wire::ErrorCode::kNone) return -1;
  std::int64_t first = std::min(end, data.last_stable_offset);
  // Until their markers are committed, they hold back the last stable offset.
  if (data.high_watermark <= end) return first;
  if (data.records.size() == 0 || !data.aborted_transactions) return -1;
  for (const auto& each : *data.aborted_transactions) first = std::min(first, each.first_offset);
  return first;
}

// Fetches the abort markers behind the restored ends, as a consumer with read_committed does.
io::Task<LeaderOffsets> ask_first_open(client::Client& client, meta::ImagePtr image,
                                       BackupPartitions partitions, LeaderOffsets ends) {
  const auto add = [&ends](wire::FetchRequest& request, const meta::Topic& topic,
                           std::int32_t index, const meta::Partition& partition) {
    request.isolation_level = 1;
    request.min_bytes = 1;
    request.max_wait_ms = kMarkerFetchWaitMs;
    if (request.topics.empty() || request.topics.back().topic != topic.name)
      request.topics.emplace_back().topic = topic.name;
    request.topics.back().partitions.push_back(
        {.partition = index,
         .current_leader_epoch = partition.leader_epoch.value(),
         .fetch_offset = ends[{topic.id, index}],
         .partition_max_bytes = kMarkerFetchBytes});
  };
  // Later versions name topics only by their IDs.
  const auto arrivals = co_await admin::send_all(
      client, messages_to_leaders<wire::FetchRequest>(*image, partitions, add, {.max = 12}),
      admin::end_of(client, admin::kBrokerTimeout));
  LeaderOffsets firsts;
  for (const admin::Arrival& arrival : arrivals) {
    if (!arrival) continue;
    const auto reply = (*arrival)->take<wire::FetchResponse>();
    if (!reply) continue;
    for (const auto& topic : reply->body.responses) {
      const meta::Topic* known = image->topic(topic.topic);
      if (known == nullptr) continue;
      for (const auto& each : topic.partitions) {
        take_leader_offset(*image, topic.topic, each.partition_index,
                           first_open_offset(each, ends[{known->id, each.partition_index}]),
                           firsts);
      }
    }
  }
  co_return firsts;
}

// Only these are asked the next question, so a dead broker causes one delay.
BackupPartitions answered(const LeaderOffsets& offsets) {
  BackupPartitions partitions;
  for (const auto& [where, offset] : offsets) partitions.insert(partitions.end(), where);
  return partitions;
}

}  // namespace

void add_partitions(const meta::Topic& topic, BackupPartitions& partitions) {
  for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index)
    partitions.emplace(topic.id, index);
}

io::Task<LeaderOffsets> read_stable_offsets(client::Client& client, meta::ImagePtr image,
                                            BackupPartitions partitions) {
  return ask_offsets(client, std::move(image), std::move(partitions), ListedOffset::kStable);
}

io::Task<void> add_progress(client::Client& client, meta::ImagePtr image,
                            ProgressByPartition previous, proto::Backup* backup) {
  BackupPartitions all;
  for (const auto& [name, topic] : image->topics()) {
    if (!topic->is_internal) add_partitions(*topic, all);
  }
  auto stable = co_await read_stable_offsets(client, image, all);
  // With acks=1, records are acknowledged above the high watermark.
  auto ends = co_await ask_epoch_ends(client, image, answered(stable), AskedEpoch::kCurrent);
  auto starts = co_await ask_offsets(client, image, answered(ends), ListedOffset::kStart);
  admin::Leaders leaders;
  for (const auto& [id, index] : answered(starts)) {
    const meta::Topic& topic = *image->topic(id);
    if (topic.is_tiered())
      leaders[{topic.name, index}] = image->partition(topic.name, index)->leader.value();
  }
  const admin::Tiers tiers = co_await admin::describe_tiers(client, std::move(leaders));
  for (const BackupPartition& where : all) {
    const meta::Topic& topic = *image->topic(where.first);
    if (where.second == 0) meta::to_proto(topic.id, backup->add_progress()->mutable_topic_id());
    auto& progress = *backup->mutable_progress()->rbegin()->add_partitions();
    progress.set_start(starts.contains(where) ? starts[where] : previous[where].start());
    if (ends.contains(where)) {
      progress.set_stable(stable[where]);
      progress.set_end(ends[where]);
    }
    const admin::PartitionTiers* told = tiers.find({topic.name, where.second});
    if (told != nullptr && told->copied_offset) {
      progress.set_copied(*told->copied_offset);
    } else if (topic.is_tiered() && previous[where].has_copied()) {
      progress.set_copied(previous[where].copied());
    } else if (told != nullptr && told->remote_segments == 0) {
      progress.set_copied(progress.start());
    }
  }
}

io::Task<RestoredRanges> read_restored_ranges(client::Client& client, meta::ImagePtr image,
                                              BackupPartitions partitions) {
  auto starts = co_await ask_offsets(client, image, std::move(partitions), ListedOffset::kStart);
  // The log's end would also count the markers with which the leader has aborted transactions.
  const auto ends =
      co_await ask_epoch_ends(client, image, answered(starts), AskedEpoch::kBeforeRestore);
  const auto log_ends =
      co_await ask_epoch_ends(client, image, answered(ends), AskedEpoch::kCurrent);
  BackupPartitions with_markers;
  for (const auto& [where, log_end] : log_ends) {
    if (starts[where] < ends.at(where) && ends.at(where) < log_end) with_markers.insert(where);
  }
  const auto firsts = co_await ask_first_open(client, image, with_markers, ends);
  RestoredRanges ranges;
  for (const BackupPartition& where : answered(log_ends)) {
    RestoredRange range{.start = starts[where], .end = std::max(starts[where], ends.at(where))};
    if (with_markers.contains(where)) {
      const auto first = firsts.find(where);
      if (first == firsts.end()) continue;
      if (first->second < range.end) range.aborted_from = std::max(range.start, first->second);
    }
    ranges[where] = range;
  }
  co_return ranges;
}

}  // namespace broker::tier
