// Converts the settings of Aiven's tiered storage plugin, from a broker's settings or from
// Strimzi's resource Kafka. Only this folder uses it.
#pragma once

#include "cli/import/node_settings.h"

namespace cli {

// Replaces the plugin's keys with moldau.s3.*.
void change_tiering(const KafkaSettings& settings, SettingChanges& changes, const Report& report);

// Moves spec.kafka.tieredStorage to the Cluster's spec.
void import_strimzi_tiering(const Yaml& kafka, Yaml to, const Report& report);

}  // namespace cli
