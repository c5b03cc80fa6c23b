// Formats the state of cluster links for people. Names and messages from the source are escaped.
// These functions are pure.
#pragma once

#include <string>

#include "common/admin/links.h"

namespace cli {

struct LinkTextStyle {
  bool color = false;
  bool wide = false;       // The text lists every partition and group, and shortens no list.
  std::string connection;  // These options follow each suggested command.
};

std::string link_list_text(const proto::DescribeLinksReply& links, bool color);
std::string link_status_text(const admin::LinkDescription& link, const LinkTextStyle& style);
// Returns one paragraph for each kind of problem in each topic, with the command that helps.
std::string link_problems_text(const admin::LinkDescription& link, const LinkTextStyle& style);

}  // namespace cli
