#include "common/text/when.h"

#include <fmt/format.h>

#include <chrono>

#include "common/base/calendar.h"
#include "common/text/quantity.h"

namespace text {

using std::chrono::milliseconds;

std::optional<base::WallMs> parse_when(std::string_view text, base::WallMs now) {
  if (text == "now") return now;
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos) {
    return parse_integer(text).transform(epoch_number_as_ms);
  }
  std::string_view ago = text.starts_with('-') ? text.substr(1) : text;
  if (auto duration = parse_duration(ago);
      duration && ago.find_first_not_of("0123456789") != std::string_view::npos) {
    return now - duration->count();
  }
  return base::parse_calendar(text);
}

std::string format_when(base::WallMs at) {
  // The last millisecond of the year 9999: beyond it there is no calendar form to print.
  static constexpr base::WallMs kLast = 253'402'300'799'999;
  if (at < 0) return "-";
  if (at > kLast) return std::to_string(at);
  std::chrono::sys_time<milliseconds> time{milliseconds(at)};
  auto day = std::chrono::floor<std::chrono::days>(time);
  std::chrono::year_month_day date(day);
  std::chrono::hh_mm_ss clock(time - day);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

}  // namespace text
