// The settings that decide about a topic's records and that it inherits from the brokers. A backup
// records them, and a restored topic keeps them under brokers with other defaults. It is pure.
#pragma once

#include <cstddef>

#include "common/config/broker_config.h"
#include "common/meta/image.h"
#include "proto/tier.pb.h"

namespace broker::tier {

// Returns the values that a topic without configs has on the broker, by the names of topic configs.
// `given` are those with which the broker was started.
meta::Configs topic_defaults(const meta::Image& image, base::BrokerId broker,
                             const config::GivenValues& given);

// Returns false for the backups of earlier releases, which have neither defaults nor progress.
inline bool has_defaults(const proto::Backup& backup) { return !backup.topic_defaults().empty(); }

// Adds a config to a topic of the backup for each setting that it had inherited and that differs
// in `defaults`. If the backup does not tell its retention, its records are kept without a limit.
// Returns the number of added configs.
std::size_t keep_inherited_configs(const proto::Backup& backup, const meta::Configs& defaults,
                                   proto::BackupMetadata::Topic& topic);

}  // namespace broker::tier
