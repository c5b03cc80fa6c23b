#include "common/config/load/units.h"

#include <charconv>
#include <cmath>
#include <map>

#include "common/base/text.h"

namespace config {

std::string without_unit(std::string_view key, std::string_view value) {
  using Units = std::map<std::string_view, double>;
  static const Units kTimes{{"ms", 1},    {"s", 1e3},       {"seconds", 1e3}, {"m", 6e4},
                            {"min", 6e4}, {"minutes", 6e4}, {"h", 36e5},      {"hours", 36e5},
                            {"d", 864e5}, {"days", 864e5},  {"w", 6048e5}};
  static const Units kSizes{{"B", 1},        {"kB", 1e3},     {"KB", 1e3},     {"MB", 1e6},
                            {"GB", 1e9},     {"TB", 1e12},    {"KiB", 0x1p10}, {"MiB", 0x1p20},
                            {"GiB", 0x1p30}, {"TiB", 0x1p40}, {"Ki", 0x1p10},  {"Mi", 0x1p20},
                            {"Gi", 0x1p30},  {"Ti", 0x1p40}};
  const auto own = kTimes.find(key.substr(key.rfind('.') + 1));
  const bool is_size = key.contains("bytes") || key.ends_with("buffer.size") ||
                       key.ends_with("receive.size") || key.ends_with("throttled.rate");
  if (own == kTimes.end() && !is_size) return std::string(value);
  const Units& units = is_size ? kSizes : kTimes;
  double amount = 0;
  const auto [rest, error] =
      std::from_chars(value.begin(), value.end(), amount, std::chars_format::fixed);
  const auto unit = units.find(base::trim({rest, value.end()}));
  if (error != std::errc() || unit == units.end()) return std::string(value);
  amount = amount * unit->second / (is_size ? 1 : own->second);
  // A value such as 30m is not a whole number of hours, and must not become 0.
  const bool is_whole =
      amount >= 0 && amount < 0x1p62 && std::abs(amount - std::round(amount)) <= amount * 1e-12;
  return is_whole ? std::to_string(std::llround(amount)) : std::string(value);
}

}  // namespace config
