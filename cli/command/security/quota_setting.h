// Parses the quotas that users type, such as producer_byte_rate=10MB. This code is pure. Its
// functions throw a usage Failure for invalid text.
#pragma once

#include <string>

namespace cli {

struct QuotaSetting {
  std::string key;
  double limit = 0;
};

void check_quota_key(const std::string& key);
// A limit with a unit is rounded to a whole number.
QuotaSetting parse_quota_setting(const std::string& text);

}  // namespace cli
