// The state of one pass of GroupSync, which the files that implement it share.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/link/core/limits.h"
#include "broker/link/sync/group_sync.h"
#include "common/wire/msg/offset_commit_request.h"

namespace broker {

// Returns null unless the link follows offsets in the partition. It does so if that holds records
// of the source or is about to, but not after a failover.
const meta::Topic* followed_topic(const meta::Link& link, const meta::Image& image,
                                  const client::TopicPartition& partition);
// Returns null if the list, which is sorted by name, lacks the group.
const admin::ListedGroup* find_listed(const std::vector<admin::ListedGroup>& groups,
                                      const std::string& name);
// The image has the partition.
OffsetQuestion question_here(const meta::Image& image, const client::TopicPartition& partition,
                             std::int64_t what);

// The result lacks the partitions that are being resynced, and those that `errors` is about.
io::Task<std::map<client::TopicPartition, OffsetLimit>> read_offset_limits(
    client::Client& local, meta::ImagePtr image, std::set<client::TopicPartition> partitions,
    client::FirstError* errors);

// Lowers each limit to where the source's log has diverged from the one here, and removes those
// for which that is not known. The arguments outlive the task.
io::Task<void> limit_to_shared_records(SyncHost& host, meta::ImagePtr image,
                                       const TopicListing* source,
                                       std::map<client::TopicPartition, OffsetLimit>* limits,
                                       client::FirstError* errors);

// Returns null unless this broker's metadata is as new as the controller's was at the call.
io::Task<meta::ImagePtr> confirmed_image(SyncHost& host, meta::Link link);
// Returns the partitions of `asked` whose leader in `image` the controller does not confirm. A
// broker that is cut off from it may still ask a former leader.
io::Task<std::vector<client::TopicPartition>> unconfirmed_leaders(
    SyncHost& host, meta::Link link, meta::ImagePtr image, std::vector<OffsetQuestion> asked);

// A group that has offsets in the link's topics at the source, or has had some.
struct GroupSync::Group {
  struct Commit {
    client::TopicPartition partition;
    FollowedOffset offset;
    std::int64_t expected = -1;  // The group had this offset here when it was read.
    bool is_own = true;          // Otherwise the offset does not get the link's mark.
    // The group was reset at the source. Nothing tells how far, so all its results may be new.
    bool is_replay = false;

    bool rises() const { return offset.offset > expected; }
    bool needs_results() const { return rises() || is_replay; }
  };
  FollowedGroup status;
  GroupOffsets source;
  // The link has copied offsets in these partitions that the source now lacks. It removes those in
  // `gone`. Those in `kept` stay, because the group may have moved.
  std::vector<client::TopicPartition> gone;
  std::vector<client::TopicPartition> kept;
  // The source no longer has the offsets at which the repeats in these partitions would end.
  std::vector<client::TopicPartition> unbounded;
  const admin::ListedGroup* listed_here = nullptr;
  std::optional<GroupOffsets> here;  // Without it, the group is not followed in this pass.
  std::vector<Commit> commits;       // They are sorted by partition, but removals come last.
  client::Positions repeat_ends;     // The repeats that are stored here get these ends.
  bool has_failed_commit = false;
  bool has_failed_configs = false;
  bool has_members = false;  // It is followed beside its members here. A takeover leaves it unset.

  // Raises the entries of the partitions in which the two clusters differ to this group's offsets.
  void add_differences(client::Positions& largest, client::Positions& largest_here) const;
  // Lowers the entry of `source` if it points into lost records, and reports the group as skipped.
  void hold_back(Pass& pass, const Limits& limits, const client::TopicPartition& partition,
                 OffsetHistory& history, std::int64_t offset_here);
  // Adds the commit that the history decides on, if any.
  OffsetHistory::Step take_step(const client::TopicPartition& partition, OffsetHistory& history,
                                const OffsetHistory::Sighting& sighting);
  // Adjusts a takeover's commit to the source's offsets, for a mirror with these bounds. Returns
  // whether it is needed even if it lowers nothing.
  bool align(Commit& commit, const GroupOffsets& theirs, std::int64_t start,
             std::int64_t end) const;
  // Marks the commits that follow a reset, and forgets the offsets that have waited since before
  // it.
  void find_replays(std::optional<Waiting>& waiting);
  // Returns whether the step has left it without an offset that it should have.
  bool lacks_first_offset() const;
  void mark_provisional(FollowedOffset& offset) const;
  // Returns whether an offset at the mirror's end, below the source's, would be provisional.
  bool awaits_first_copy(const meta::Link& link, const meta::Image& image,
                         const client::TopicPartition& partition) const;
  void add_offsets_for_unstable(const meta::Image& image);
  // A promotion waits only for the first offsets of a group that has moved, which may still have
  // members at the source too.
  void report_only_first_offsets();
  void report_kept_offsets(Pass& pass, const Limits& limits);
  void find_repeat_ends();
  void bound_repeats(const Limits& limits);
  std::vector<wire::OffsetCommitRequest> repeat_requests() const;
  std::vector<wire::OffsetCommitRequest> requests() const;
  void mark_all_behind() {
    for (const auto& [partition, offset] : source.committed)
      status.behind_on.insert(partition.first);
    for (const auto& [topic, index] : gone) status.behind_on.insert(topic);
    status.behind_on.insert(source.shared_topics.begin(), source.shared_topics.end());
  }
};

struct GroupSync::Limits {
  // The source has deleted or denies these, or its topic is not the one that the link has copied.
  std::set<client::TopicPartition> foreign;
  std::map<client::TopicPartition, OffsetLimit> here;
  // Later records follow these leader epochs of the source's offsets.
  std::map<EpochEnds::key_type, std::int64_t> epoch_ends;
  OffsetAnswers source_ends;    // They are read only for offsets that are beyond the mirror's end.
  OffsetAnswers source_starts;  // They are read only if an offset here is beyond that end too.
};

struct GroupSync::Pass {
  meta::Link link;
  std::set<std::string> skipped_topics;
  base::Instant began;
  HeldOffsets held;
  std::vector<admin::ListedGroup> source_groups;  // These match the link's patterns.
  std::vector<admin::ListedGroup> local_groups;   // These are all, sorted by name.
  std::vector<FollowedGroup> followed;
  std::set<std::string> used_share_groups;  // These read topics of the link at the source.
  std::vector<SkippedItem> skipped;
  bool is_complete = true;
  bool has_looked = false;
  bool lacks_first_offsets = false;
  client::FirstError errors;

  void skip(const std::string& name, std::string reason, const char* kind = "group") {
    if (skipped.size() <= kReportedSkipsMax) skipped.push_back({kind, name, std::move(reason)});
  }
  void on_source_error(client::Error error) {
    is_complete = false;
    errors.add(std::move(error));
  }
  void on_local_error(client::Error error);
};

}  // namespace broker
