// Makes the log start offsets durable that followers have taken from their leaders. A follower
// reports its start only then, so that DeleteRecords is not answered while a crash could undo it.
#include <utility>

#include "broker/hosting/hosting_round.h"

namespace broker {

// Retention moves many starts at once. Those that arrive during one checkpoint share the next.
void Hosting::persist_starts() {
  if (persisting_starts_ || stopping_ || moved_starts_.empty()) return;
  persisting_starts_ = true;
  auto advances = std::make_shared<std::vector<Advance>>();
  for (auto& [key, partition] : std::exchange(moved_starts_, {})) {
    const TopicPartitions* topic = node_.partitions->snapshot()->find(key.first);
    const auto index = static_cast<std::size_t>(key.second);
    if (topic == nullptr || index >= topic->partitions.size()) continue;
    if (topic->partitions[index] != partition) continue;
    advances->push_back({.partition = std::move(partition), .to = base::Offset(0), .removal = {}});
  }
  home_.blocking([this, advances] { advance_all(*advances); },
                 [this, advances] {
                   remove_old_segments(*advances);
                   persisting_starts_ = false;
                   persist_starts();
                 });
}

}  // namespace broker
