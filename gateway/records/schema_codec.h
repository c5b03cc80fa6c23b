// Converts keys and values between JSON and the form of Confluent's serializers. There, a zero byte
// and the schema's ID precede the payload, or a header of the record has the schema's GUID.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/client/record.h"
#include "gateway/api/schema_source.h"

namespace gateway {

enum class Part : std::uint8_t { kKey, kValue };

// Returns "key" or "value".
std::string_view name_of(Part part);
// Returns the subject that serializers use by default, such as orders-value.
std::string subject_of(std::string_view topic, Part part);

// Returns the ID's prefix and the payload. The failure is 422, and names the field.
Try<std::string> encode_by_schema(const RegisteredSchema& schema, std::string_view json,
                                  const schema::CodecOptions& options = {});

struct Decoded {
  RegisteredSchema schema;
  std::string json;
};

// It serves one request or stream of one caller, and remembers the schemas that it has looked up.
// One task uses it at a time.
class SchemaDecoder {
 public:
  SchemaDecoder(SchemaSource& source, Caller& caller, bool plain_unions = false)
      : source_(source), caller_(caller), plain_unions_(plain_unions) {}

  // Returns nothing if the part is null or names no schema. The failure is the registry's, or 422
  // if the payload does not fit its schema. The record must stay valid until the task ends.
  io::Task<Try<std::optional<Decoded>>> decode(const client::FetchedRecord& record, Part part);
  // Forgets failed lookups, because their schemas may have been registered since.
  void forget_failures();

 private:
  SchemaSource& source_;
  Caller& caller_;
  const bool plain_unions_;
  std::map<std::string, Try<RegisteredSchema>> found_;  // The key has the ID and the subject.
};

}  // namespace gateway
