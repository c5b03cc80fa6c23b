// Protobuf schemas, from the text of a .proto file or from a FileDescriptorProto in base64. Pure.
#pragma once

#include <memory>

#include "gateway/schema/schema.h"

namespace schema::protobuf {

// Every dependency is a result of this function.
Try<std::shared_ptr<const Schema>> parse(const Source& source);

}  // namespace schema::protobuf
