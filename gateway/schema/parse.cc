// Chooses the parser for a schema's type, after the checks that all types share.
#include <string>

#include "gateway/schema/avro/avro.h"
#include "gateway/schema/json_schema/json_schema.h"
#include "gateway/schema/limits.h"
#include "gateway/schema/protobuf/protobuf_schema.h"
#include "gateway/schema/schema.h"

namespace schema {

Try<std::shared_ptr<const Schema>> parse(const Source& source) {
  if (source.text.size() > kSchemaSizeMax) {
    return std::unexpected("The schema has " + std::to_string(source.text.size()) +
                           " bytes, and the limit is " + std::to_string(kSchemaSizeMax) + ".");
  }
  for (const Dependency& dependency : source.dependencies) {
    if (dependency.schema == nullptr || dependency.schema->type() != source.type) {
      return std::unexpected("The reference '" + dependency.name + "' is not a schema of type " +
                             std::string(name_of(source.type)) + ".");
    }
  }
  switch (source.type) {
    case Type::kAvro:
      return avro::parse(source);

    case Type::kProtobuf:
      return protobuf::parse(source);

    case Type::kJson:
      return json_schema::parse(source);
  }
  return std::unexpected("Schemas of type " + std::string(name_of(source.type)) +
                         " are not supported.");
}

}  // namespace schema
