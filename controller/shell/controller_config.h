// What a process's configuration means to its controller.
#pragma once

#include "common/config/broker_config.h"
#include "controller/controller.h"

namespace controller::shell {

// `from.node_id` is set. Without voters it is the only controller.
Config controller_config(const config::BrokerConfig& from);

// Why a file with a secret that it names cannot be used; empty: all can.
std::string check_files(const config::BrokerConfig& from);

}  // namespace controller::shell
