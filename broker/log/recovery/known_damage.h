// A follower may store a committed batch that is damaged on every replica. An empty file beside the
// log, written before the batch, tells recovery that the wrong checksum is not a torn write and
// that the acknowledged records after it must stay. The leader of a tiered log writes the same file
// when its repair has given up, and then copies the batch to the bucket as it is.
#pragma once

#include <string>

#include "broker/log/segments/segment.h"
#include "common/record/batch_view.h"

namespace broker {

// The name has the batch's offset and stored checksum, so it never excuses another batch.
inline std::string known_damage_path(const std::string& directory, const record::BatchView& batch) {
  return segment_path(directory, batch.base_offset(),
                      "." + std::to_string(batch.crc()) + ".damaged");
}

}  // namespace broker
