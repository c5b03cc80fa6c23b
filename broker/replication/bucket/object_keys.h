// The keys of the objects that carry records from a leader to its followers. The ID of an object is
// a UUID of version 7, so no key is used twice, and the keys sort by the time of their upload.
//
//   PREFIX moldau/replication/ID-IN-HEX.ranges
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/uuid.h"

namespace broker::transport {

std::string objects_folder(std::string_view prefix);
std::string object_key(std::string_view prefix, const base::Uuid& id);
// Returns nothing unless `key` is exactly what object_key() makes.
std::optional<base::Uuid> parse_object_key(std::string_view prefix, std::string_view key);

}  // namespace broker::transport
