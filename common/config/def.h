// The registry of configs: every key that topics, brokers and groups have, under Kafka's names,
// with type, default, allowed values and a few words. Kafka's keys that do nothing here are known
// too: they are listed with their default, and any other value is refused by name, so that nobody
// believes to have set what has no effect. Constant data; any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/level.h"

namespace config {

// Numbers are the protocol's (DescribeConfigs).
enum class Type : std::uint8_t {
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kShort = 4,
  kLong = 5,
  kDouble = 6,
  kList = 7,
  kClass = 8,
  kPassword = 9,
};
std::string_view name(Type type);

// What a key belongs to. Numbers are the protocol's config resource types.
enum class Resource : std::uint8_t { kTopic = 2, kBroker = 4, kClientMetrics = 16, kGroup = 32 };

enum class Importance : std::uint8_t { kHigh, kMedium, kLow };

// How a broker's value may change while it runs.
enum class Change : std::uint8_t {
  kReadOnly,
  kPerBroker,
  kClusterWide,
  // One value for the whole cluster, because controllers judge by it too. A broker uses the
  // controllers' value, unless its own is stricter (broker_config.cc).
  kClusterOnly,
};

enum class Effect : std::uint8_t {
  kEffective,
  kDefaultOnly,  // known, but without effect in Moldau: accepts only its default
  kHarmless,     // the same, but nobody is misled who sets it: accepts what Kafka does
};

// Overrides by name, as the metadata log has them.
using Overrides = std::map<std::string, std::string, std::less<>>;

// Which values are allowed beyond the type.
struct Allowed {
  std::optional<double> min, max;                 // of numbers
  std::span<const std::string_view> one_of = {};  // of strings and of each list element
  bool ignore_case = false;                       // of one_of
  bool non_empty = false;                         // of strings and lists
  // Anything else: says what is wrong with the text, or nothing.
  std::optional<std::string> (*check)(std::string_view text) = nullptr;
  // The same, only of a value that is set while brokers run.
  std::optional<std::string> (*check_dynamic)(std::string_view text) = nullptr;
};

// A broker config that a topic or group config falls back to. `scale` turns its value into the
// topic's unit (log.retention.hours -> retention.ms).
struct Synonym {
  std::string_view name;
  std::int64_t scale = 1;
};

// The member that has a key's value, in a struct of typed ones (store.h).
struct Store {
  const void* of = nullptr;  // which struct; null: whoever needs the value reads it by name
  void (*set)(void* into, std::string_view text) = nullptr;
};

struct Def {
  std::string_view name;
  Type type = Type::kString;
  std::optional<std::string_view> default_value;  // nothing: null
  Allowed allowed;
  Importance importance = Importance::kMedium;
  Change change = Change::kReadOnly;  // of brokers; topics and groups always change at run time
  Effect effect = Effect::kEffective;
  // Of moldau.version: nodes that know no such level refuse the key (kHarmless: all but its
  // default).
  std::int16_t level = base::kFirstLevel;
  bool default_at_any_level = false;  // earlier releases took the key, with its default only
  // In order of preference. Of topics and groups: broker configs. Of brokers: other broker configs
  // that stand for the same thing, this one first.
  std::span<const Synonym> synonyms;
  Store store;
  std::string_view documentation;

  bool is_sensitive() const { return type == Type::kPassword; }
};

// Sorted by name.
std::span<const Def> defs(Resource resource);
// Nothing when there is no such key.
const Def* find(Resource resource, std::string_view name);
// The parts of listener.name.NAME.[MECHANISM.]KEY.
struct ListenerKey {
  std::string_view scope;  // NAME or NAME.MECHANISM
  const Def* def = nullptr;
};
std::optional<ListenerKey> listener_key(std::string_view name);
// The known key that looks most like `name`, when one is near enough to suggest it.
std::optional<std::string_view> did_you_mean(Resource resource, std::string_view name);

enum class ErrorKind : std::uint8_t {
  kUnknownKey,
  kInvalidValue,  // not of the type, not allowed, or in conflict with another value
  kNoEffect,      // known to Kafka, does nothing here
  kReadOnly,      // not to be changed while a broker runs
};
struct Error {
  ErrorKind kind = ErrorKind::kInvalidValue;
  std::string key;
  std::string message;  // names the key, the value and what is allowed
};

// The value as it is to be kept: trimmed, of the right type, allowed, effective. Kafka's rules of
// parsing: booleans are true or false in any case, lists are separated by commas.
std::expected<std::string, Error> parse_value(const Def& def, std::string_view text);

// List elements, trimmed; an empty text is an empty list.
std::vector<std::string> split_list(std::string_view text);

// Checks a whole set of overrides as it would be in force: every key and value, and relations
// between them. The first error in order of names.
std::expected<void, Error> validate(Resource resource, const Overrides& overrides);
// The same for dynamic overrides of brokers, which may only hold keys that can change at run time;
// `cluster_wide`: of all brokers, else of one.
std::expected<void, Error> validate_dynamic_broker(const Overrides& overrides, bool cluster_wide);

// A broker config that has one value for the whole cluster (Change::kClusterOnly).
bool is_for_all(std::string_view broker_key);

// The level of moldau.version that a node must know to take this value.
std::int16_t level_of(Resource resource, std::string_view key, std::string_view value);

// True when values are lists, so that APPEND and SUBTRACT make sense.
bool is_list(Resource resource, std::string_view key);

}  // namespace config
