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
#include "broker/link/sync/copied_ends.h"
#include "broker/link/sync/sync_host.h"

namespace broker {

struct FollowedGroup {
  std::string name;
  bool has_moved = false;
  bool is_share = false;
  bool is_held = false;  // An offset cannot be copied, so the group is among the skipped.
  std::int32_t source_members = 0;
  std::set<std::string> behind_on;  // The last pass changed offsets in these topics, or could not.
  std::set<std::string> awaits_transactions_on;  // A report has these topics in `behind_on`.
};

// These are the offsets that wait for the CopyBarrier. LinkSyncStatus describes the fields.
struct HeldOffsets {
  std::optional<OffsetHold> hold;
  base::Duration delay{};
  bool may_be_delayed_longer = false;
};

struct GroupReport {
  // The list is bounded. Groups that are behind come first, and they name every topic on which any
  // group is behind.
  std::vector<FollowedGroup> groups;
  std::int32_t group_count = 0;
  std::int32_t behind_count = 0;
  std::vector<SkippedItem> skipped;
  HeldOffsets held;
  std::set<std::string> topics_awaiting_transactions;
};

class GroupSync {
 public:
  explicit GroupSync(SyncHost& host) : host_(host), ends_(host) {}

  struct Outcome {
    // The pass has seen the offsets of all groups at the source, so the report names all that are
    // behind. That holds even if this cluster has refused a commit.
    bool is_complete = false;
    client::Try<void> result;
  };
  io::Task<Outcome> pass(meta::Link link, std::set<std::string> skipped_topics = {});
  const GroupReport& report() const { return report_; }
  // Returns the groups that have members at the source, with the link's topics that those read.
  const std::map<std::string, std::set<std::string>>& active_groups() const { return active_; }

  // See TopicSync::OnTakeOver.
  void on_take_over(const std::string& topic, std::vector<std::int64_t> ends,
                    std::int32_t new_epoch) {
    dropped_from_[topic] = {std::move(ends), new_epoch};
    reversal_look_ = kNoLook;
  }
  // Returns whether no takeover waits for the end of its resync, or for its offsets to be lowered.
  bool has_lowered_all(const meta::Link& link, const meta::Image& image) const;
  // A lowered offset may stand for results that the source has written since its promotion. Returns
  // whether those have been copied.
  bool has_results_of_lowered() const { return barrier_.passed_look() >= reversal_look_; }

 private:
  static constexpr std::int64_t kNoLook = INT64_MAX;

  // These offsets of a group were read before a look of the barrier that has not passed yet.
  struct Waiting {
    std::map<client::TopicPartition, FollowedOffset> offsets;
    std::int64_t look = 0;
    base::Instant read_at;
    std::optional<base::Instant> copied_as_of;  // The offsets here are as new as this, if known.

    base::Duration delay(base::Instant now) const { return now - copied_as_of.value_or(read_at); }
  };
  struct History {
    std::map<client::TopicPartition, OffsetHistory> offsets;
    bool has_had_members = false;
    bool is_share = false;
    std::optional<Waiting> waiting;
    // A takeover could not compare these offsets with the source's, which were unstable.
    std::set<client::TopicPartition> unaligned;
    std::int32_t source_members = 0;
  };
  struct Dropped {
    std::vector<std::int64_t> ends;
    std::int32_t new_epoch = 0;
  };
  struct Group;
  struct Pass;
  struct Limits;
  enum class ConfigSync : std::uint8_t { kAll, kNoDeletions, kMoved, kOnlyCompare };

  io::Task<client::Try<void>> lower_dropped_offsets(Pass& pass);
  Group lowered_group(const admin::ListedGroup& listed, GroupOffsets offsets,
                      const std::set<std::string>& topics);
  io::Task<void> align_with_source(Pass& pass, std::vector<Group>& groups);
  void adopt_lowered_offsets(const Group& group);
  io::Task<void> await_results_of_lowered(Pass& pass);
  io::Task<void> look_at_ends(Pass& pass);
  io::Task<void> report_groups_ahead(Pass& pass);
  io::Task<void> confirm_results(Pass& pass);
  io::Task<client::Try<void>> list(Pass& pass);
  io::Task<void> recall_copied_groups(Pass& pass, const std::vector<admin::ListedGroup>& listed);
  io::Task<void> follow(Pass& pass, std::vector<admin::ListedGroup> listed);
  std::vector<Group> select(Pass& pass, const meta::Image& image,
                            std::vector<admin::ListedGroup> listed,
                            std::vector<client::Try<GroupOffsets>> offsets);
  io::Task<void> read_local(Pass& pass, std::vector<Group>& groups);
  io::Task<client::Try<Limits>> read_limits(Pass& pass, const std::vector<Group>& groups);
  io::Task<void> read_ended_epochs(Pass& pass, meta::ImagePtr image, const TopicListing* source,
                                   const std::vector<Group>& groups, Limits& limits);
  void decide(Pass& pass, const meta::Image& image, const Limits& limits, Group& group);
  void report_lost_places(const meta::Image& image, Group& group);
  void report_first_offsets(Pass& pass, Group& group);
  void remove_gone_offsets(const Limits& limits, Group& group);
  io::Task<void> await_results(Pass& pass, meta::ImagePtr image, std::vector<Group>& groups);
  void hold_commits(Pass& pass, const meta::Image& image, const OffsetAnswers& starts,
                    Group& group);
  void keep_held_offset(const meta::Image& image, const client::TopicPartition& partition,
                        bool is_delayed, OffsetHistory& known, Group& group);
  void report_hold(Pass& pass, const meta::Topic& topic, const Waiting& waiting,
                   Group& group) const;
  base::Duration renewal_interval() const;
  // Returns `otherwise` if the memory is full.
  OffsetHistory& remember(History& group, const client::TopicPartition& partition,
                          OffsetHistory& otherwise);
  io::Task<void> commit(Pass& pass, std::vector<Group>& groups);
  io::Task<void> commit_share_starts(Pass& pass, Group& group);
  io::Task<void> follow_configs(Pass& pass, Group& group);
  io::Task<void> follow_configs_of_unused_groups(Pass& pass);
  io::Task<std::set<std::string>> list_unused_groups(Pass& pass);
  io::Task<void> follow_configs_of_unused(Pass& pass, std::string name, ConfigSync how);
  // Names the configs that differ afterwards. It fails only if a later pass may do more.
  io::Task<client::Try<void>> copy_configs(Pass& pass, std::string name, ConfigSync how,
                                           std::set<std::string> topics = {});
  io::Task<void> count_members(Pass& pass);
  void finish(Pass& pass);

  SyncHost& host_;
  CopiedEnds ends_;
  CopyBarrier barrier_;
  std::int64_t reversal_look_ = 0;                // This is the first look after the last lowering.
  std::optional<base::Instant> last_pass_began_;  // That pass was complete.
  // The link has had this `groups_ahead_since` since before that look.
  std::int64_t ahead_since_ = 0;
  std::int64_t ahead_look_ = 0;
  bool is_ahead_unreported_ = false;
  std::map<std::string, std::set<std::string>> active_;
  std::map<std::string, History, std::less<>> histories_;  // by group
  std::size_t history_count_ = 0;                          // It counts the offsets of all groups.
  // A topic stays here until a pass has lowered its offsets, after the takeover's resync.
  std::map<std::string, Dropped, std::less<>> dropped_from_;
  std::optional<base::Instant> members_counted_at_;
  base::Instant list_configured_at_{};
  base::Instant recall_moved_at_{};
  GroupReport report_;
};

}  // namespace broker
