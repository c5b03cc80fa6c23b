// Shows a config with its source and its default. Pure.
#pragma once

#include "common/admin/configs.h"
#include "gateway/json/json.h"

namespace gateway::console_api {

Json config_json(const admin::ConfigResource& resource, const admin::Config& config);

}  // namespace gateway::console_api
