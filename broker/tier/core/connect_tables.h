// Recognizes the topics of Kafka Connect by their records, because their names are the user's
// choice. Connect always writes them as JSON. It is pure.
#pragma once

#include "proto/tier.pb.h"

namespace broker::tier {

// Returns whether the rows are the positions of source connectors.
bool has_source_offsets(const proto::BackupTable& table);
// Returns whether they are those, or the configs of connectors. Workers write their status again.
bool is_of_connect(const proto::BackupTable& table);

}  // namespace broker::tier
