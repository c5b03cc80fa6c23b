// Writes the files of a dev cluster's nodes. The functions throw Failure.
#pragma once

#include "cli/dev/dev_node.h"
#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_security.h"

namespace cli {

std::string config_file(const std::string& directory, const DevMember& member);
// Writes the nodes' configurations and, in a secured cluster, their secrets.
void write_member_files(const DevOptions& options, const DevMembers& members,
                        const config::GivenValues& given);
// Writes the clients' files of a secured cluster. Call it once all nodes are ready.
DevSecurity::Lines write_client_files(const DevOptions& options, const DevMembers& members,
                                      config::GivenValues given);

}  // namespace cli
