#include "cli/command/cluster/top_rates.h"

#include <algorithm>
#include <limits>

namespace cli {

Traffic add_rates(const TrafficByRow& now, const TrafficByRow& before, double seconds,
                  TrafficByRow& rates) {
  const auto rate = [seconds](double to, double from) {
    return std::max(0.0, to - from) / seconds;
  };
  Traffic sum;
  for (const auto& [row, counts] : now) {
    const auto found = before.find(row);
    const Traffic earlier = found == before.end() ? Traffic() : found->second;
    for (Traffic* total : {&rates[row], &sum}) {
      total->bytes_in += rate(counts.bytes_in, earlier.bytes_in);
      total->bytes_out += rate(counts.bytes_out, earlier.bytes_out);
      total->operations += rate(counts.operations, earlier.operations);
    }
  }
  return sum;
}

double days_until_full(const DiskUsage& now, const DiskUsage& before, double seconds) {
  const auto growth = static_cast<double>(now.log_bytes - before.log_bytes);
  if (growth <= 0) return std::numeric_limits<double>::infinity();
  return static_cast<double>(now.free_bytes) / growth * seconds / 86'400;
}

bool is_internal_client(const std::string& id) {
  return id == kTopClientId ||
         (id.starts_with("broker-") &&
          (id.ends_with("-fetcher") || id.ends_with("-txn") || id.ends_with("-lag")));
}

}  // namespace cli
