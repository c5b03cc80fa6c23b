#include "cli/command/security/quota_setting.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <vector>

#include "cli/failure.h"
#include "common/auth/quota.h"
#include "common/base/suggest.h"
#include "common/base/text.h"

namespace cli {

void check_quota_key(const std::string& key) {
  const std::vector<std::string> keys(auth::kQuotaKeys.begin(), auth::kQuotaKeys.end());
  if (std::ranges::count(keys, key) > 0) return;
  const auto near = base::nearest(key, keys);
  throw usage_failure(key + " is not a quota", near ? "did you mean " + *near + "?"
                                                    : "the quotas are " + base::join(keys, ", "));
}

QuotaSetting parse_quota_setting(const std::string& text) {
  QuotaSetting setting{.key = text.substr(0, text.find('='))};
  check_quota_key(setting.key);
  const std::map<std::string, double> units{{"", 1},        {"KB", 1e3},     {"MB", 1e6},
                                            {"GB", 1e9},    {"KiB", 0x1p10}, {"MiB", 0x1p20},
                                            {"GiB", 0x1p30}};
  const std::string limit = text.substr(std::min(text.size(), setting.key.size() + 1));
  const auto read = std::from_chars(limit.data(), limit.data() + limit.size(), setting.limit);
  const std::string unit = read.ptr;
  if (read.ec != std::errc() || !units.contains(unit))
    throw usage_failure(text + " has no valid limit",
                        "write it as producer_byte_rate=10MB, or request_percentage=50");
  if (!unit.empty()) setting.limit = std::round(setting.limit * units.at(unit));
  return setting;
}

}  // namespace cli
