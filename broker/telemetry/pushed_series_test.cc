#include "broker/telemetry/pushed_series.h"

#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <utility>

#include "broker/telemetry/limits.h"
#include "broker/telemetry/test_payload.h"

namespace broker::telemetry::test {
namespace {

std::string outline_of(const std::string& bytes) {
  const auto parsed = parse_pushed_series(base::as_bytes(bytes));
  if (!parsed) return parsed.error() == PayloadError::kTooLarge ? "too large" : "malformed";
  std::string out;
  for (const Series& each : parsed->series) {
    out += each.name + each.labels + (each.is_delta ? " +" : " ") +
           std::to_string(static_cast<int>(each.value)) + "; ";
  }
  return out + std::to_string(parsed->dropped_count) + " dropped";
}

std::string labelled(const std::string& key, const std::string& value) {
  return payload(gauge("g", point(1, field(7, attribute(key, value)))));
}

std::string repeated(const std::string& text, std::size_t count) {
  std::string out;
  for (std::size_t i = 0; i < count; ++i) out += text;
  return out;
}

// Goal: gauges and sums become series with valid names and labels, whatever texts they have.
// Method: a table of payloads.
TEST(PushedSeries, BecomeValidPrometheusSeries) {
  const std::string integer_point = field(1, std::string("\x31\x07\0\0\0\0\0\0\0", 9));
  const std::pair<std::string, std::string> cases[] = {
      {"", "0 dropped"},
      {payload(gauge("org.apache.kafka.producer.record-rate", point(3)) + counter("a", point(4))),
       "kafka_client_a_total 4; kafka_client_producer_record_rate 3; 0 dropped"},
      {payload(counter("a.total", integer_point, true)), "kafka_client_a_total +7; 0 dropped"},
      {payload(gauge("g", point(1, field(7, attribute("a", "point")))),
               field(1, attribute("a", "resource")) + field(1, attribute("group.id", "jobs"))),
       R"(kafka_client_g,a="point",group_id="jobs" 1; 0 dropped)"},
      {payload(gauge("x 1\nmoldau_up{", point(1))), "kafka_client_x_1_moldau_up_ 1; 0 dropped"},
      {labelled("a", "\"\\\n\xFF"), R"(kafka_client_g,a="\"\\??" 1; 0 dropped)"},
      {labelled("client.id", "x"), R"(kafka_client_g,exported_client_id="x" 1; 0 dropped)"},
      {labelled("__name__", "x"), R"(kafka_client_g,exported___name__="x" 1; 0 dropped)"},
      {labelled("", "x"), "kafka_client_g 1; 0 dropped"},
      {payload(gauge("a.b", point(1)) + gauge("a-b", point(2))), "kafka_client_a_b 1; 1 dropped"},
      {payload(gauge("g", point(std::numeric_limits<double>::quiet_NaN()))), "0 dropped"},
      {payload(field(2, field(1, "histogram") + field(9, ""))), "1 dropped"}};
  for (const auto& [bytes, expected] : cases) EXPECT_EQ(outline_of(bytes), expected);
}

// Goal: an oversized series is dropped alone, and a costly or damaged payload fails as a whole.
TEST(PushedSeries, StayWithinTheirBounds) {
  std::string many_labels;
  for (std::size_t i = 0; i <= kSeriesLabelsMax; ++i)
    many_labels += field(7, attribute("a" + std::to_string(i), "x"));
  const std::string good = gauge("g", point(1));
  const std::string one_dropped = "kafka_client_g 1; 1 dropped";
  const std::pair<std::string, std::string> cases[] = {
      {payload(good + gauge("h", point(1, many_labels))), one_dropped},
      {payload(good + gauge(std::string(kSeriesBytesMax, 'h'), point(1))), one_dropped},
      {payload(good + gauge(std::string(kMetricBytesMax, 'h'), point(1))), one_dropped},
      {payload(good) + labelled("a", std::string(kSeriesBytesMax + 1, 'x')), one_dropped},
      {repeated(field(1, ""), kPushEntriesMax + 1), "too large"},
      {payload(gauge(std::string(700, 'h'), repeated(point(1), 10'000))), "too large"},
      {payload(good).substr(0, payload(good).size() - 1), "malformed"},
      {payload(field(2, "\xFF")), "malformed"},
      {std::string(1, '\0'), "malformed"}};
  for (const auto& [bytes, expected] : cases) EXPECT_EQ(outline_of(bytes), expected);
}

}  // namespace
}  // namespace broker::telemetry::test
