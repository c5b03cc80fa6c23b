#include "gateway/schema/json_schema/model.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "common/base/text.h"

namespace schema::json_schema {
namespace {

constexpr std::pair<std::string_view, Types> kTypeNames[] = {
    {"object", kObject},   {"array", kArray},     {"string", kString}, {"number", kNumber},
    {"integer", kInteger}, {"boolean", kBoolean}, {"null", kNull}};

constexpr BoundKind kBoundKinds[] = {
    {"maximum", "MAXIMUM", Measure::kValue, kNumber, true},
    {"minimum", "MINIMUM", Measure::kValue, kNumber, false},
    {"exclusiveMaximum", "EXCLUSIVE_MAXIMUM", Measure::kValue, kNumber, true, true},
    {"exclusiveMinimum", "EXCLUSIVE_MINIMUM", Measure::kValue, kNumber, false, true},
    {"maxLength", "MAX_LENGTH", Measure::kLength, kString, true},
    {"minLength", "MIN_LENGTH", Measure::kLength, kString, false},
    {"maxItems", "MAX_ITEMS", Measure::kItems, kArray, true},
    {"minItems", "MIN_ITEMS", Measure::kItems, kArray, false},
    {"maxProperties", "MAX_PROPERTIES", Measure::kProperties, kObject, true},
    {"minProperties", "MIN_PROPERTIES", Measure::kProperties, kObject, false},
    {"maxContains", "MAX_CONTAINS", Measure::kMatches, kArray, true},
    {"minContains", "MIN_CONTAINS", Measure::kMatches, kArray, false}};

// The magnitude of a number is `digits` times ten to the `exponent`. The last digit is not zero.
struct Scaled {
  std::uint64_t digits = 0;
  int exponent = 0;
};

Scaled scaled_of(const Json& value) {
  Scaled scaled;
  if (value.is_number_float()) {
    char text[32];
    const char* end = std::to_chars(text, text + sizeof text, std::abs(value.get<double>()),
                                    std::chars_format::scientific)
                          .ptr;
    const char* at = text;
    int digit_count = 0;
    for (; *at != 'e'; ++at) {
      if (*at == '.') continue;
      scaled.digits = scaled.digits * 10 + static_cast<std::uint64_t>(*at - '0');
      ++digit_count;
    }
    std::from_chars(at + (at[1] == '+' ? 2 : 1), end, scaled.exponent);
    scaled.exponent -= digit_count - 1;
  } else {
    scaled.digits = static_cast<std::uint64_t>(std::abs(number_of(value)));
  }
  for (; scaled.digits != 0 && scaled.digits % 10 == 0; scaled.digits /= 10) ++scaled.exponent;
  return scaled;
}

void append_key(std::string& to, const Json& value) {
  if (value.is_object()) {
    std::map<std::string_view, const Json*> sorted;
    for (const auto& [name, member] : members_of(value)) sorted.emplace(name, &member);
    to += '{';
    for (const auto& [name, member] : sorted) {
      append_quoted(to, name);
      append_key(to, *member);
    }
    to += '}';
  } else if (value.is_array()) {
    to += '[';
    for (const Json& item : value) append_key(to, item);
    to += ']';
  } else if (value.is_number()) {
    const Scaled scaled = scaled_of(value);
    to.append(number_of(value) < 0 ? "-" : "+").append(std::to_string(scaled.digits));
    to.append("e").append(std::to_string(scaled.exponent));
  } else if (value.is_string()) {
    append_quoted(to, text_of(value));
  } else {
    to += value.is_null() ? 'n' : value.get<bool>() ? 't' : 'f';
  }
}

}  // namespace

std::optional<Types> types_named(std::string_view name) {
  for (const auto& [known, types] : kTypeNames) {
    if (known == name) return types;
  }
  return std::nullopt;
}

std::string names_of(Types types) {
  if (types == kAllTypes) return "any type";
  std::vector<std::string_view> names;
  for (const auto& [name, bits] : kTypeNames) {
    if ((types & (bits == kNumber ? kFraction : bits)) == 0) continue;
    names.push_back(name);
    types &= ~bits;
  }
  return names.empty() ? "no value" : base::join(names, " or ");
}

Types type_of(const Json& value) {
  if (value.is_number_float())
    return std::trunc(value.get<double>()) == value.get<double>() ? kInteger : kFraction;
  if (value.is_number()) return kInteger;
  if (value.is_string()) return kString;
  if (value.is_structured()) return value.is_array() ? kArray : kObject;
  return value.is_null() ? kNull : kBoolean;
}

Number number_of(const Json& value) {
  if (value.is_number_float()) return value.get<double>();
  if (value.is_number_unsigned()) return static_cast<Number>(value.get<std::uint64_t>());
  return static_cast<Number>(value.get<std::int64_t>());
}

bool is_multiple(const Json& value, const Json& divisor) {
  const Scaled dividend = scaled_of(value);
  Scaled rest = scaled_of(divisor);
  if (dividend.digits == 0) return true;
  if (rest.digits == 0 || dividend.exponent < rest.exponent) return false;
  // Each surplus power of ten in the dividend cancels one 2 and one 5 of the divisor.
  for (const std::uint64_t factor : {2U, 5U}) {
    for (int left = dividend.exponent - rest.exponent; left > 0 && rest.digits % factor == 0;
         --left)
      rest.digits /= factor;
  }
  return dividend.digits % rest.digits == 0;
}

std::string key_of(const Json& value) {
  std::string key;
  append_key(key, value);
  return key;
}

const BoundKind* find_bound_kind(std::string_view keyword) {
  const auto* found = std::ranges::find(kBoundKinds, keyword, &BoundKind::keyword);
  return found != std::end(kBoundKinds) ? found : nullptr;
}

bool Bound::admits(Number measured) const {
  const Number limit = number_of(*value);
  if (measured == limit) return !kind->is_exclusive;
  return kind->is_upper == (measured < limit);
}

}  // namespace schema::json_schema
