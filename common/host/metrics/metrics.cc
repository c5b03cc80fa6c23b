#include "common/host/metrics/metrics.h"

#include <prometheus/check_names.h>
#include <prometheus/collectable.h>
#include <prometheus/text_serializer.h>

#include <cmath>
#include <limits>
#include <map>
#include <sstream>

#include "common/base/check.h"
#include "common/base/mutex.h"
#include "common/host/metrics/label_value.h"

namespace host {
namespace {

// Bounds that are shown: 2^14 ns (16 us) to 2^35 ns (34 s). Each is a bound of the histogram too.
constexpr unsigned kFirstShown = 14;
constexpr unsigned kLastShown = 35;

struct Source {
  Metrics::Labels labels;
  Metrics::Value value;  // counters, gauges
  const base::Histogram* histogram = nullptr;
};

struct Family {
  std::string help;
  prometheus::MetricType type = prometheus::MetricType::Untyped;
  std::vector<Source> sources;
  std::vector<std::function<void(const Metrics::Emit&)>> collectors;
  std::vector<std::string> aliases;
};

// Before values are added up: two texts may become the same, and a series must not be there twice.
class ValidLabels {
 public:
  Metrics::Labels of(Metrics::Labels labels) {
    for (auto& [name, value] : labels) {
      auto& [given, valid] = latest_[name];
      if (value != given) valid = label_value(value);
      given = std::exchange(value, std::string(valid));
    }
    return labels;
  }

 private:
  // Consecutive series repeat their values, and a long one is slow to hash. The key is the name.
  std::map<std::string, std::pair<std::string, std::string>> latest_;
};

prometheus::ClientMetric labelled(const Metrics::Labels& labels) {
  prometheus::ClientMetric metric;
  for (const auto& [name, value] : labels) metric.label.push_back({name, value});
  return metric;
}

prometheus::ClientMetric::Histogram shown(const base::HistogramSnapshot& snapshot) {
  prometheus::ClientMetric::Histogram out;
  out.sample_count = snapshot.count;
  out.sample_sum = static_cast<double>(snapshot.sum) * 1e-9;
  std::size_t index = 0;
  std::uint64_t below = 0;
  for (unsigned bit = kFirstShown; bit <= kLastShown; ++bit) {
    while (index < snapshot.buckets.size() && base::Histogram::last_of(index) < (1ULL << bit)) {
      below += snapshot.buckets[index++];
    }
    out.bucket.push_back({below, std::ldexp(1e-9, static_cast<int>(bit))});
  }
  out.bucket.push_back({snapshot.count, std::numeric_limits<double>::infinity()});
  return out;
}

prometheus::MetricFamily collect(const std::string& name, const Family& family) {
  std::map<Metrics::Labels, double> values;
  std::map<Metrics::Labels, base::HistogramSnapshot> histograms;
  for (const Source& source : family.sources) {
    if (source.histogram != nullptr) {
      histograms[source.labels] += source.histogram->snapshot();
    } else {
      values[source.labels] += source.value();
    }
  }
  ValidLabels valid;
  for (const auto& collector : family.collectors) {
    collector([&](Metrics::Labels labels, double value) {
      values[valid.of(std::move(labels))] += value;
    });
  }
  prometheus::MetricFamily out{name, family.help, family.type, {}};
  for (const auto& [labels, value] : values) {
    out.metric.push_back(labelled(labels));
    if (family.type == prometheus::MetricType::Counter) {
      out.metric.back().counter.value = value;
    } else {
      out.metric.back().gauge.value = value;
    }
  }
  for (const auto& [labels, snapshot] : histograms) {
    out.metric.push_back(labelled(labels));
    out.metric.back().histogram = shown(snapshot);
  }
  return out;
}

}  // namespace

class Metrics::Page final : public prometheus::Collectable {
 public:
  void add(const std::string& name, const std::string& help, prometheus::MetricType type,
           Source source) {
    source.labels = ValidLabels().of(std::move(source.labels));
    const base::Lock lock(mutex_);
    family(name, help, type).sources.push_back(std::move(source));
  }
  void add(const std::string& name, const std::string& help, prometheus::MetricType type,
           std::function<void(const Emit&)> collector) {
    const base::Lock lock(mutex_);
    family(name, help, type).collectors.push_back(std::move(collector));
  }
  void alias(const std::string& name, const std::string& original) {
    const base::Lock lock(mutex_);
    CHECK(prometheus::CheckMetricName(name) && !families_.contains(name));
    CHECK(families_.contains(original));
    families_[original].aliases.push_back(name);
  }
  void before_scrape(std::function<void()> prepare) {
    const base::Lock lock(mutex_);
    preparations_.push_back(std::move(prepare));
  }
  void append_text(std::function<std::string()> source) {
    const base::Lock lock(mutex_);
    texts_.push_back(std::move(source));
  }
  std::vector<std::function<std::string()>> texts() const {
    const base::Lock lock(mutex_);
    return texts_;
  }

  std::vector<prometheus::MetricFamily> Collect() const override {
    const base::Lock one_at_a_time(scraping_);
    // Copies, because a callback may wait for a reactor that is adding a family.
    std::map<std::string, Family> families;
    std::vector<std::function<void()>> preparations;
    {
      const base::Lock lock(mutex_);
      families = families_;
      preparations = preparations_;
    }
    for (const auto& prepare : preparations) prepare();
    std::vector<prometheus::MetricFamily> out;
    for (const auto& [name, family] : families) {
      prometheus::MetricFamily collected = collect(name, family);
      for (const std::string& other : family.aliases)
        out.push_back({other, "Another name for " + name + ".", family.type, collected.metric});
      out.push_back(std::move(collected));
    }
    return out;
  }

 private:
  Family& family(const std::string& name, const std::string& help, prometheus::MetricType type) {
    CHECK(prometheus::CheckMetricName(name));
    const auto [at, is_new] = families_.try_emplace(name, Family{help, type, {}, {}, {}});
    CHECK(at->second.help == help);
    CHECK(at->second.type == type);
    return at->second;
  }

  mutable base::Mutex scraping_;
  mutable base::Mutex mutex_;
  std::map<std::string, Family> families_;
  std::vector<std::function<void()>> preparations_;
  std::vector<std::function<std::string()>> texts_;
};

Metrics::Metrics() : page_(std::make_unique<Page>()) {}
Metrics::~Metrics() = default;

void Metrics::counter(const std::string& name, const std::string& help, Labels labels,
                      const base::Counter& source) {
  counter(name, help, std::move(labels), [&source] { return static_cast<double>(source.value()); });
}
void Metrics::counter(const std::string& name, const std::string& help, Labels labels,
                      Value source) {
  page_->add(name, help, prometheus::MetricType::Counter,
             Source{std::move(labels), std::move(source)});
}
void Metrics::gauge(const std::string& name, const std::string& help, Labels labels, Value source) {
  page_->add(name, help, prometheus::MetricType::Gauge,
             Source{std::move(labels), std::move(source)});
}
void Metrics::histogram(const std::string& name, const std::string& help, Labels labels,
                        const base::Histogram& source) {
  page_->add(name, help, prometheus::MetricType::Histogram,
             Source{std::move(labels), nullptr, &source});
}
void Metrics::gauges(const std::string& name, const std::string& help,
                     std::function<void(const Emit&)> collector) {
  page_->add(name, help, prometheus::MetricType::Gauge, std::move(collector));
}
void Metrics::counters(const std::string& name, const std::string& help,
                       std::function<void(const Emit&)> collector) {
  page_->add(name, help, prometheus::MetricType::Counter, std::move(collector));
}

void Metrics::alias(const std::string& name, const std::string& original) {
  page_->alias(name, original);
}
void Metrics::before_scrape(std::function<void()> prepare) {
  page_->before_scrape(std::move(prepare));
}
void Metrics::append_text(std::function<std::string()> source) {
  page_->append_text(std::move(source));
}

std::string Metrics::text() const {
  std::ostringstream out;
  prometheus::TextSerializer().Serialize(out, page_->Collect());
  for (const auto& source : page_->texts()) out << source();
  return std::move(out).str();
}

}  // namespace host
