// The input is a JSON schema, a second schema, and a value, separated by line feeds. Printing is
// stable, a schema reads itself, and encoding and decoding leave a value as it is.
#include <algorithm>
#include <string>
#include <string_view>

#include "common/base/check.h"
#include "gateway/json/json.h"
#include "gateway/schema/schema.h"

namespace fuzz {

void fuzz_json_schema(std::string_view input) {
  constexpr schema::Type kJson = schema::Type::kJson;
  const auto take_line = [&] {
    const std::string_view line = input.substr(0, input.find('\n'));
    input.remove_prefix(std::min(line.size() + 1, input.size()));
    return line;
  };
  const std::string_view text = take_line();
  const auto parsed = schema::parse({.type = kJson, .text = text, .is_new = false});
  const auto strict = schema::parse({.type = kJson, .text = text});
  CHECK(parsed || !strict);
  if (!parsed) return;
  const schema::Schema& first = **parsed;

  const auto again = schema::parse({.type = kJson, .text = first.canonical(), .is_new = false});
  CHECK(again && (*again)->canonical() == first.canonical());
  CHECK((*again)->normalized() == first.normalized());
  const auto reasons = first.check_reading(**again, {});
  CHECK(!reasons || reasons->empty());

  const auto other =
      schema::parse({.type = kJson, .text = take_line(), .dependencies = {{"a", *parsed}}});
  if (other) {
    for (const bool is_lenient : {false, true}) {
      const auto found = (*other)->check_reading(first, {.is_lenient = is_lenient});
      CHECK(found || !found.error().empty());
    }
  }

  const auto payload = (other ? **other : first).encode(input, {});
  const auto json = first.decode(input, {});
  CHECK(!payload || (input.ends_with(*payload) && json));
  CHECK(!json ||
        (!json->contains('\n') && gateway::parse_json(*json) == gateway::parse_json(input)));
}

}  // namespace fuzz
