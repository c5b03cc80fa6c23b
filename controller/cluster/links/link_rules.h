// The checks and records that several decisions about cluster links share. Only this folder uses
// it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "common/meta/image.h"
#include "controller/cluster/verdict.h"
#include "proto/link.pb.h"
#include "proto/records.pb.h"

namespace controller::cluster {

// When a new link takes the name of a deleted one, the topics that the deleted link left get this
// suffix in their link's name. No link can have such a name, so no link follows their groups.
inline constexpr std::string_view kDeletedLinkSuffix = " (deleted)";

Verdict<void> check_links_enabled(const meta::Image& image);
// Also checks the feature version.
Verdict<const meta::Link*> find_link(std::string_view name, const meta::Image& image);
Verdict<void> check_source_cluster_id(const std::string& id, const meta::Image& image);
Verdict<void> check_topic_pattern(const std::string& pattern);
// Checks the sender and the size of a request from a broker.
Verdict<void> check_link_request(std::int32_t broker_id, std::int64_t broker_epoch,
                                 std::size_t size, const meta::Image& image);

struct LinkTopics {
  std::set<std::string> promoted;  // This includes those that were deleted since.
  bool has_mirrors = false;
};
LinkTopics topics_of_link(const meta::Link& link, const meta::Image& image);

proto::Record mirror_record(const meta::Topic& topic, const meta::Mirror& mirror);
// Gives the partition the leader epoch `epoch`, which is above its present one, whether or not it
// has a leader. With `may_truncate`, followers accept that the leader removes committed records.
proto::Record raised_epoch_record(const meta::Topic& topic, std::size_t index, std::int32_t epoch,
                                  bool may_truncate);
std::int32_t largest_leader_epoch(const meta::Topic& topic);

Verdict<void> check_source_topic(const proto::SyncLinkRequest::Topic& source);
// The topic may be taken over only if each of its leader epochs is older than the source's
// promotion. Otherwise both clusters could have different records in the same epoch.
Verdict<void> check_take_over(const meta::Topic& topic,
                              const proto::SyncLinkRequest::Topic& source);

}  // namespace controller::cluster
