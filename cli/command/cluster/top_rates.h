// Computes what `moldau top` shows from two samples of a broker's counters. This code is pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace cli {

inline constexpr const char* kTopClientId = "moldau-top";

// These are counters in a sample, and amounts per second in a rate.
struct Traffic {
  double bytes_in = 0;
  double bytes_out = 0;
  double operations = 0;  // These are a topic's records or a client's requests.
};
// The key has the cells that identify a row: a topic, or a client ID, a user and a host.
using TrafficByRow = std::map<std::vector<std::string>, Traffic>;

// Adds one broker's rates to `rates`, and returns their sum. A counter that was reset adds nothing.
Traffic add_rates(const TrafficByRow& now, const TrafficByRow& before, double seconds,
                  TrafficByRow& rates);

struct DiskUsage {
  std::int64_t log_bytes = 0;
  std::int64_t free_bytes = 0;
};
// Extrapolates the growth between two samples. The result is infinite if the logs did not grow.
double days_until_full(const DiskUsage& now, const DiskUsage& before, double seconds);

// Whether the client is this command, or a broker with an ID such as broker-1-fetcher.
bool is_internal_client(const std::string& id);

}  // namespace cli
