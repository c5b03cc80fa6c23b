// The input is a Protobuf schema, as text or as a serialized descriptor. After a line "%%", it can
// have a value, which is tried both as a payload and as JSON.
#include <string>
#include <string_view>

#include "common/base/base64.h"
#include "common/base/check.h"
#include "gateway/json/json.h"
#include "gateway/schema/schema.h"

namespace fuzz {
namespace {

void check_protobuf(std::string_view text, std::string_view value, bool is_new) {
  const auto parsed =
      schema::parse({.type = schema::Type::kProtobuf, .text = text, .is_new = is_new});
  if (!parsed) return;
  const schema::Schema& original = **parsed;
  CHECK(original.check_reading(original, {}).value().empty());
  CHECK(!original.formatted("serialized").empty());
  if (is_new) {
    const std::string canonical = original.canonical();
    const auto again = schema::parse({.type = schema::Type::kProtobuf, .text = canonical});
    CHECK(again.has_value() && (*again)->canonical() == canonical);
    CHECK((*again)->normalized() == original.normalized());
    CHECK((*again)->check_reading(original, {}).value().empty());
  }
  if (const auto json = original.decode(value, {})) {
    const auto document = gateway::parse_json(*json);
    CHECK(document.has_value() || json->size() > gateway::kJsonValuesMax);
  }
  if (const auto payload = original.encode(value, {})) {
    // JSON may be nested deeper than the decoder allows.
    const auto json = original.decode(*payload, {});
    CHECK(json.has_value() || json.error().contains("deeper") ||
          json.error().contains("more than"));
  }
}

}  // namespace

void fuzz_protobuf(std::string_view input) {
  constexpr std::string_view kSeparator = "\n%%\n";
  const std::size_t end = input.find(kSeparator);
  const std::string_view text = input.substr(0, end);
  const std::string_view value =
      end == std::string_view::npos ? "" : input.substr(end + kSeparator.size());
  check_protobuf(text, value, true);
  check_protobuf(text, value, false);
  check_protobuf(base::to_base64(text), value, true);
}

}  // namespace fuzz
