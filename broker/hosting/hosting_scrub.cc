// Handles replicas whose old records are found damaged while they are being served.
#include <utility>

#include "broker/hosting/damage_probe.h"
#include "broker/hosting/hosting_round.h"
#include "broker/partition/compaction.h"
#include "common/base/mutant.h"

namespace broker {

void Hosting::start_scrubber(LogDirectory& directory) {
  scrubbers_.push_back(std::make_unique<Scrubber>(
      directory, home_, random_.split("scrubber"),
      [this, &directory] { return logs_in(directory); },
      [this, &directory](const PartitionName& name) {
        const auto partition = node_.partitions->snapshot()->find(name.topic, name.partition);
        const bool here = partition != nullptr && partition->directory() == &directory;
        return here ? cleanable_logs({partition}).front() : nullptr;
      },
      [this](const PartitionName& name, const SegmentFacts& segment, const std::string& why) {
        on_damage(name, segment, why);
      },
      Scrubber::Options{.every = chores_.scrub_every}));
  scrubbers_.back()->start();
}

// The replica stays online, because its other batches can still be read.
void Hosting::on_damage(const PartitionName& name, const SegmentFacts& segment,
                        const std::string& why) {
  if (MUTANT("hosting-believes-old-records")) return;
  probe(name, segment.base);
  node_.diag.error("log", "a closed segment has a damaged batch",
                   {{"partition", name.to_string()}, {"error", why}});
  if (suspected_) suspected_(name, segment.base, segment.end);
}

// Finds out whether a read fails because of a lost file or a damaged batch.
void Hosting::probe(const PartitionName& name, base::Offset offset) {
  auto partition = node_.partitions->find(name.topic, name.partition);
  if (stopping_ || partition == nullptr) return;
  struct Found {
    bool is_lost = false;
    bool is_damaged = false;
  };
  auto found = std::make_shared<Found>();
  home_.blocking(
      [partition, offset, found] {
        partition->with_open_log([&](Log& log) { found->is_lost = log.note_lost_files(); });
        found->is_damaged = is_damaged_at(offset, [&](auto use) { partition->with_open_log(use); });
      },
      [this, name, offset, found] {
        if (stopping_) return;
        if (found->is_damaged && suspected_) suspected_(name, offset, offset + 1);
        if (found->is_lost && gap_found_) gap_found_(name);
      });
}

void Hosting::check_for_damage(PartitionName name) {
  home_.post([this, name = std::move(name)] {
    const auto partition = node_.partitions->find(name.topic, name.partition);
    if (stopping_ || partition == nullptr || !suspected_) return;
    const auto bounds = partition->bounds();
    probe(name, bounds.end);
    suspected_(name, bounds.local_start, bounds.end);
  });
}

void Hosting::replace_replica(const ReplicaKey& key, std::size_t min_in_sync) {
  if (stopping_) return;
  pending_.add_partly_damaged(key, min_in_sync);
  unopened_.insert(key.first);
  reopen();
}

Scrubber::Stats Hosting::scrubber_stats() const {
  Scrubber::Stats sum;
  for (const auto& scrubber : scrubbers_) {
    const Scrubber::Stats one = scrubber->stats();
    sum.bytes_read += one.bytes_read;
    sum.damaged += one.damaged;
  }
  return sum;
}

}  // namespace broker
