// Decides whether one Protobuf schema can read the records of another. Messages are matched by name
// and fields by number. docs/reference/schema-compatibility.md has the rules. Pure.
#pragma once

#include <vector>

#include "gateway/schema/protobuf/library.h"

namespace schema::protobuf {

Try<std::vector<Incompatibility>> compare(const pb::FileDescriptor& reader,
                                          const pb::FileDescriptor& writer, Comparison comparison);

}  // namespace schema::protobuf
