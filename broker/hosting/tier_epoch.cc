#include "broker/hosting/tier_epoch.h"

#include <cerrno>
#include <charconv>
#include <cstdint>
#include <string>

#include "broker/log/directories/log_directory.h"

namespace broker {
namespace {

constexpr const char* kTierEpochFile = "/.moldau-tier-epoch";

std::string tier_epoch_path(const Partition& partition) {
  return partition.directory()->partition_path(partition.name()) + kTierEpochFile;
}

// A note that cannot be read keeps the records.
std::int32_t noted_tier_epoch(const Partition& partition, io::Disk& disk) {
  const auto text = disk.read_file(tier_epoch_path(partition));
  if (!text && text.error().code == ENOENT) return 0;
  std::int32_t epoch = INT32_MAX;
  if (text) std::from_chars(text->data(), text->data() + text->size(), epoch);
  return epoch;
}

}  // namespace

bool note_tier_epoch(Partition& partition, const meta::Image& image, io::Disk& disk) {
  const meta::Topic* topic = image.topic(partition.topic_id());
  if (topic == nullptr || !topic->is_tiered() || topic->tier.epoch == 0) return true;
  if (noted_tier_epoch(partition, disk) == topic->tier.epoch) return true;
  const auto write = [&] {
    return disk.replace_file(tier_epoch_path(partition), std::to_string(topic->tier.epoch) + "\n");
  };
  return partition.directory()->health().with_reserve(write).has_value();
}

io::IoResult<void> copy_tier_epoch(const Partition& partition, const std::string& folder,
                                   io::Disk& disk) {
  if (!disk.exists(tier_epoch_path(partition))) return {};
  return disk.replace_file(folder + kTierEpochFile,
                           std::to_string(noted_tier_epoch(partition, disk)) + "\n");
}

bool has_left_tiering(Partition& partition, const meta::Topic& topic, io::Disk& disk) {
  if (topic.tier.epoch == 0 || topic.is_tiered()) return false;
  // Until the replica has the new config, it may still free segments.
  const bool is_tiered_here = partition.config()->remote_storage_enable;
  const Partition::Bounds bounds = partition.bounds();
  if (!is_tiered_here && bounds.local_start == bounds.start) return true;
  return topic.tier.epoch > noted_tier_epoch(partition, disk);
}

}  // namespace broker
