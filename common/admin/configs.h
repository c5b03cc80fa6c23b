// Reads and changes the configs of topics, brokers and groups.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/admin/requests.h"
#include "common/wire/msg/describe_configs_response.h"

namespace admin {

struct ConfigResource {
  // The numbers are those of the protocol.
  enum class Kind : std::int8_t { kTopic = 2, kBroker = 4, kGroup = 32 };
  Kind kind = Kind::kTopic;
  std::string name;  // For a broker it is the ID, or empty for the default of all brokers.

  // Returns a text such as "topic orders" or "broker 1".
  std::string to_string() const;
};

struct ConfigChange {
  std::string name;
  std::optional<std::string> value;  // Without a value, the config returns to its default.
};

using Config = wire::DescribeConfigsResponse::DescribeConfigsResourceResult;

// Returns the configs with their synonyms, sorted by name. Empty `names` select all of them.
io::Task<Try<std::vector<Config>>> describe_configs(Client& client, ConfigResource resource,
                                                    std::vector<std::string> names = {},
                                                    bool documentation = false);

// Applies all changes or none. With `validate_only`, the broker only checks them.
io::Task<Try<void>> alter_configs(Client& client, ConfigResource resource,
                                  std::vector<ConfigChange> changes, bool validate_only = false);

// Returns the name that Kafka's tools give to the source of a value, such as DYNAMIC_TOPIC_CONFIG.
std::string config_source_name(std::int8_t source);
// Returns the same in words for tables, such as "topic" or "default".
std::string config_source_text(std::int8_t source);
std::string config_type_name(std::int8_t type);
// Returns whether the value was set on the resource itself.
bool is_own_config(const ConfigResource& resource, std::int8_t source);

}  // namespace admin
