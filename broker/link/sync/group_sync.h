// Commits the offsets that the source's groups have in a link's topics to the same groups here. It
// lives on the home executor, and runs one pass at a time. core/followed_offsets.h has the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/followed_offsets.h"
#include "broker/link/core/followed_topics.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/sync_host.h"

namespace broker {

struct FollowedGroup {
  std::string name;
  bool has_moved = false;
  bool is_held = false;  // An offset points into lost records, so the group is among the skipped.
  std::int32_t source_members = 0;
  std::set<std::string> behind_on;  // The last pass changed offsets in these topics, or could not.
};

struct GroupReport {
  // The list is bounded. Groups that are behind come first, and they name every topic on which any
  // group is behind.
  std::vector<FollowedGroup> groups;
  std::int32_t group_count = 0;
  std::int32_t behind_count = 0;
  std::vector<SkippedItem> skipped;
};

class GroupSync {
 public:
  explicit GroupSync(SyncHost& host) : host_(host) {}

  struct Outcome {
    // The pass has seen the offsets of all groups at the source, so the report names all that are
    // behind. That holds even if this cluster has refused a commit.
    bool is_complete = false;
    client::Try<void> result;
  };
  io::Task<Outcome> pass(meta::Link link);
  const GroupReport& report() const { return report_; }

  // See TopicSync::OnTakeOver.
  void on_take_over(const std::string& topic, std::vector<std::int64_t> ends,
                    std::int32_t new_epoch) {
    dropped_from_[topic] = {std::move(ends), new_epoch};
  }
  // Returns whether no takeover waits for the end of its resync, or for its offsets to be lowered.
  bool has_lowered_all(const meta::Link& link, const meta::Image& image) const;

 private:
  struct History {
    std::map<client::TopicPartition, OffsetHistory> offsets;
    bool has_had_members = false;
    std::int32_t source_members = 0;
  };
  struct Dropped {
    std::vector<std::int64_t> ends;
    std::int32_t new_epoch = 0;
  };
  struct Group;
  struct Pass;
  struct Limits;

  io::Task<client::Try<void>> lower_dropped_offsets(Pass& pass);
  Group lowered_group(const admin::ListedGroup& listed, GroupOffsets offsets,
                      const std::set<std::string>& topics);
  io::Task<void> spare_followed_offsets(Pass& pass, std::vector<Group>& groups);
  void adopt_lowered_offsets(const Group& group);
  io::Task<client::Try<void>> list(Pass& pass);
  io::Task<void> follow(Pass& pass, std::vector<admin::ListedGroup> listed);
  std::vector<Group> select(Pass& pass, const meta::Image& image,
                            std::vector<admin::ListedGroup> listed,
                            std::vector<client::Try<GroupOffsets>> offsets);
  io::Task<void> read_local(Pass& pass, std::vector<Group>& groups);
  io::Task<client::Try<Limits>> read_limits(Pass& pass, const std::vector<Group>& groups);
  io::Task<void> read_ended_epochs(Pass& pass, meta::ImagePtr image, const TopicListing* source,
                                   const std::vector<Group>& groups, Limits& limits);
  void decide(Pass& pass, const meta::Image& image, const Limits& limits, Group& group);
  // Returns `otherwise` if the memory is full.
  OffsetHistory& remember(History& group, const client::TopicPartition& partition,
                          OffsetHistory& otherwise);
  io::Task<void> commit(Pass& pass, std::vector<Group>& groups);
  io::Task<void> count_members(Pass& pass);
  void finish(Pass& pass);

  SyncHost& host_;
  std::map<std::string, History, std::less<>> histories_;  // by group
  std::size_t history_count_ = 0;                          // It counts the offsets of all groups.
  // A topic stays here until a pass has lowered its offsets, after the takeover's resync.
  std::map<std::string, Dropped, std::less<>> dropped_from_;
  std::optional<base::Instant> members_counted_at_;
  GroupReport report_;
};

}  // namespace broker
