// Fuzzes the metrics that clients push. Whatever is accepted must be valid in Prometheus' text
// format.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/telemetry/limits.h"
#include "broker/telemetry/pushed_series.h"
#include "common/base/check.h"
#include "common/config/load/text_file.h"

namespace {

bool is_plain_name(std::string_view name) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
  return !name.empty() && name.find_first_not_of(kAllowed) == std::string_view::npos &&
         name.front() > '9' && name.front() != '_';
}

// The labels must have the form ,name="value", with rising names and properly escaped values.
void check_labels(std::string_view text) {
  CHECK(config::is_utf8(text) && !text.contains('\n'));
  for (std::string_view previous; !text.empty(); text.remove_prefix(1)) {
    const std::size_t equals = text.find("=\"");
    CHECK(text.front() == ',' && equals != std::string_view::npos);
    const std::string_view name = text.substr(1, equals - 1);
    CHECK(is_plain_name(name) && previous < name);
    previous = name;
    text.remove_prefix(equals + 2);
    while (!text.starts_with('"')) {
      const bool is_escape = text.starts_with("\\\\") || text.starts_with("\\\"");
      CHECK(!text.empty() && (is_escape || text.front() != '\\'));
      text.remove_prefix(is_escape ? 2 : 1);
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace telemetry = broker::telemetry;
  const auto pushed =
      telemetry::parse_pushed_series({reinterpret_cast<const std::byte*>(data), size});
  if (!pushed) return 0;
  const telemetry::Series* previous = nullptr;
  for (const telemetry::Series& each : pushed->series) {
    CHECK(each.name.starts_with("kafka_client_") && is_plain_name(each.name));
    CHECK(each.name.size() + each.labels.size() <= telemetry::kSeriesBytesMax);
    CHECK(previous == nullptr || comes_before(*previous, each));
    check_labels(each.labels);
    previous = &each;
  }
  return 0;
}
