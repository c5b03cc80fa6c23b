// Describes cluster links in JSON, which the command line and the console's API share. The names of
// members are fixed for programs, and an unknown value is null. These functions are pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "common/admin/links.h"

namespace admin {

nlohmann::ordered_json settings_json(const proto::LinkRecord& link);
// The result has the link's state, its figures and its settings.
nlohmann::ordered_json summary_json(const LinkDescription& link);
// The result has the summary, and also errors, groups and what the link skips, but no topics.
nlohmann::ordered_json status_json(const LinkDescription& link);
nlohmann::ordered_json mirror_topic_json(const std::string& link, const MirrorTopic& topic);
nlohmann::ordered_json partition_json(const std::string& link, const std::string& topic,
                                      const MirrorPartition& partition);

}  // namespace admin
