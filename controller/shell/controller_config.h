// Derives the controller's settings from the configuration of its process.
#pragma once

#include <expected>
#include <string>

#include "common/config/broker_config.h"
#include "controller/controller.h"

namespace controller::shell {

// `from.node_id` must be set. If no voters are configured, this node is the only controller.
Config controller_config(const config::BrokerConfig& from);

// Checks that the secret files that `from` names can be read. The error is a message for the user.
std::expected<void, std::string> check_files(const config::BrokerConfig& from);

}  // namespace controller::shell
