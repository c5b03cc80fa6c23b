// Restored controllers may say that a topic has left tiering, although it was tiered again later.
// So each replica of a topic that is tiered again notes meta::TopicTier::epoch in
// .moldau-tier-epoch, and gives up its remote records only for a later one.
#pragma once

#include <string>

#include "broker/partition/partition.h"
#include "common/io/disk.h"
#include "common/meta/image.h"

namespace broker {

// Returns false if a note is needed and is not durable. This blocks.
bool note_tier_epoch(Partition& partition, const meta::Image& image, io::Disk& disk);
// Copies the note, if there is one, into the folder of the partition's future replica. This blocks.
io::IoResult<void> copy_tier_epoch(const Partition& partition, const std::string& folder,
                                   io::Disk& disk);
// Returns whether the user has given up the replica's remote records. It reads the small note only
// while the replica of a topic that is not tiered may have some.
bool has_left_tiering(Partition& partition, const meta::Topic& topic, io::Disk& disk);

}  // namespace broker
