// Extracts the settings that a log needs from a topic's configuration.
#pragma once

#include "broker/log/log.h"
#include "common/config/topic_config.h"

namespace broker {

LogConfig log_config(const config::TopicConfig& config);

}  // namespace broker
