#include "broker/telemetry/pushed_series.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "broker/telemetry/limits.h"
#include "common/meta/reportable_text.h"
#include "proto/otlp.pb.h"

namespace broker::telemetry {
namespace {

namespace otlp = proto::otlp;
using Attributes = google::protobuf::RepeatedPtrField<otlp::Attribute>;
using LabelTexts = std::map<std::string, std::string>;  // The key is the label's name.

// These are the numbers of the fields that lead from MetricsData to a Resource and a Metric.
constexpr int kResourceMetricsField = 1;
constexpr int kResourceField = 1;
constexpr int kScopeMetricsField = 2;
constexpr int kMetricField = 2;
constexpr int kDeltaTemporality = 1;

// The broker sets the first two labels, and the others have a meaning for Prometheus.
constexpr std::string_view kReservedLabels[] = {
    "client_id", "client_instance_id", "instance", "job", "le", "quantile"};

bool is_ascii_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

std::string with_underscores(std::string_view text) {
  std::string out(text.substr(0, kSeriesBytesMax));
  std::ranges::replace_if(
      out, [](char c) { return !is_ascii_letter(c) && (c < '0' || c > '9'); }, '_');
  return out;
}

std::string series_name(std::string_view metric, bool is_counter) {
  constexpr std::string_view kStandardPrefix = "org.apache.kafka.";
  if (metric.starts_with(kStandardPrefix)) metric.remove_prefix(kStandardPrefix.size());
  const std::string name = "kafka_client_" + with_underscores(metric);
  return is_counter && !name.ends_with("_total") ? name + "_total" : name;
}

// Returns false if the labels are too many or too long for any series.
bool add_labels(const Attributes& attributes, LabelTexts& labels) {
  for (const otlp::Attribute& each : attributes) {
    const otlp::Attribute::Value& given = each.value();
    const std::string value = given.has_integer() ? std::to_string(given.integer())
                              : given.has_flag()  ? (given.flag() ? "true" : "false")
                                                  : given.text();
    // For Prometheus, an empty label is the same as none.
    if (each.key().empty() || value.empty()) continue;
    if (value.size() > kSeriesBytesMax) return false;
    std::string name = with_underscores(each.key());
    if (!is_ascii_letter(name.front()) || std::ranges::count(kReservedLabels, name) > 0)
      name.insert(0, "exported_");
    labels[name] = label_text(name, value, kSeriesBytesMax);
    if (labels.size() > kSeriesLabelsMax) return false;
  }
  return true;
}

// Parsing the whole payload at once would let a megabyte of empty messages take fifty. So this
// class walks the outer messages, and has only one resource and one metric in memory.
class PayloadReader {
 public:
  std::expected<PushedSeries, PayloadError> read(std::string_view payload) && {
    for_each_field(payload, kResourceMetricsField,
                   [&](std::string_view each) { read_resource(each); });
    if (error_) return std::unexpected(*error_);
    // Different names can become the same. A series must appear once, so the lowest value is kept.
    std::ranges::sort(out_.series, [](const Series& a, const Series& b) {
      return std::tie(a.name, a.labels, a.value) < std::tie(b.name, b.labels, b.value);
    });
    const auto repeated = std::ranges::unique(
        out_.series, [](const Series& a, const Series& b) { return !comes_before(a, b); });
    out_.dropped_count += repeated.size();
    out_.series.erase(repeated.begin(), repeated.end());
    return std::move(out_);
  }

 private:
  void for_each_field(std::string_view message, int number,
                      const std::function<void(std::string_view)>& visit) {
    using Format = google::protobuf::internal::WireFormatLite;
    const int size = static_cast<int>(message.size());
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                              size);
    while (in.CurrentPosition() < size && charge(1)) {
      const std::uint32_t tag = in.ReadTag();
      if (tag != Format::MakeTag(number, Format::WIRETYPE_LENGTH_DELIMITED)) {
        if (!Format::SkipField(&in, tag)) error_ = PayloadError::kMalformed;
        continue;
      }
      int length = 0;
      if (!in.ReadVarintSizeAsInt(&length) || !in.Skip(length)) {
        error_ = PayloadError::kMalformed;
        return;
      }
      visit(message.substr(static_cast<std::size_t>(in.CurrentPosition() - length),
                           static_cast<std::size_t>(length)));
    }
  }

  void read_resource(std::string_view resource_metrics) {
    LabelTexts labels;
    bool labels_fit = true;
    for_each_field(resource_metrics, kResourceField, [&](std::string_view bytes) {
      otlp::Resource resource;
      labels_fit = labels_fit && parse(bytes, resource) && charge(resource.attributes_size()) &&
                   add_labels(resource.attributes(), labels);
    });
    for_each_field(resource_metrics, kScopeMetricsField, [&](std::string_view scope) {
      for_each_field(scope, kMetricField, [&](std::string_view bytes) {
        otlp::Metric metric;
        if (labels_fit && parse(bytes, metric) && (metric.has_gauge() || metric.has_sum())) {
          add_metric(metric, labels);
        } else {
          ++out_.dropped_count;
        }
      });
    });
  }

  void add_metric(const otlp::Metric& metric, const LabelTexts& resource_labels) {
    const bool is_sum = metric.has_sum();
    const otlp::Points& data = is_sum ? metric.sum() : metric.gauge();
    const std::string name = series_name(metric.name(), is_sum && data.is_monotonic());
    for (const otlp::Point& point : data.points()) {
      if (!charge(1 + point.attributes_size() + static_cast<int>(resource_labels.size()))) return;
      const double value =
          point.has_integer() ? static_cast<double>(point.integer()) : point.real();
      // Java clients send NaN for an average or a maximum without samples.
      if (point.value_case() == otlp::Point::VALUE_NOT_SET || !std::isfinite(value)) continue;
      Series series{.name = name,
                    .value = value,
                    .is_delta = is_sum && data.temporality() == kDeltaTemporality};
      LabelTexts labels = resource_labels;
      const bool labels_fit = add_labels(point.attributes(), labels);
      for (const auto& [label, text] : labels) series.labels += text;
      if (!labels_fit || name.size() + series.labels.size() > kSeriesBytesMax) {
        ++out_.dropped_count;
        continue;
      }
      // A short push could otherwise repeat one long name in very many series.
      if (!charge(static_cast<int>((name.size() + series.labels.size()) / kBytesPerEntry))) return;
      out_.series.push_back(std::move(series));
    }
  }

  // Returns false if the message is too large or malformed. Only the latter fails the push.
  bool parse(std::string_view bytes, google::protobuf::MessageLite& into) {
    if (bytes.size() > kMetricBytesMax) return false;
    if (into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return true;
    error_ = PayloadError::kMalformed;
    return false;
  }

  // Returns whether reading goes on.
  bool charge(int entries) {
    entry_count_ += static_cast<std::size_t>(entries);
    if (!error_ && entry_count_ > kPushEntriesMax) error_ = PayloadError::kTooLarge;
    return !error_;
  }

  PushedSeries out_;
  std::size_t entry_count_ = 0;
  std::optional<PayloadError> error_;
};

}  // namespace

bool comes_before(const Series& a, const Series& b) {
  return std::tie(a.name, a.labels) < std::tie(b.name, b.labels);
}

std::expected<PushedSeries, PayloadError> parse_pushed_series(base::BytesView payload) {
  return PayloadReader().read(base::as_text(payload));
}

std::string label_text(std::string_view name, std::string_view value, std::size_t size_max) {
  std::string out = "," + std::string(name) + "=\"";
  for (const char c : meta::reportable_text(value, size_max)) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

}  // namespace broker::telemetry
