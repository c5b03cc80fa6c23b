#include "common/config/def.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/config/defs/tables.h"
#include "common/config/load/from_kafka.h"

namespace config {
namespace {

// The tables of brokers in one, sorted.
const std::vector<Def>& all_broker_defs() {
  static const std::vector<Def> all = [] {
    std::vector<Def> defs;
    for (const auto& table :
         {effective_broker_defs(), effective_broker_log_defs(), effective_broker_cluster_defs(),
          effective_broker_group_defs(), broker_share_defs(), broker_streams_defs(),
          broker_telemetry_defs(), broker_schema_defs(), broker_tier_defs(), broker_bucket_defs(),
          broker_transport_defs(), effective_broker_txn_defs(), security_defs(), listener_defs(),
          inert_broker_defs(), inert_broker_group_defs(), harmless_broker_defs()})
      defs.insert(defs.end(), table.begin(), table.end());
    std::ranges::sort(defs, {}, &Def::name);
    return defs;
  }();
  return all;
}

const std::vector<Def>& all_topic_defs() {
  static const std::vector<Def> kAll = [] {
    std::vector<Def> defs;
    for (const auto& table : {topic_defs(), topic_schema_defs(), topic_transport_defs()})
      defs.insert(defs.end(), table.begin(), table.end());
    std::ranges::sort(defs, {}, &Def::name);
    return defs;
  }();
  return kAll;
}

Error bad_value(const Def& def, std::string_view text, std::string_view why) {
  return {ErrorKind::kInvalidValue, std::string(def.name),
          "Invalid value " + std::string(def.is_sensitive() ? "[hidden]" : text) +
              " for configuration " + std::string(def.name) + ": " + std::string(why)};
}

std::string number_text(double number) {
  std::array<char, 32> buffer{};
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, std::chars_format::fixed)
          .ptr;
  return {buffer.data(), end};
}

std::string range_text(const Allowed& allowed) {
  return "[" + (allowed.min ? number_text(*allowed.min) : "") + ",..." +
         (allowed.max ? "," + number_text(*allowed.max) : "") + "]";
}

bool is_number(Type type) {
  return type == Type::kInt || type == Type::kShort || type == Type::kLong || type == Type::kDouble;
}

template <class Number>
std::optional<double> parse_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.starts_with('+')) return std::nullopt;
  Number number{};
  const char* end = text.data() + text.size();
  const auto result = std::from_chars(text.data(), end, number);
  if (result.ec != std::errc() || result.ptr != end) return std::nullopt;
  return static_cast<double>(number);
}

// For comparing with bounds only: a long loses digits that no bound has.
std::optional<double> parse_number(Type type, std::string_view text) {
  switch (type) {
    case Type::kShort:
      return parse_number<std::int16_t>(text);
    case Type::kInt:
      return parse_number<std::int32_t>(text);
    case Type::kLong:
      return parse_number<std::int64_t>(text);
    case Type::kDouble: {
      const auto number = parse_number<double>(text);
      return number && std::isfinite(*number) ? number : std::nullopt;
    }
    case Type::kBoolean:
    case Type::kString:
    case Type::kList:
    case Type::kClass:
    case Type::kPassword:
      break;
  }
  return std::nullopt;
}

std::optional<std::string> number_error(const Def& def, std::string_view text) {
  const auto number = parse_number(def.type, text);
  if (!number) return "Not a number of type " + std::string(name(def.type));
  if (def.allowed.min && *number < *def.allowed.min)
    return "Value must be at least " + number_text(*def.allowed.min) +
           " (allowed: " + range_text(def.allowed) + ")";
  if (def.allowed.max && *number > *def.allowed.max)
    return "Value must be no more than " + number_text(*def.allowed.max) +
           " (allowed: " + range_text(def.allowed) + ")";
  return std::nullopt;
}

bool is_one_of(const Allowed& allowed, std::string_view word) {
  return std::ranges::any_of(allowed.one_of, [&](std::string_view each) {
    return allowed.ignore_case ? base::equals_ignoring_case(each, word) : each == word;
  });
}

std::optional<std::string> list_error(const Def& def, std::string_view text) {
  std::vector<std::string> words = split_list(text);
  for (const std::string& word : words) {
    if (word.empty()) return "A list may not have empty elements";
    if (!def.allowed.one_of.empty() && !is_one_of(def.allowed, word))
      return "String must be one of: " + base::join(def.allowed.one_of, ", ");
  }
  return std::nullopt;
}

// Type and range, not effect: what is wrong, or nothing.
std::optional<std::string> value_error(const Def& def, std::string_view text) {
  if (def.allowed.non_empty && text.empty()) return "The value may not be empty";
  switch (def.type) {
    case Type::kBoolean:
      if (!base::equals_ignoring_case(text, "true") && !base::equals_ignoring_case(text, "false"))
        return "Expected value to be either true or false";
      break;
    case Type::kShort:
    case Type::kInt:
    case Type::kLong:
    case Type::kDouble:
      if (auto error = number_error(def, text)) return error;
      break;
    case Type::kList:
      if (auto error = list_error(def, text)) return error;
      break;
    case Type::kString:
      if (!def.allowed.one_of.empty() && !is_one_of(def.allowed, text))
        return "String must be one of: " + base::join(def.allowed.one_of, ", ");
      break;
    case Type::kClass:
    case Type::kPassword:
      break;
  }
  return def.allowed.check != nullptr ? def.allowed.check(text) : std::nullopt;
}

bool is_default(const Def& def, std::string_view text) {
  if (!def.default_value) return false;
  if (def.type == Type::kBoolean) return base::equals_ignoring_case(text, *def.default_value);
  if (is_number(def.type))
    return parse_number(def.type, text) == parse_number(def.type, *def.default_value);
  if (def.type == Type::kList) return split_list(text) == split_list(*def.default_value);
  return text == *def.default_value;
}

std::string inert_text(const Def& def, std::string_view text) {
  return "Invalid value " + std::string(def.is_sensitive() ? "[hidden]" : text) +
         " for configuration " + std::string(def.name) + ": " + std::string(def.name) +
         " has no effect in Moldau and can only have its default" +
         (def.default_value ? " " + (def.default_value->empty() ? std::string("(empty)")
                                                                : std::string(*def.default_value))
                            : ", which is unset");
}

bool was_always_taken(const Def& def, std::string_view key, std::string_view value) {
  return def.default_at_any_level && def.name == key && is_default(def, value);
}

// Each once and without blanks, as Kafka shows them: else tools see a drift.
std::string plain_list(std::string_view text) {
  std::string out;
  for (const std::string& each : split_list(text)) {
    if (std::ranges::count(split_list(out), each) == 0) out += (out.empty() ? "" : ",") + each;
  }
  return out;
}

bool is_choice_list(const Def& def) {
  return def.type == Type::kList && !def.allowed.one_of.empty();
}

Error unknown_key(Resource resource, std::string_view key, std::string_view value) {
  if (resource == Resource::kBroker && classify_foreign_key(key, value) != Foreign::kUnknown)
    return {ErrorKind::kNoEffect, std::string(key), foreign_error(key, value)};
  std::string message = "Unknown configuration " + std::string(key);
  if (const auto near = did_you_mean(resource, key))
    message += ": did you mean " + std::string(*near) + "?";
  return {ErrorKind::kUnknownKey, std::string(key), std::move(message)};
}

}  // namespace

std::string_view name(Type type) {
  switch (type) {
    case Type::kBoolean:
      return "BOOLEAN";
    case Type::kString:
      return "STRING";
    case Type::kInt:
      return "INT";
    case Type::kShort:
      return "SHORT";
    case Type::kLong:
      return "LONG";
    case Type::kDouble:
      return "DOUBLE";
    case Type::kList:
      return "LIST";
    case Type::kClass:
      return "CLASS";
    case Type::kPassword:
      return "PASSWORD";
  }
  return "";
}

std::span<const Def> defs(Resource resource) {
  switch (resource) {
    case Resource::kTopic:
      return all_topic_defs();
    case Resource::kBroker:
      return all_broker_defs();
    case Resource::kClientMetrics:
      return client_metrics_defs();
    case Resource::kGroup:
      return group_defs();
  }
  return {};
}

std::optional<ListenerKey> listener_key(std::string_view name) {
  constexpr std::string_view kStart = "listener.name.";
  if (!name.starts_with(kStart)) return std::nullopt;
  name.remove_prefix(kStart.size());
  for (const Def& def : listener_defs()) {
    if (name.ends_with("." + std::string(def.name)))
      return ListenerKey{name.substr(0, name.size() - def.name.size() - 1), &def};
  }
  return std::nullopt;
}

const Def* find(Resource resource, std::string_view name) {
  if (const auto prefixed = listener_key(name); prefixed && resource == Resource::kBroker)
    return prefixed->def;
  const auto table = defs(resource);
  const auto at = std::ranges::lower_bound(table, name, {}, &Def::name);
  return at != table.end() && at->name == name ? &*at : nullptr;
}

std::expected<std::string, Error> parse_value(const Def& def, std::string_view text) {
  const std::string_view value = base::trim(text);
  if (auto why = value_error(def, value)) return std::unexpected(bad_value(def, value, *why));
  if (def.effect == Effect::kDefaultOnly && !is_default(def, value))
    return std::unexpected(
        Error{ErrorKind::kNoEffect, std::string(def.name), inert_text(def, value)});
  if (def.type == Type::kBoolean)
    return base::equals_ignoring_case(value, "true") ? "true" : "false";
  return is_choice_list(def) ? plain_list(value) : std::string(value);
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> words;
  if (base::trim(text).empty()) return words;
  for (const std::string_view word : base::split(text, ',')) words.emplace_back(base::trim(word));
  return words;
}

// What may not be compacted yet cannot be overdue.
std::expected<void, Error> compaction_lags_fit(const Overrides& overrides) {
  const auto least = overrides.find("min.compaction.lag.ms");
  const auto most = overrides.find("max.compaction.lag.ms");
  if (least == overrides.end() || most == overrides.end()) return {};
  if (*parse_number<std::int64_t>(base::trim(least->second)) <=
      *parse_number<std::int64_t>(base::trim(most->second))) {
    return {};
  }
  return std::unexpected(Error{ErrorKind::kInvalidValue, most->first,
                               "max.compaction.lag.ms=" + most->second +
                                   " is less than min.compaction.lag.ms=" + least->second});
}

std::expected<void, Error> validate(Resource resource, const Overrides& overrides) {
  for (const auto& [key, value] : overrides) {
    const Def* def = find(resource, key);
    if (def == nullptr) return std::unexpected(unknown_key(resource, key, value));
    if (auto parsed = parse_value(*def, value); !parsed)
      return std::unexpected(std::move(parsed.error()));
  }
  if (resource != Resource::kTopic) return {};
  if (auto fit = compaction_lags_fit(overrides); !fit) return fit;
  return schema_validation_fits(overrides);
}

std::expected<void, Error> validate_dynamic_broker(const Overrides& overrides, bool cluster_wide) {
  if (auto valid = validate(Resource::kBroker, overrides); !valid) return valid;
  for (const auto& [key, value] : overrides) {
    const Def* def = find(Resource::kBroker, key);
    if (def->change == Change::kReadOnly && !was_always_taken(*def, key, value))
      return std::unexpected(
          Error{ErrorKind::kReadOnly, key,
                "Cannot update " + key +
                    " dynamically: set it in each broker's configuration and restart the broker"});
    if (def->allowed.check_dynamic != nullptr) {
      if (const auto why = def->allowed.check_dynamic(*parse_value(*def, value))) {
        return std::unexpected(
            Error{ErrorKind::kInvalidValue, key,
                  "Cannot set " + key + " to " + value + " dynamically: " + *why});
      }
    }
    if (cluster_wide && def->change == Change::kPerBroker)
      return std::unexpected(
          Error{ErrorKind::kReadOnly, key,
                "Cannot update " + key + " cluster-wide: set it for each broker"});
  }
  return {};
}

bool is_for_all(std::string_view broker_key) {
  const Def* def = find(Resource::kBroker, broker_key);
  return def != nullptr && def->change == Change::kClusterOnly;
}

std::int16_t level_of(Resource resource, std::string_view key, std::string_view value) {
  const Def* def = find(resource, key);
  // Earlier releases refuse a word that is there twice, and would go by the default.
  if (def != nullptr && is_choice_list(*def) && parse_value(*def, value) &&
      split_list(plain_list(value)) != split_list(value))
    return base::kUsersLevel;
  const bool was_taken = def == nullptr || was_always_taken(*def, key, value) ||
                         (resource == Resource::kTopic && def->effect == Effect::kHarmless &&
                          def->default_value == value);
  return was_taken ? base::kFirstLevel : def->level;
}

bool is_list(Resource resource, std::string_view key) {
  const Def* def = find(resource, key);
  return def != nullptr && def->type == Type::kList;
}

std::optional<std::string> check_not_zero(std::string_view text) {
  const auto number = parse_number<std::int64_t>(text);
  if (!number || *number != 0) return std::nullopt;
  return "0 would delete all records; use -1 for no limit, or a value of at least 1";
}

std::optional<std::string> check_threads(std::string_view text) {
  const auto number = parse_number<std::int64_t>(text);
  if (!number || (*number >= 1 && *number <= 100)) return std::nullopt;
  return "the value must be between 1 and 100";
}

std::optional<std::string> check_gzip_level(std::string_view text) {
  const auto level = parse_number<std::int32_t>(text);
  if (level && (*level == -1 || (*level >= 1 && *level <= 9))) return std::nullopt;
  return "Value must be -1 or one of 1 to 9";
}

}  // namespace config
