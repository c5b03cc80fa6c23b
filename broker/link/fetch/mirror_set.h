// Keeps the partitions of one link's mirrors that this broker leads copied from the source. It
// finds the source's leaders, gives the partitions to fetch loops, decides what to do when one
// stops, and takes the leaders' steps of a resync and a promotion. It lives on the home executor.
// See docs/internals/links.md.
//
//   waiting --the source's metadata--> fetching --the feed stops--> waiting, after a pause
//                                          ├──out of range--> ranging --> cutting or waiting
//                                          ├──a gap after a long lag--> checking --> waiting
//                                          ├──a gap in a transaction--> asking --> waiting
//                                          └──diverged, in a resync--> cutting --> waiting
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/link/core/limits.h"
#include "broker/link/core/mirror_progress.h"
#include "broker/link/fetch/mirror_feed.h"
#include "broker/link/fetch/mirror_loops.h"
#include "broker/link/forward/forwarder.h"
#include "broker/link/link_clients.h"
#include "broker/link/sync/cluster_reads.h"
#include "common/base/backoff.h"
#include "common/client/record_calls.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"
#include "common/meta/tier/loss.h"
#include "proto/link.pb.h"

namespace broker {

class MirrorSet {
 public:
  struct Parts {
    std::shared_ptr<LinkClients> clients;
    std::shared_ptr<Forwarder> forwarder;
    std::shared_ptr<std::atomic<std::uint64_t>> mirrored_bytes;
    std::function<void()> report_soon;
  };
  // `node` and `registry` outlive it.
  MirrorSet(Node& node, const meta::Link& link, Parts parts, base::Random random,
            LoopRegistry& registry);

  // The partitions have taken the roles that the image gives them. Without a delta, it looks at
  // all.
  void on_image(const meta::Image& image, const meta::Delta* delta);
  void describe(proto::ReportLinksRequest::Link& report);
  void on_reported(const proto::ReportLinksReply& reply);
  // Ends its tasks and loops, and shuts the clients down. Afterwards it may only be destroyed.
  void stop();

 private:
  using Problem = proto::MirrorPartitionStatus::Problem;
  enum class Phase : std::uint8_t {
    kWaiting,
    kFetching,
    kPaused,    // The source's leader is known, and only asked for its end offset.
    kRanging,   // The source is being asked for its start and end offsets.
    kChecking,  // A TombstoneCheck runs, or waits for its turn.
    kAsking,    // The source is being asked for a batch, or how transactions have ended.
    kCutting,
  };
  struct Item {
    std::shared_ptr<Partition> partition;
    meta::TopicPtr topic;
    LagTracker lag;
    base::LeaderEpoch leader_epoch{-1};
    Phase phase = Phase::kWaiting;
    std::uint64_t turn = 0;    // It changes with the phase, so that late answers are recognized.
    bool needs_range = false;  // The phase is kRanging, and the source has not been asked yet.
    base::Instant retry_at{};
    base::Backoff backoff{kMirrorPauseMin, kMirrorPauseMax};
    ListedTopic::Partition source;
    int check_count = 0;  // So many checks for tombstones have passed since it last caught up.
    std::vector<std::int32_t> source_isr;
    std::vector<std::int32_t> source_replicas;
    SourceStart source_start;
    std::size_t source_partition_count = 0;  // No broker has named more during this attempt.
    std::optional<base::Instant> source_behind_since;  // Its epoch is below that of our records.
    std::shared_ptr<MirrorFeed> feed;
    Problem problem = proto::MirrorPartitionStatus::NONE;
    std::string message;
    base::LeaderEpoch needs_epoch{0};
    std::int32_t finished_attempt = 0;
    std::int32_t ranged_attempt = 0;   // This resync has compared the two logs' start offsets.
    std::int32_t emptied_attempt = 0;  // This resync has begun a new copy.
    base::Offset kept_end{INT64_MAX};  // Its truncations have left the records below this.
    // A TombstoneCheck leaves one of these: how far the copy may go on, or why it may not.
    std::shared_ptr<const CheckedTail> checked_tail;
    std::string missed;
    bool has_check_failed = false;  // Its problem stays in the status during the next one.
    std::optional<SourceGap> gap;   // The next feed may pass it.
    // The batch before this offset was compared with the source's after the last interruption.
    std::optional<base::Offset> compared_end;
    bool is_epoch_reused = false;  // The source writes other records in an epoch of the mirror's.
    bool has_lost_transaction = false;  // The source has, although the last batches may agree.
    int failed_comparisons_in_a_row = 0;
    std::int64_t skipped_count = 0;
    // These two are about the skips since the logs last agreed.
    int skips_in_a_row = 0;
    std::optional<base::Instant> groups_unread_since;
    // In a promotion, nothing has been on its way to the source since then.
    std::optional<base::Instant> idle_since;

    const meta::Mirror& mirror() const { return *topic->mirror; }
    bool is_in(meta::MirrorState state) const {
      return mirror().state == state && finished_attempt != mirror().attempt;
    }
  };
  using Items = std::map<FollowKey, Item>;
  struct Asked {
    FollowKey key;
    std::uint64_t turn = 0;
    OffsetQuestion question;
  };

  // A cut that waits until the groups' offsets beyond `kept_end` are lowered.
  struct Drop {
    Asked asked;
    base::Offset kept_end;
    TruncationReason reason;
  };

  // A cut that waits until it is known which groups miss these offsets.
  struct Skip {
    Asked asked;
    OffsetRange offsets;
  };

  // These are in mirror_set.cc.
  io::Executor& home() { return node_.reactors[0]->executor; }
  void look_at(const meta::TopicPtr& topic, std::int32_t index);
  void forget(Items::iterator at);
  void enter(Items::iterator at, Phase phase);
  Items::iterator find(const FollowKey& key, std::uint64_t turn);
  void step_soon();
  void step();
  void tend(Items::iterator at);
  std::string forwarding_obstacle(Item& item);
  bool has_finished_resync(const Item& item) const;
  bool has_finished_promotion(Item& item);
  void describe(Item& item, proto::MirrorPartitionStatus& status);

  // These are in mirror_set_source.cc.
  io::Task<void> read_metadata();
  io::Task<void> complete_metadata(wire::MetadataResponse* response);
  std::vector<std::int32_t> unconfirmed_replicas(const Item& item) const;
  io::Task<void> confirm_leaders(std::int32_t replica);
  void take_metadata(const wire::MetadataResponse& response, base::Instant asked_at);
  void take_topic(Items::iterator at, const wire::MetadataResponse::MetadataResponseTopic* topic,
                  const std::map<std::int32_t, io::Address>& brokers);
  void start_fetching(Items::iterator at, const io::Address& address);
  void start_feed(Items::iterator at, const io::Address& address);
  static Asked question_for(Items::iterator at);
  void ask_for_offsets(bool all);
  io::Task<void> read_ends(std::int32_t leader, std::vector<Asked> asked);
  void take_end(Items::iterator at, std::uint64_t turn, const client::Try<std::int64_t>& end,
                base::Instant asked_at);
  io::Task<void> read_ranges(std::vector<Asked> asked);

  // These are in mirror_set_problems.cc.
  void on_feed_stopped(const FollowKey& key, std::uint64_t turn, const FeedStop& stop);
  void on_divergence(Items::iterator at, EpochEnd source);
  void on_refusal(Items::iterator at, wire::ErrorCode error, const std::string& why);
  void on_range(Items::iterator at, OffsetRange source);
  bool is_source_behind(Items::iterator at);
  void drop(Items::iterator at, base::Offset kept_end, const TruncationReason& reason);
  io::Task<void> lower_and_cut();
  void cut(Items::iterator at, const TruncationReason& reason,
           std::optional<OffsetRange> skipped = std::nullopt);
  void on_agreed(Item& item);
  void retry(Items::iterator at, Problem problem, const std::string& message);
  void halt(Items::iterator at, Problem problem, const std::string& message);
  void set_problem(Item& item, Problem problem, const std::string& message);

  // These are in mirror_set_skips.cc.
  static bool record_source_loss(LossReports& reports, const std::shared_ptr<Partition>& partition,
                                 meta::LossKind kind, OffsetRange lost);
  void on_source_loss(Items::iterator at, FeedStop::Kind kind);
  void halt_as_truncated(Items::iterator at, const std::string& message);
  bool has_stored_truncation(Items::iterator at) const;
  bool keeps_lost_records(Items::iterator at);
  void on_gap(Items::iterator at, OffsetRange gap);
  io::Task<void> skip_gaps();
  io::Task<void> record_and_skip(Skip skip, std::optional<meta::Loss> loss);
  void on_skipped(Item& item, OffsetRange skipped);

  // These are in mirror_set_starts.cc.
  void follow_start(Item& item);
  bool awaits_start(Items::iterator at, base::Offset start);
  io::Task<void> confirm_starts();

  // These are in mirror_set_tombstones.cc.
  bool may_have_missed_tombstones(Item& item);
  void on_compacted(Items::iterator at);
  void halt_for_tombstones(Items::iterator at, const std::string& why);
  void tend_check(Items::iterator at);
  io::Task<void> check_tombstones(Items::iterator at);
  io::Task<client::Try<void>> read_for_check(Asked asked, std::shared_ptr<TombstoneCheck> check);
  struct CheckRead {
    bool is_source = true;
    base::Offset from;
    std::int32_t bytes_max = 1;
    bool is_read_committed = false;

    std::string subject() const;
  };
  using CheckAnswer = std::shared_ptr<const client::FetchAnswer>;
  std::int32_t bytes_per_check() const;
  // The answer may have an error code.
  io::Task<client::Try<CheckAnswer>> fetch_for_check(Asked asked, CheckRead read);

  // These are in mirror_set_gaps.cc.
  io::Task<void> ask_about_gap(Asked asked, SourceGap gap);
  io::Task<client::Try<void>> find_markers(Asked asked, SourceGap* gap);
  io::Task<client::Try<SourceGap::Marker>> find_marker(Asked asked, const SourceGap* gap,
                                                       SourceGap::Transaction transaction);
  // This fails unless the answer has a batch.
  io::Task<client::Try<CheckAnswer>> read_batches(Asked asked, CheckRead read);

  // These are in mirror_set_comparisons.cc.
  MirrorFeed::Comparison comparison_for(Items::iterator at);
  io::Task<void> compare_batch(Items::iterator at, base::Offset end);
  bool may_continue_unverified(Items::iterator at, base::Offset end);
  io::Task<void> compare_idle();
  io::Task<void> compare_unverified();
  bool has_reported_kept_gaps(Items::iterator at);
  void resolve_losses(Items::iterator at);
  void on_reused_epoch(Items::iterator at);

  // These are in mirror_set_batch_reads.cc.
  // It has no value if a batch is gone. A batch that cannot be read gives a storage error.
  using Difference = client::Try<std::optional<bool>>;
  io::Task<Difference> differs_before(Asked asked, base::Offset end);
  io::Task<Difference> differs_at(Asked asked, base::Offset offset, bool is_last);
  io::Task<client::Try<CheckAnswer>> fetch_batch(Asked asked, base::Offset offset, bool compacts);

  Node& node_;
  meta::Link link_;
  const Parts parts_;
  MirrorLoops loops_;
  Items items_;
  std::uint64_t last_turn_ = 0;
  std::string error_;  // It says why the source's metadata cannot be used.
  bool is_reading_metadata_ = false;
  base::Instant metadata_read_at_{};
  std::size_t completion_count_ = 0;  // It selects the broker that is asked for missing topics.
  base::Instant ends_due_at_{};
  std::set<std::int32_t> asked_leaders_;  // A request for end offsets is under way to these.
  // A promotion asks the source's replicas who leads. Each has answered a request of this time.
  std::map<std::int32_t, base::Instant> confirmed_at_;
  std::set<std::int32_t> asked_replicas_;
  std::set<FollowKey> checking_;
  std::set<std::string> topics_to_promote_;
  std::map<FollowKey, Drop> drops_;
  bool is_lowering_ = false;
  std::map<FollowKey, Skip> skips_;
  bool is_finding_readers_ = false;
  bool is_confirming_starts_ = false;
  bool is_comparing_idle_ = false;
  bool is_comparing_unverified_ = false;
  bool has_news_ = false;
  base::Timer step_timer_{[this] { step(); }};
  io::TaskScope scope_;
};

}  // namespace broker
