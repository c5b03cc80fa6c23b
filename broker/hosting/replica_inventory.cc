#include "broker/hosting/replica_inventory.h"

namespace broker {
namespace {

// The file has the format of an offset checkpoint. Its topics are IDs, and its offsets are these.
constexpr base::Offset kHasGaps{0};
constexpr base::Offset kComplete{1};

PartitionName entry_of(const ReplicaKey& key) { return {key.first.to_string(), key.second}; }

}  // namespace

ReplicaInventory::ReplicaInventory(io::Disk& disk, const LogDirectories& directories)
    : directories_(directories) {
  for (const auto& directory : directories.all()) {
    files_.push_back(
        std::make_unique<OffsetCheckpoint>(disk, directory->path() + "/.moldau-replicas"));
  }
}

void ReplicaInventory::load() {
  for (const auto& file : files_) (void)file->load();
}

void ReplicaInventory::write() {
  for (std::size_t place = 0; place < files_.size(); ++place) {
    LogDirectory& directory = *directories_.all()[place];
    if (directory.failed()) continue;
    const auto wrote = files_[place]->write();
    if (!wrote && !is_full_disk(wrote.error())) directory.health().fail(wrote.error());
  }
}

void ReplicaInventory::add(const ReplicaKey& key, const LogDirectory& directory, bool complete) {
  for (std::size_t place = 0; place < files_.size(); ++place) {
    if (directories_.all()[place].get() == &directory) {
      files_[place]->set(entry_of(key), complete ? kComplete : kHasGaps);
    } else {
      files_[place]->erase(entry_of(key));
    }
  }
}

void ReplicaInventory::move(const ReplicaKey& key, const LogDirectory& directory) {
  add(key, directory, was_complete(key).value_or(false));
}

void ReplicaInventory::remove(const ReplicaKey& key) {
  for (const auto& file : files_) file->erase(entry_of(key));
}

void ReplicaInventory::retain(const std::function<bool(const ReplicaKey&)>& keeps) {
  for (const auto& file : files_) {
    for (const auto& [entry, state] : file->all()) {
      const auto id = base::Uuid::parse(entry.topic);
      if (!id || !keeps({*id, entry.partition})) file->erase(entry);
    }
  }
}

std::optional<bool> ReplicaInventory::was_complete(const ReplicaKey& key) const {
  for (const auto& file : files_) {
    if (const auto state = file->get(entry_of(key))) return *state == kComplete;
  }
  return std::nullopt;
}

}  // namespace broker
