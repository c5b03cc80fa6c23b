#include "cli/command/security/quota_setting.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <vector>

#include "common/auth/quota.h"
#include "common/base/suggest.h"
#include "common/base/text.h"
#include "common/cli/failure.h"

namespace cli {

void check_quota_key(const std::string& key) {
  const std::vector<std::string> keys(auth::kQuotaKeys.begin(), auth::kQuotaKeys.end());
  if (std::ranges::count(keys, key) > 0) return;
  const auto near = base::nearest(key, keys);
  throw usage_failure(key + " is not a quota", near ? "did you mean " + *near + "?"
                                                    : "the quotas are " + base::join(keys, ", "));
}

std::optional<double> parse_amount(const std::string& text) {
  const std::map<std::string, double> units{{"", 1},        {"KB", 1e3},     {"MB", 1e6},
                                            {"GB", 1e9},    {"KiB", 0x1p10}, {"MiB", 0x1p20},
                                            {"GiB", 0x1p30}};
  double number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string unit = read.ptr;
  if (read.ec != std::errc() || !units.contains(unit)) return std::nullopt;
  return unit.empty() ? number : std::round(number * units.at(unit));
}

QuotaSetting parse_quota_setting(const std::string& text) {
  const std::string key = text.substr(0, text.find('='));
  check_quota_key(key);
  const auto limit = parse_amount(text.substr(std::min(text.size(), key.size() + 1)));
  if (!limit)
    throw usage_failure(text + " has no valid limit",
                        "write it as producer_byte_rate=10MB, or request_percentage=50");
  return {key, *limit};
}

}  // namespace cli
