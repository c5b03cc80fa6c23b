// What Hosting does for the partitions of tiered topics.
#include <memory>
#include <vector>

#include "broker/hosting/hosting.h"
#include "broker/hosting/tier_epoch.h"
#include "broker/membership/registrar.h"
#include "common/base/min_in_sync.h"

namespace broker {
namespace {

// Returns the followers with a full disk, if writes need them and would go on with them.
std::vector<base::BrokerId> needed_full_followers(Partition& partition, const meta::Image& image) {
  const meta::Partition* state =
      find_replica_state({partition.topic_id(), partition.index()}, image);
  if (state == nullptr) return {};
  std::vector<base::BrokerId> full;
  std::size_t writable = 0;
  for (const base::BrokerId id : state->replicas) {
    const auto* broker = image.broker(id);
    if (broker == nullptr || !broker->live()) continue;
    const meta::Storage storage = meta::storage_of(*broker, state->directories);
    if (storage == meta::Storage::kGood || id == state->leader) {
      ++writable;
    } else if (storage == meta::Storage::kFull) {
      full.push_back(id);
    }
  }
  const std::size_t needed = base::min_in_sync(partition.config()->min_insync_replicas,
                                               state->replicas.size(), state->adding.size());
  if (writable >= needed || writable + full.size() < needed) return {};
  return full;
}

}  // namespace

void Hosting::move_starts(std::vector<StartMove> moves, io::Executor::Work done) {
  auto advances = std::make_shared<std::vector<Advance>>();
  for (auto& [partition, start] : moves)
    advances->push_back({.partition = std::move(partition), .to = start, .removal = {}});
  home_.blocking([this, advances] { advance_all(*advances); },
                 [this, advances, done = std::move(done)]() mutable {
                   remove_old_segments(*advances);
                   done();
                 });
}

void Hosting::raise_leader_epoch(const base::Uuid& topic_id, std::int32_t partition,
                                 base::LeaderEpoch at_least) {
  const ReplicaKey key{topic_id, partition};
  const meta::Partition* state = find_replica_state(key, *image_);
  const auto replica = node_.partitions->snapshot()->find(topic_id, partition);
  if (stopping_ || state == nullptr || replica == nullptr || state->leader_epoch >= at_least)
    return;
  if (pending_.is_ahead(key)) return;
  pending_.add_ahead(key, {.leader_epoch = at_least});
  replica->become(role_of(*image_->topic(topic_id), partition), home_.now());
  node_.registrar->tell_soon();
}

// Total retention of a tiered log is up to its leader's copier, so its start stays.
// Returns whether the directory has such a log.
bool Hosting::free_tiered(LogDirectory& directory, std::vector<Advance>& advances) {
  std::vector<TieredSpace::Replica> replicas;
  const auto image = node_.image();
  for (Advance& advance : advances) {
    if (advance.to || advance.partition->directory() != &directory) continue;
    if (!advance.partition->config()->remote_storage_enable) continue;
    advance.to = base::Offset(0);
    if (!note_tier_epoch(*advance.partition, *image, disk_)) continue;
    replicas.push_back({.partition = advance.partition.get(),
                        .full_followers = needed_full_followers(*advance.partition, *image)});
  }
  if (replicas.empty()) return false;
  tiered_space_.free(directory, replicas, node_.clock.wall_ms());
  return true;
}

}  // namespace broker
