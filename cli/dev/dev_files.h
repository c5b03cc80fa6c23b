// The files of a dev cluster's members. Throw Failure.
#pragma once

#include "cli/dev/dev_node.h"
#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_security.h"

namespace cli {

std::string config_file(const std::string& directory, const DevMember& member);
// Their configurations, and in a locked cluster their secrets.
void write_member_files(const DevOptions& options, const DevMembers& members,
                        const config::GivenValues& given);
// When all are ready: the clients' files of a locked cluster.
DevSecurity::Lines invite_clients(const DevOptions& options, const DevMembers& members,
                                  config::GivenValues given);

}  // namespace cli
