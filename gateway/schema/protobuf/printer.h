// Prints a Protobuf schema in the layout of Confluent's registry, without comments and with full
// type names. Pure.
#pragma once

#include <string>

#include "gateway/schema/protobuf/library.h"

namespace schema::protobuf {

// Normalizing sorts imports, options, fields, enum values and reserved ranges. It keeps the order
// of messages, because records name their message by its index. The text is incomplete if it is
// larger than `kPrintedSizeMax`.
std::string print(const pb::FileDescriptor& file, bool is_normalized);

}  // namespace schema::protobuf
