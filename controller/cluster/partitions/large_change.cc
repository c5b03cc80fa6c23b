#include "controller/cluster/partitions/large_change.h"

#include <algorithm>

#include "controller/cluster/partitions/partition_change.h"

namespace controller::cluster {
namespace {

std::size_t framed_size(const proto::Record& record) { return record.ByteSizeLong() + 8; }

bool is_cause(const proto::Record& record) {
  return record.has_broker() || record.has_broker_change() || record.has_replica_directories() ||
         record.has_config() || record.has_feature() || record.has_relocation();
}

bool allows_split(const proto::Record& record) {
  return record.has_partition_change() || record.has_producer_ids() || is_cause(record);
}

}  // namespace

std::size_t size_of(const EntryRecords& records) {
  std::size_t size = 0;
  for (const proto::Record* each : records) size += framed_size(*each);
  return size;
}

std::vector<EntryRecords> split_change(const std::vector<proto::Record>& records,
                                       std::size_t entry_bytes) {
  EntryRecords all;
  for (const proto::Record& each : records) all.push_back(&each);
  if (!std::ranges::all_of(records, allows_split) || size_of(all) <= entry_bytes) return {all};
  std::vector<EntryRecords> entries(1);
  EntryRecords causes;
  std::size_t size = 0;
  for (const proto::Record* each : all) {
    if (is_cause(*each)) {
      causes.push_back(each);
    } else if (each->has_producer_ids()) {
      // No log may get a leader before the producer IDs in it are reserved.
      entries.front().push_back(each);
    } else {
      if (size >= entry_bytes) {
        entries.emplace_back();
        size = 0;
      }
      size += framed_size(*each);
      entries.back().push_back(each);
    }
  }
  entries.back().insert(entries.back().end(), causes.begin(), causes.end());
  return entries;
}

std::vector<proto::Record> repair_leaders(const meta::Image& image, const Settings& settings) {
  std::vector<proto::Record> out;
  const Roster roster(image);
  const auto is_present = [&](base::BrokerId id) { return roster.present(id); };
  for (const auto& [name, topic] : image.topics()) {
    std::int32_t index = -1;
    for (const meta::Partition& partition : topic->partitions) {
      ++index;
      const bool is_settled = partition.leader != meta::kNoBroker
                                  ? is_present(partition.leader)
                                  : std::ranges::none_of(partition.isr, is_present) &&
                                        std::ranges::none_of(partition.elr, is_present);
      if (is_settled) continue;
      TopicRules rules = TopicRules::of(topic->configs, image, settings);
      rules.unclean = false;
      if (auto record = PartitionChange(*topic, index).decide(roster, rules))
        out.push_back(std::move(*record));
    }
  }
  return out;
}

}  // namespace controller::cluster
