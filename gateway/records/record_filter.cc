#include "gateway/records/record_filter.h"

#include <algorithm>
#include <charconv>
#include <compare>
#include <tuple>
#include <utility>

#include "common/base/text.h"
#include "common/text/json_slices.h"
#include "gateway/records/limits.h"

namespace gateway {
namespace {

// Only the form that JSON allows counts, so "007" and "nan" are text.
std::optional<double> number_in(std::string_view field) {
  double number = 0;
  const auto [end, error] = std::from_chars(field.begin(), field.end(), number);
  if (error != std::errc() || end != field.end() || !text::is_json(field)) return std::nullopt;
  return number;
}

// A number compares only with numbers, and text compares byte by byte.
std::partial_ordering compare_field(std::string_view field, std::string_view operand) {
  const auto right = number_in(operand);
  if (!right) return field <=> operand;
  const auto left = number_in(field);
  if (!left) return std::partial_ordering::unordered;
  // Different integers can round to the same double.
  if (*left == *right && field.find_first_of(".eE") == std::string_view::npos &&
      operand.find_first_of(".eE") == std::string_view::npos && *left != 0) {
    const auto magnitude = std::pair(field.size(), field) <=> std::pair(operand.size(), operand);
    return *left > 0 ? magnitude : 0 <=> magnitude;
  }
  return *left <=> *right;
}

}  // namespace

std::expected<void, std::string> RecordFilter::add_condition(std::string_view condition) {
  static constexpr std::tuple<std::string_view, Test, bool> kOperators[] = {
      {"!=", Test::kEquals, true},   {"!~", Test::kContains, true}, {"==", Test::kEquals, false},
      {"<=", Test::kAtMost, false},  {">=", Test::kAtLeast, false}, {"=", Test::kEquals, false},
      {"~", Test::kContains, false}, {"<", Test::kLess, false},     {">", Test::kGreater, false}};
  const auto malformed = std::unexpected(
      "A filter is a field, an operator and a value, as in value.user.id=7. The fields are key, "
      "value, key.PATH, value.PATH and header.NAME, and the operators are =, !=, ~, !~, <, <=, > "
      "and >=.");
  Condition parsed;
  std::string_view rest = base::trim(condition);
  parsed.is_negated = rest.starts_with('!');
  rest.remove_prefix(parsed.is_negated ? 1 : 0);
  const std::size_t field_size = std::min(rest.find_first_of("!=~<>"), rest.size());
  const std::string_view field = base::trim(rest.substr(0, field_size));
  rest.remove_prefix(field_size);
  if (!rest.empty()) {
    const auto* found = std::ranges::find_if(
        kOperators, [&](const auto& each) { return rest.starts_with(std::get<0>(each)); });
    if (found == std::end(kOperators)) return malformed;
    const auto& [symbol, test, negates] = *found;
    parsed.test = test;
    parsed.is_negated = parsed.is_negated != negates;
    rest = base::trim(rest.substr(symbol.size()));
    const bool is_quoted = rest.starts_with('"') && text::is_json(rest);
    parsed.operand = is_quoted ? text::json_content(rest).value_or("") : std::string(rest);
  }
  const std::string_view source = field.substr(0, field.find('.'));
  if (source.size() < field.size()) parsed.path = field.substr(source.size() + 1);
  if (source == "key" || source == "value") {
    parsed.source = source == "key" ? Source::kKey : Source::kValue;
  } else if ((source == "header" || source == "headers") && parsed.path) {
    parsed.source = Source::kHeader;
  } else {
    return malformed;
  }
  return add(std::move(parsed));
}

std::expected<void, std::string> RecordFilter::add_text(std::string_view text) {
  if (text.empty()) return {};
  return add({.test = Test::kContains, .operand = std::string(text)});
}

std::expected<void, std::string> RecordFilter::add(Condition condition) {
  const std::string path = condition.path.value_or("");
  if (conditions_.size() == kFiltersMax)
    return std::unexpected("A request can have " + std::to_string(kFiltersMax) + " filters.");
  if (path.size() + condition.operand.size() > kFilterSizeMax ||
      std::cmp_greater_equal(std::ranges::count(path, '.'), kFilterStepsMax)) {
    return std::unexpected("A filter can have " + std::to_string(kFilterSizeMax) +
                           " bytes, and its path " + std::to_string(kFilterStepsMax) + " steps.");
  }
  if (condition.test == Test::kContains) condition.operand = base::to_lower(condition.operand);
  conditions_.push_back(std::move(condition));
  return {};
}

bool RecordFilter::matches(const client::FetchedRecord& record) const {
  return std::ranges::all_of(conditions_, [&](const Condition& condition) {
    return holds(condition, record) != condition.is_negated;
  });
}

bool RecordFilter::holds(const Condition& condition, const client::FetchedRecord& record) {
  if (condition.source == Source::kAnywhere) {
    return passes(condition, record.key) || passes(condition, record.value) ||
           std::ranges::any_of(record.headers, [&](const auto& header) {
             return passes(condition, header.first) || passes(condition, header.second);
           });
  }
  if (condition.source == Source::kHeader) {
    return std::ranges::any_of(record.headers, [&](const auto& header) {
      return header.first == *condition.path && passes(condition, header.second.value_or(""));
    });
  }
  const auto& part = condition.source == Source::kKey ? record.key : record.value;
  if (!part || !condition.path) return passes(condition, part);
  const auto slice = text::json_slice_at(*part, *condition.path);
  return slice && passes(condition, text::json_content(*slice).value_or("null"));
}

bool RecordFilter::passes(const Condition& condition, std::optional<std::string_view> field) {
  if (!field) return false;
  switch (condition.test) {
    case Test::kExists:
      break;
    case Test::kContains:
      return base::to_lower(std::string(*field)).contains(condition.operand);
    case Test::kEquals:
      return compare_field(*field, condition.operand) == 0;
    case Test::kLess:
      return compare_field(*field, condition.operand) < 0;
    case Test::kAtMost:
      return compare_field(*field, condition.operand) <= 0;
    case Test::kGreater:
      return compare_field(*field, condition.operand) > 0;
    case Test::kAtLeast:
      return compare_field(*field, condition.operand) >= 0;
  }
  return true;
}

}  // namespace gateway
