// Parses the quotas that users type, such as producer_byte_rate=10MB. This code is pure. Its
// functions throw a usage Failure for invalid text.
#pragma once

#include <optional>
#include <string>

namespace cli {

struct QuotaSetting {
  std::string key;
  double limit = 0;
};

// Parses a number that may have a unit, as in 50, 10MB or 1.5GiB. This one does not throw.
std::optional<double> parse_amount(const std::string& text);

void check_quota_key(const std::string& key);
// A limit with a unit is rounded to a whole number.
QuotaSetting parse_quota_setting(const std::string& text);

}  // namespace cli
