#include "gateway/schema/protobuf/well_known.h"

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include "gateway/schema/protobuf/builtins.h"

namespace schema::protobuf {
namespace {

constexpr std::int64_t kFirstSecond = -62'135'596'800;  // It begins the year 1.
constexpr std::int64_t kLastSecond = 253'402'300'799;   // It ends the year 9999.
constexpr std::int64_t kDurationSecondsMax = 315'576'000'000;
constexpr std::int32_t kNanosMax = 999'999'999;

// A fraction has 0, 3, 6 or 9 digits.
std::string fraction_text(std::int32_t nanos) {
  std::string digits = std::to_string(nanos + kNanosMax + 1).substr(1);
  while (digits.ends_with("000")) digits.resize(digits.size() - 3);
  return digits.empty() ? "" : "." + digits;
}

// Reads text from the front. After a mismatch, `is_valid` stays false.
struct TimeReader {
  bool skip(std::string_view any_of) {
    if (rest.empty() || !any_of.contains(rest.front())) return false;
    rest.remove_prefix(1);
    return true;
  }
  void expect(std::string_view any_of) { is_valid = skip(any_of) && is_valid; }
  std::int64_t digits(std::size_t count_min, std::size_t count_max, std::int64_t max) {
    std::int64_t value = 0;
    std::size_t count = 0;
    for (; count < count_max && count < rest.size() && rest[count] >= '0' && rest[count] <= '9';
         ++count)
      value = value * 10 + (rest[count] - '0');
    rest.remove_prefix(count);
    is_valid = is_valid && count >= count_min && value <= max;
    return value;
  }
  std::int64_t two_digits_after(std::string_view separator, std::int64_t max) {
    expect(separator);
    return digits(2, 2, max);
  }
  std::int32_t fraction() {
    if (!skip(".")) return 0;
    const std::size_t before = rest.size();
    std::int64_t nanos = digits(1, 9, kNanosMax);
    for (std::size_t count = before - rest.size(); count < 9; ++count) nanos *= 10;
    return static_cast<std::int32_t>(nanos);
  }
  bool is_finished() const { return is_valid && rest.empty(); }

  std::string_view rest;
  bool is_valid = true;
};

}  // namespace

WellKnown well_known(const pb::Descriptor& type) {
  if (type.file()->pool() != &builtin_pool() || type.file()->package() != "google.protobuf")
    return WellKnown::kNone;
  const std::string& name = type.name();
  if (name == "Timestamp") return WellKnown::kTimestamp;
  if (name == "Duration") return WellKnown::kDuration;
  if (name == "Any") return WellKnown::kAny;
  if (name == "FieldMask") return WellKnown::kFieldMask;
  if (name == "Value") return WellKnown::kValue;
  const bool is_wrapper = name == "Struct" || name == "ListValue" ||
                          type.file()->name() == "google/protobuf/wrappers.proto";
  return is_wrapper ? WellKnown::kWrapper : WellKnown::kNone;
}

bool is_null_value(const Field& field) {
  return field.enum_type() != nullptr &&
         field.enum_type()->full_name() == "google.protobuf.NullValue";
}

std::optional<std::string> timestamp_text(Time time) {
  if (time.seconds < kFirstSecond || time.seconds > kLastSecond || time.nanos < 0 ||
      time.nanos > kNanosMax)
    return std::nullopt;
  const std::chrono::sys_seconds instant{std::chrono::seconds(time.seconds)};
  const auto midnight = std::chrono::floor<std::chrono::days>(instant);
  const std::chrono::year_month_day date(midnight);
  const auto second = static_cast<int>((instant - midnight).count());
  std::array<char, 48> text;
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02d",
                static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), second / 3600, second / 60 % 60, second % 60);
  return text.data() + fraction_text(time.nanos) + "Z";
}

std::optional<std::string> duration_text(Time time) {
  if (time.seconds < -kDurationSecondsMax || time.seconds > kDurationSecondsMax ||
      time.nanos < -kNanosMax || time.nanos > kNanosMax || (time.seconds < 0 && time.nanos > 0) ||
      (time.seconds > 0 && time.nanos < 0))
    return std::nullopt;
  return (time.seconds < 0 || time.nanos < 0 ? "-" : "") + std::to_string(std::abs(time.seconds)) +
         fraction_text(std::abs(time.nanos)) + "s";
}

std::optional<Time> parse_timestamp(std::string_view text) {
  TimeReader reader{text};
  const std::chrono::year year(static_cast<int>(reader.digits(4, 4, 9999)));
  const std::chrono::month month(static_cast<unsigned>(reader.two_digits_after("-", 12)));
  const std::chrono::day day(static_cast<unsigned>(reader.two_digits_after("-", 31)));
  Time time{.seconds = reader.two_digits_after("Tt", 23) * 3600};
  time.seconds += reader.two_digits_after(":", 59) * 60;
  time.seconds += reader.two_digits_after(":", 59);
  time.nanos = reader.fraction();
  if (!reader.skip("Zz")) {
    const std::int64_t sign = reader.rest.starts_with('-') ? -1 : 1;
    time.seconds -= sign * reader.two_digits_after("+-", 23) * 3600;
    time.seconds -= sign * reader.two_digits_after(":", 59) * 60;
  }
  const std::chrono::year_month_day date(year, month, day);
  if (!reader.is_finished() || !date.ok()) return std::nullopt;
  time.seconds += std::int64_t{std::chrono::sys_days(date).time_since_epoch().count()} * 86'400;
  if (time.seconds < kFirstSecond || time.seconds > kLastSecond) return std::nullopt;
  return time;
}

std::optional<Time> parse_duration(std::string_view text) {
  TimeReader reader{text};
  const std::int32_t sign = reader.skip("-") ? -1 : 1;
  Time time{.seconds = sign * reader.digits(1, 12, kDurationSecondsMax)};
  time.nanos = sign * reader.fraction();
  reader.expect("s");
  return reader.is_finished() ? std::optional(time) : std::nullopt;
}

}  // namespace schema::protobuf
