// The output of `moldau bucket verify`. This code is pure.
#pragma once

#include <string>
#include <vector>

#include "broker/tier/audit/report.h"
#include "cli/command/context.h"

namespace cli {

struct AuditScope {
  std::string location;
  std::vector<std::string> topics;  // These are patterns, and none means all topics.
  bool reads_all = false;
};

std::string text_of_audit(const broker::tier::audit::Report& report, const AuditScope& scope);
Json json_of_audit(const broker::tier::audit::Report& report, const AuditScope& scope);

}  // namespace cli
