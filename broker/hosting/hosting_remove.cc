// Closes and removes partitions that were deleted, moved to other brokers, or found damaged.
#include "broker/hosting/hosting_round.h"

namespace broker {

using wire::ErrorCode;

void Hosting::plan_unopened(Round& round, const base::Uuid& id,
                            const meta::TopicDelta& topic) const {
  if (topic.before == nullptr || image_ == nullptr) return;
  const auto table = node_.partitions->snapshot();
  const TopicPartitions* here = table->find(id);
  for (std::size_t i = 0; i < topic.before->partitions.size(); ++i) {
    if (here != nullptr && i < here->partitions.size() && here->partitions[i]) continue;
    const ReplicaKey key{id, static_cast<std::int32_t>(i)};
    if (is_assigned(key, node_.broker_id, *image_) &&
        !is_assigned(key, node_.broker_id, *round.change.image)) {
      round.unopened.insert(key);
    }
  }
}

// A directory that cannot be removed here becomes a stray at the next start.
void Hosting::remove_unopened(std::shared_ptr<Round> round) {
  home_.blocking(
      [this, round, random = random_.split("removal " + std::to_string(removed_++))]() mutable {
        for (const auto& directory : directories_.all()) {
          const auto found = directory->partitions();
          if (!found || directory->failed()) continue;
          for (const auto& [name, id] : *found) {
            if (!id || !round->unopened.contains({*id, name.partition})) continue;
            const auto trash = directory->delete_partition(name, random);
            if (!trash) continue;
            --directory->partition_count();
            (void)directory->remove_trash(*trash);
          }
        }
      },
      [this, round] {
        for (const ReplicaKey& key : round->unopened) {
          inventory_.remove(key);
          pending_.opened(key);
        }
        round->unopened.clear();
        remove_gone(round);
      });
}

// Removed partitions leave the disk before any partition of the same name is created.
void Hosting::remove_gone(std::shared_ptr<Round> round) {
  if (!round->unopened.empty()) return remove_unopened(std::move(round));
  round->removing = round->gone.size() + round->moved.size() + round->unreadable.size();
  if (round->removing == 0) return open_all(std::move(round));
  const auto remove = [&](const std::shared_ptr<Partition>& partition, ErrorCode why,
                          bool stays = false) {
    partition->close(why);
    partition->when_quiet(home_, [this, partition, round, stays] {
      moves_.end(partition->name(), [this, partition, round, stays] {
        if (stays) {
          close_damaged(partition, round);
        } else {
          remove_one(partition, round);
        }
      });
    });
  };
  for (const auto& each : round->gone) remove(each, ErrorCode::kUnknownTopicOrPartition);
  for (const auto& each : round->moved) remove(each, ErrorCode::kNotLeaderOrFollower);
  for (const auto& each : round->unreadable)
    remove(each, ErrorCode::kNotLeaderOrFollower, /*stays=*/true);
}

// The directory stays until other replicas are known to have every acknowledged record.
void Hosting::close_damaged(std::shared_ptr<Partition> partition, std::shared_ptr<Round> round) {
  home_.blocking([partition] { partition->with_log([](Log& log) { log.stop_compaction(); }); },
                 [this, round] {
                   if (--round->removing == 0) open_all(round);
                 });
}

void Hosting::remove_one(std::shared_ptr<Partition> partition, std::shared_ptr<Round> round) {
  inventory_.remove({partition->topic_id(), partition->index()});
  auto trash = std::make_shared<io::IoResult<std::string>>();
  // Each removal uses a new name, because an earlier directory of this partition may still exist.
  home_.blocking(
      [partition, trash,
       random = random_.split("removal " + std::to_string(removed_++))]() mutable {
        // Nothing may be renamed here once another partition has the name.
        partition->with_log([](Log& log) { log.stop_compaction(); });
        *trash = partition->directory()->delete_partition(partition->name(), random);
        if (*trash) --partition->directory()->partition_count();
      },
      [this, partition, trash, round] {
        if (*trash) {
          remove_later({.directory = **trash, .renames = {}, .files = {}},
                       partition->config()->file_delete_delay_ms);
        } else {
          node_.diag.error(
              "log", "the directory of a deleted partition could not be renamed",
              {{"partition", partition->name().to_string()}, {"error", trash->error().what}});
        }
        if (--round->removing == 0) open_all(round);
      });
}

}  // namespace broker
