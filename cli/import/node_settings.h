// The imports of server.properties and of compose files share this code for a node's settings.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/import/forms.h"
#include "common/config/load/yaml_config.h"

namespace cli {

// The settings are stored under Kafka's keys, as they were written.
using KafkaSettings = std::map<std::string, std::string>;
std::string setting_in(const KafkaSettings& settings, const std::string& key);

// Whether a node would admit more clients, or be another node, without this key. Such a key stays
// in the result even if Moldau refuses it.
bool is_essential(std::string_view key);

// The new values of keys that a node refuses, but that have an equivalent. A change without a value
// removes the key.
using SettingChanges = std::map<std::string, std::optional<std::string>>;
SettingChanges changes_for(const KafkaSettings& settings, const Report& report);

// These return the security protocol of a listener, and that of the inter-broker listener.
std::string protocol_of(const KafkaSettings& settings, const std::string& listener);
std::string inter_broker_protocol(const KafkaSettings& settings);
// Whether the nodes of a cluster authenticate each other in a way that Moldau's do with node
// certificates.
bool needs_node_certificates(const KafkaSettings& settings);

// Returns the size of the quorum that replaces so many controllers or ZooKeeper servers: 1, 3 or 5.
int quorum_size_for(int servers);

// Returns why the program would not start with these values, or nothing if it would.
std::optional<std::string> start_error(const config::GivenValues& values, config::Program program);
// Says what a secured cluster had outside of its settings.
void note_missing_access(const config::GivenValues& values, const Report& report);

}  // namespace cli
