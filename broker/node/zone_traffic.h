// Counts the bytes of records that one reactor exchanges, by their cause and by the zone of the
// other end, and names the consumers that send no zone. Only the reactor's thread adds, and any
// thread may read. Adding takes no lock, and allocates only for the first bytes of a window, or of
// a consumer in it.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/histogram.h"
#include "common/base/time.h"

namespace broker {

// The zone of a client or a follower, as seen from this broker.
enum class Zone : std::uint8_t { kSame, kOther, kUnknown };

// An empty rack is not known.
Zone zone_of(std::string_view rack, std::string_view own_rack);

class ZoneTraffic {
 public:
  enum class Cause : std::uint8_t { kProduce, kConsume, kReplicate };
  struct Flow {
    Cause cause = Cause::kProduce;
    Zone zone = Zone::kUnknown;
    std::string_view cause_name;
    std::string_view zone_name;
  };
  // A Produce request has no rack, so the zone of a producer is never known.
  static constexpr auto kFlows = std::to_array<Flow>({
      {Cause::kProduce, Zone::kUnknown, "produce", "unknown"},
      {Cause::kConsume, Zone::kSame, "consume", "same"},
      {Cause::kConsume, Zone::kOther, "consume", "other"},
      {Cause::kConsume, Zone::kUnknown, "consume", "unknown"},
      {Cause::kReplicate, Zone::kSame, "replicate", "same"},
      {Cause::kReplicate, Zone::kOther, "replicate", "other"},
      {Cause::kReplicate, Zone::kUnknown, "replicate", "unknown"},
  });

  // A rate covers the current window and the one before it.
  static constexpr base::Duration kWindow = std::chrono::seconds(30);
  // A window names the first consumers that get records in it, which the busy ones are among. The
  // bytes of further ones count only for their cause.
  static constexpr std::size_t kWindowConsumersMax = 256;
  // A broker reports this many, because each is a series in Prometheus.
  static constexpr std::size_t kReportedConsumersMax = 20;
  // Longer client IDs are cut.
  static constexpr std::size_t kClientIdBytesMax = 128;

  void add(Cause cause, Zone zone, std::uint64_t bytes, base::Instant now);
  // The caller also adds these bytes to their cause.
  void add_consumer_without_rack(std::string_view client_id, std::uint64_t bytes,
                                 base::Instant now);

  const base::Counter& total(const Flow& flow) const {
    return totals_[index_of(flow.cause, flow.zone)];
  }

  // The values are bytes per second.
  struct Rates {
    std::array<double, kFlows.size()> flows{};
    std::map<std::string, double> consumers;  // The keys are printable UTF-8.

    std::vector<std::pair<std::string, double>> busiest_consumers() const;
  };
  void add_rates_to(Rates& rates, base::Instant now) const;

 private:
  using Counters = std::array<base::Counter, 9>;
  static std::size_t index_of(Cause cause, Zone zone) {
    return 3 * static_cast<std::size_t>(cause) + static_cast<std::size_t>(zone);
  }
  struct Window;
  Window& window_at(base::Instant now);

  Counters totals_;
  std::array<std::atomic<std::shared_ptr<const Window>>, 2> windows_;
  std::shared_ptr<Window> current_;  // Only the reactor uses this pointer.
};

struct Node;
// Returns the current rates of all reactors together. Any thread may call it.
ZoneTraffic::Rates zone_rates(const Node& node);

}  // namespace broker
