// Turns the OTLP payload of a PushTelemetry request into Prometheus series. Whatever a client
// sends, the names and labels are valid in the text format, and the names begin with kafka_client_.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"

namespace broker::telemetry {

struct Series {
  std::string name;    // The series is a counter if this ends in _total, and otherwise a gauge.
  std::string labels;  // Each label has the form ,name="value".
  double value = 0;
  bool is_delta = false;  // The value is the change since the previous push.
};

// Orders by name and labels.
bool comes_before(const Series& a, const Series& b);

struct PushedSeries {
  std::vector<Series> series;     // These are sorted and distinct.
  std::size_t dropped_count = 0;  // These exceeded a bound of limits.h, or are of another type.
};

enum class PayloadError : std::uint8_t { kMalformed, kTooLarge };

// `payload` is an uncompressed MetricsData message. Its gauges and sums become series.
std::expected<PushedSeries, PayloadError> parse_pushed_series(base::BytesView payload);

// Returns ,name="value" with the value escaped, and cut to `size_max` bytes before that.
std::string label_text(std::string_view name, std::string_view value, std::size_t size_max);

}  // namespace broker::telemetry
