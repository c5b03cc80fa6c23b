// The files that every schema may import without a reference: google/protobuf/*, google/type/* and
// confluent/*. Serializers know them, and do not register them.
#pragma once

#include "gateway/schema/protobuf/library.h"

namespace schema::protobuf {

// The first call builds the pool and silences libprotobuf's log. The pool never changes afterwards.
const pb::DescriptorPool& builtin_pool();

}  // namespace schema::protobuf
