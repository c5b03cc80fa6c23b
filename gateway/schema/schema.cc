#include "gateway/schema/schema.h"

#include <utility>

#include "common/base/text.h"

namespace schema {

std::string_view name_of(Type type) {
  switch (type) {
    case Type::kAvro:
      return "AVRO";
    case Type::kProtobuf:
      return "PROTOBUF";
    case Type::kJson:
      return "JSON";
  }
  std::unreachable();
}

std::optional<Type> parse_type(std::string_view name) {
  for (const Type type : {Type::kAvro, Type::kProtobuf, Type::kJson}) {
    if (base::equals_ignoring_case(name, name_of(type))) return type;
  }
  return std::nullopt;
}

}  // namespace schema
