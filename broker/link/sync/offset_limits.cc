// Finds out how far followed offsets may reach on this cluster, as group_pass.h declares.
#include <algorithm>
#include <utility>

#include "broker/link/sync/group_pass.h"
#include "proto/link.pb.h"

namespace broker {

OffsetQuestion question_here(const meta::Image& image, const client::TopicPartition& partition,
                             std::int64_t what) {
  const meta::Partition& state = *image.partition(partition.first, partition.second);
  return {partition, {state.leader.value(), state.leader_epoch.value()}, what};
}

// The leader refuses the questions if it has another epoch, so a high watermark never includes what
// was written after a promotion that this image lacks.
io::Task<std::map<client::TopicPartition, OffsetLimit>> read_offset_limits(
    client::Client& local, meta::ImagePtr image, std::set<client::TopicPartition> partitions,
    client::FirstError* errors) {
  std::map<client::TopicPartition, OffsetLimit> limits;
  std::vector<OffsetQuestion> ends;
  std::vector<OffsetQuestion> promotions;
  for (const client::TopicPartition& each : partitions) {
    const meta::Partition* partition = image->partition(each.first, each.second);
    if (partition == nullptr || !image->topic(each.first)->mirror) continue;
    const meta::Mirror& mirror = *image->topic(each.first)->mirror;
    // A resync may drop records below the high watermark.
    if (mirror.state == meta::MirrorState::kResyncing) continue;
    const ListedTopic::Partition leader{partition->leader.value(), partition->leader_epoch.value()};
    if (mirror.is_promoted()) {
      limits[each] = {.own_epoch = mirror.promoted_epoch.value(), .is_final = true};
      promotions.push_back({each, leader, mirror.promoted_epoch.value() - 1});
    } else {
      limits[each] = {.own_epoch = leader.leader_epoch};
    }
    ends.push_back({each, leader, client::kLatest});
  }
  OffsetAnswers answers = co_await read_offsets(local, std::move(ends));
  // After a failover, an election can lower the promotion offset until the records below it are
  // committed. A leader tells its high watermark only once they are.
  std::erase_if(promotions, [&](const auto& each) { return !answers.at(each.partition); });
  for (const OffsetQuestion& each : promotions) answers.erase(each.partition);
  answers.merge(co_await read_epoch_ends(local, std::move(promotions)));
  for (const auto& [partition, answer] : answers) {
    if (answer) {
      limits[partition].end = *answer;
    } else {
      limits.erase(partition);
      errors->add(answer.error());
    }
  }
  co_return limits;
}

// A source that has lost records goes on at their offsets, so a group's offset there says nothing
// about the records that this log has at them. The logs part where either ends the last epoch that
// both have (KIP-279).
io::Task<void> limit_to_shared_records(SyncHost& host, meta::ImagePtr image,
                                       const TopicListing* source,
                                       std::map<client::TopicPartition, OffsetLimit>* limits,
                                       client::FirstError* errors) {
  const auto keep_answered = [&](OffsetAnswers answers) {
    std::map<client::TopicPartition, std::int64_t> known;
    for (const auto& [partition, answer] : answers) {
      if (answer) known[partition] = *answer;
      if (!answer && limits->erase(partition) > 0) errors->add(answer.error());
    }
    std::erase_if(known, [&](const auto& each) { return !limits->contains(each.first); });
    return known;
  };
  std::vector<OffsetQuestion> ours;
  for (const auto& [partition, limit] : *limits)
    ours.push_back(question_here(*image, partition, limit.own_epoch - 1));
  std::vector<OffsetQuestion> theirs;
  const auto last_epochs =
      keep_answered(co_await read_last_epochs(host.local(), std::exchange(ours, {})));
  for (const auto& [partition, epoch] : last_epochs) {
    const auto& leader =
        source->find(partition.first)->partitions.at(static_cast<std::size_t>(partition.second));
    limits->at(partition).last_epoch = static_cast<std::int32_t>(epoch);
    // A log without records of the source repeats the epoch of the question.
    if (epoch < limits->at(partition).own_epoch - 1 && epoch < leader.leader_epoch)
      theirs.push_back({partition, leader, epoch});
  }
  for (const auto& [partition, epoch] :
       keep_answered(co_await read_last_epochs(host.source(), theirs))) {
    if (epoch < last_epochs.at(partition)) ours.push_back(question_here(*image, partition, epoch));
  }
  const auto lower_to = [&](OffsetAnswers ends) {
    for (const auto& [partition, end] : keep_answered(std::move(ends)))
      limits->at(partition).end = std::min(limits->at(partition).end, end);
  };
  lower_to(co_await read_epoch_ends(host.source(), std::move(theirs)));
  lower_to(co_await read_epoch_ends(host.local(), std::move(ours)));
}

io::Task<meta::ImagePtr> confirmed_image(SyncHost& host, meta::Link link) {
  proto::SyncLinkRequest nothing;
  nothing.set_source_cluster_id(link.source_cluster_id);
  const auto reply = co_await host.submit(std::move(nothing));
  const meta::ImagePtr latest = reply ? host.image_for(link) : nullptr;
  co_return latest != nullptr && latest->offset().value() >= reply->offset() ? latest : nullptr;
}

io::Task<std::vector<client::TopicPartition>> unconfirmed_leaders(
    SyncHost& host, meta::Link link, meta::ImagePtr image, std::vector<OffsetQuestion> asked) {
  std::vector<client::TopicPartition> unconfirmed;
  if (asked.empty()) co_return unconfirmed;
  const meta::ImagePtr latest = co_await confirmed_image(host, std::move(link));
  for (const OffsetQuestion& each : asked) {
    const auto& [topic, index] = each.partition;
    const meta::Partition* now = latest ? latest->partition(topic, index) : nullptr;
    if (now == nullptr || now->leader_epoch != image->partition(topic, index)->leader_epoch)
      unconfirmed.push_back(each.partition);
  }
  co_return unconfirmed;
}

}  // namespace broker
