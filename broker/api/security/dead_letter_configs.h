// Guards the changes of a group's dead-letter configs, for the guards of the two APIs that alter
// configs. Brokers write dead letters, but only with the permissions of whoever configured them.
#pragma once

#include "broker/api/handlers.h"
#include "common/wire/msg/alter_configs_request.h"
#include "common/wire/msg/alter_configs_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"

namespace broker::api {

// Removes the groups whose dead-letter topic the caller may not write. To the others' changes it
// adds the config that names the caller (broker/dead_letter/dead_letter_principal.h).
void guard_dead_letters(Context& context, wire::AlterConfigsRequest& request,
                        Reply<wire::AlterConfigsResponse>& reply);
void guard_dead_letters(Context& context, wire::IncrementalAlterConfigsRequest& request,
                        Reply<wire::IncrementalAlterConfigsResponse>& reply);

}  // namespace broker::api
