// Decides what happens to a consumer whose position is deleted while its group repeats records
// (broker/group/offsets/repeat.h). It is pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "broker/group/offsets/repeat.h"
#include "broker/link/core/promotion_query.h"
#include "common/meta/image.h"
#include "common/meta/tier/loss.h"
#include "common/wire/msg/list_groups_response.h"

namespace broker {

using GroupRepeat = wire::ListGroupsResponse::MoldauRepeat;

// Only a link or a restore sets a group back.
bool may_have_repeats(const meta::Image& image, const meta::Topic& topic);
// Returns whether the link may not have seen the group's last commits at the source.
bool may_lack_commits(const meta::Image& image, const meta::Topic& topic, const std::string& group);
// Returns whether the link may not have read any offset of the group at the source yet.
bool awaits_first_offsets(const meta::Image& image, const meta::Topic& topic,
                          const std::string& group);
// Returns where the copy of the partition began, or 0 if it was added after the promotion.
std::int64_t first_copied_offset(const meta::Topic& topic, std::int32_t partition);
// A group cannot have read the records after the promotion at the source. Once the copied records
// are deleted, a leader tells the log's start as the promotion, and an unknown end lies below that.
std::int64_t limited_repeat_end(std::int64_t end, const FollowedBounds& bounds);

// A consumer is at `offset`, which lies within the repeat and below the log's start.
struct DeletedPosition {
  const meta::Topic& topic;
  GroupRepeat repeat;
  std::int64_t offset = 0;
  std::int64_t log_start = 0;

  // If the repeat's end is deleted too, the group has lost its place as it would have without the
  // repeat, and auto.offset.reset applies.
  bool continues_at_log_start() const;
  // Returns nothing if no record is missing, or if the known losses say enough.
  std::optional<meta::Loss> new_loss(const meta::Image& image,
                                     std::span<const meta::Loss> unrecorded) const;
};

// Collects from all group coordinators the ranges that concern the sender of a Fetch.
class RepeatSearch {
 public:
  RepeatSearch(const meta::Image& image, std::string client_id);

  std::set<base::BrokerId> coordinators() const;
  void on_response(base::BrokerId coordinator, const wire::ListGroupsResponse& response);
  bool is_complete() const { return unsearched_.empty(); }
  // Returns nothing if no repeat includes the offset, or if the decision needs further answers.
  //
  // A consumer may get its offset from an admin client, so no repeat can list all its consumers.
  // It therefore applies to every client, unless that is known to be here for another group.
  std::optional<DeletedPosition> decide(const meta::Topic& topic, std::int32_t partition,
                                        std::int64_t offset, const FollowedBounds& bounds) const;

 private:
  // Returns the longest range that includes the offset, or null.
  const GroupRepeat* find(const NamedPartition& partition, std::int64_t offset,
                          group::RepeatMatch match) const;

  std::string client_id_;
  std::size_t shard_count_ = 0;
  std::map<std::size_t, base::BrokerId> unsearched_;
  std::multimap<NamedPartition, GroupRepeat> repeats_;
};

}  // namespace broker
