#include "broker/node/zone_traffic.h"

#include <algorithm>
#include <span>

#include "broker/node/node.h"
#include "broker/node/stats.h"
#include "common/meta/reportable_text.h"

namespace broker {

Zone zone_of(std::string_view rack, std::string_view own_rack) {
  if (rack.empty() || own_rack.empty()) return Zone::kUnknown;
  return rack == own_rack ? Zone::kSame : Zone::kOther;
}

struct ZoneTraffic::Window {
  struct Consumer {
    std::string client_id;
    base::Counter bytes;
  };
  std::int64_t index = 0;
  Counters counters;
  // Readers see only the consumers that are counted here, whose IDs no longer change.
  std::atomic<std::size_t> consumer_count{0};
  std::array<Consumer, kWindowConsumersMax> consumers;
  std::map<std::string_view, base::Counter*> by_client_id;  // Only the reactor uses it.
};

ZoneTraffic::Window& ZoneTraffic::window_at(base::Instant now) {
  const std::int64_t index = now.time_since_epoch() / kWindow;
  if (!current_ || current_->index != index) [[unlikely]] {
    current_ = std::make_shared<Window>();
    current_->index = index;
    windows_[static_cast<std::size_t>(index) % windows_.size()].store(current_);
  }
  return *current_;
}

void ZoneTraffic::add(Cause cause, Zone zone, std::uint64_t bytes, base::Instant now) {
  totals_[index_of(cause, zone)].add(bytes);
  window_at(now).counters[index_of(cause, zone)].add(bytes);
}

void ZoneTraffic::add_consumer_without_rack(std::string_view client_id, std::uint64_t bytes,
                                            base::Instant now) {
  client_id = client_id.substr(0, kClientIdBytesMax);
  Window& window = window_at(now);
  if (const auto found = window.by_client_id.find(client_id); found != window.by_client_id.end())
    return found->second->add(bytes);
  if (window.by_client_id.size() >= kWindowConsumersMax) return;
  Window::Consumer& consumer = window.consumers[window.by_client_id.size()];
  consumer.client_id = client_id;
  consumer.bytes.add(bytes);
  window.by_client_id.emplace(consumer.client_id, &consumer.bytes);
  ++window.consumer_count;
}

void ZoneTraffic::add_rates_to(Rates& rates, base::Instant now) const {
  const std::int64_t first_index = now.time_since_epoch() / kWindow - 1;
  const std::chrono::duration<double> span = now.time_since_epoch() - first_index * kWindow;
  const auto rate_of = [&](const base::Counter& bytes) {
    return static_cast<double>(bytes.value()) / span.count();
  };
  for (const auto& each : windows_) {
    const std::shared_ptr<const Window> window = each.load();
    if (!window || window->index < first_index) continue;
    for (std::size_t i = 0; i < kFlows.size(); ++i)
      rates.flows[i] += rate_of(window->counters[index_of(kFlows[i].cause, kFlows[i].zone)]);
    for (const auto& [client_id, bytes] :
         std::span(window->consumers).first(window->consumer_count))
      rates.consumers[meta::reportable_text(client_id)] += rate_of(bytes);
  }
}

std::vector<std::pair<std::string, double>> ZoneTraffic::Rates::busiest_consumers() const {
  std::vector<std::pair<std::string, double>> busiest(
      std::min(consumers.size(), kReportedConsumersMax));
  std::partial_sort_copy(consumers.begin(), consumers.end(), busiest.begin(), busiest.end(),
                         [](const auto& a, const auto& b) { return a.second > b.second; });
  return busiest;
}

ZoneTraffic::Rates zone_rates(const Node& node) {
  ZoneTraffic::Rates rates;
  const base::Instant now = node.clock.now();
  for (const auto& reactor : node.reactors) reactor->stats->zones.add_rates_to(rates, now);
  return rates;
}

}  // namespace broker
