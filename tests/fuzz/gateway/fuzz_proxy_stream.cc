// A stream of JSON objects is cut the same whether it arrives whole or in pieces, and valid objects
// are cut where a full parser ends them.
#include <string>
#include <string_view>
#include <vector>

#include "common/base/check.h"
#include "common/text/json_slices.h"
#include "gateway/proxy/json_splitter.h"

namespace fuzz {
namespace {

constexpr std::size_t kSplitObjectBytesMax = 200;

struct SplitStream {
  std::vector<std::string> objects;
  int error_code = 0;
  bool is_in_object = false;

  friend bool operator==(const SplitStream&, const SplitStream&) = default;
};

SplitStream split_stream(std::string_view input, std::size_t piece) {
  gateway::proxy::JsonSplitter splitter(kSplitObjectBytesMax);
  SplitStream result;
  for (std::size_t at = 0; at < input.size() && result.error_code == 0; at += piece) {
    splitter.feed(input.substr(at, piece));
    auto object = splitter.next();
    for (; object && *object; object = splitter.next()) result.objects.emplace_back(**object);
    if (!object) result.error_code = object.error().code;
  }
  result.is_in_object = splitter.is_in_object();
  return result;
}

}  // namespace

void fuzz_proxy_stream(std::string_view input) {
  const SplitStream whole = split_stream(input, input.size());
  CHECK(split_stream(input, 1) == whole);
  CHECK(split_stream(input, 7) == whole);
  for (std::size_t index = 0;; ++index) {
    const auto value = text::take_json_value(input);
    if (!value || !value->starts_with('{') || value->size() > kSplitObjectBytesMax) break;
    CHECK(index < whole.objects.size() && whole.objects[index] == *value);
  }
}

}  // namespace fuzz
