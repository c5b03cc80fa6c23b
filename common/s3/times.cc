#include "common/s3/times.h"

#include <array>
#include <chrono>
#include <cstdio>

#include "common/base/calendar.h"

namespace s3 {
namespace {

constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
constexpr std::string_view kWeekdays = "SunMonTueWedThuFriSat";

}  // namespace

std::string format_signing_time(base::WallMs time) {
  const std::chrono::sys_time<std::chrono::milliseconds> point{std::chrono::milliseconds(time)};
  const auto midnight = std::chrono::floor<std::chrono::days>(point);
  const std::chrono::year_month_day date(midnight);
  const auto seconds = static_cast<int>((point - midnight).count() / 1000);
  std::array<char, 48> text{};
  std::snprintf(text.data(), text.size(), "%04d%02u%02uT%02d%02d%02dZ",
                static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), seconds / 3600, seconds / 60 % 60, seconds % 60);
  return text.data();
}

std::optional<base::WallMs> parse_header_time(std::string_view text) {
  if (text.size() != 29 || !text.ends_with(" GMT")) return std::nullopt;
  const std::size_t name = kMonths.find(text.substr(8, 3));
  if (name == std::string_view::npos || name % 3 != 0) return std::nullopt;
  const std::size_t month = name / 3 + 1;
  std::string calendar(text.substr(12, 4));
  calendar.append(month < 10 ? "-0" : "-").append(std::to_string(month));
  calendar.append("-").append(text.substr(5, 2)).append("T").append(text.substr(17, 8));
  return base::parse_calendar(calendar);
}

std::string format_header_time(base::WallMs time) {
  const std::chrono::sys_days day(
      std::chrono::floor<std::chrono::days>(std::chrono::milliseconds(time)));
  const std::size_t weekday = std::chrono::weekday(day).c_encoding();
  const std::size_t month = static_cast<unsigned>(std::chrono::year_month_day(day).month()) - 1;
  const std::string digits = format_signing_time(time);
  return std::string(kWeekdays.substr(3 * weekday, 3)) + ", " + digits.substr(6, 2) + " " +
         std::string(kMonths.substr(3 * month, 3)) + " " + digits.substr(0, 4) + " " +
         digits.substr(9, 2) + ":" + digits.substr(11, 2) + ":" + digits.substr(13, 2) + " GMT";
}

}  // namespace s3
