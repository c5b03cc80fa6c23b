// Copies the partitions that one leader broker leads, over one connection: one Fetch at a time for
// all of them, in an incremental session (KIP-227). Lives on one reactor: what arrives is appended
// there, from the receive buffer, without a hop.
//
//   idle --something to follow--> asking --answer--> flushing --flushed--> asking ...
//                                   │ break, timeout, session lost: ask in full
//
// The fetch offset is the acknowledgement, so the next Fetch waits for the flush of what the last
// one brought (where the topic's durability asks for it). A partition in trouble rests by itself
// and leaves the session meanwhile; the others go on. One that is new, or has rested, must not wait
// for a long poll to end: the poll under way is given up for it.
//
// A cluster link uses the same loop to fetch from its source, as a consumer (Options::source). Its
// next Fetch waits for the commit of the response before the last one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/membership/recent_losses.h"
#include "broker/partition/follower.h"
#include "broker/partition/replication_throttle.h"
#include "broker/replication/peer_connection.h"
#include "common/base/uuid.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"

namespace broker {

namespace transport {
class Downloader;
struct Downloads;
}  // namespace transport

struct FollowKey {
  base::Uuid topic_id;
  std::int32_t partition = 0;
  friend auto operator<=>(const FollowKey&, const FollowKey&) = default;
  friend bool operator==(const FollowKey&, const FollowKey&) = default;
};

class FetchLoop final : public PartitionListener, public std::enable_shared_from_this<FetchLoop> {
 public:
  // The leader is a broker of another cluster.
  struct Source {
    PeerConnection::Foreign peer;
    base::Duration timeout{};                // A large response can take long over a slow network.
    std::shared_ptr<const void> kept_alive;  // It owns the network and the throttle.
  };
  // A source knows a topic under the same name and another ID.
  struct SourceTopic {
    std::string name;
    base::Uuid id;
  };
  struct Options {
    base::BrokerId self;
    base::BrokerId leader;
    std::function<base::BrokerEpoch()> self_epoch;  // of the registration in force; any thread
    std::int32_t partition_bytes_max = 1 << 20;     // replica.fetch.max.bytes
    // More would exceed the leader's limits on a request, so they wait for the next one.
    std::size_t request_partitions_max = 50'000;
    std::int32_t response_bytes_max = 10 << 20;                // replica.fetch.response.max.bytes
    std::int32_t bytes_min = 1;                                // replica.fetch.min.bytes
    base::Duration wait_max = std::chrono::milliseconds(500);  // replica.fetch.wait.max.ms
    base::Duration rest_first = std::chrono::milliseconds(5);  // of a partition in trouble
    base::Duration rest_most = std::chrono::seconds(1);
    std::int32_t frame_bytes_max = 100 << 20;
    ReplicationThrottle* throttle = nullptr;  // outlives the loop; null: nothing is held back
    RecentLosses* losses = nullptr;           // outlives the loop; is told of the leader's
    std::function<std::int16_t()> level;      // of the cluster; any thread
    std::optional<Source> source;
    // If it is set, the leader may leave the records in the bucket.
    std::shared_ptr<transport::Downloads> downloads;
  };
  FetchLoop(io::Executor& executor, io::Net& net, base::Diag& diag, base::Random random,
            Options options);
  ~FetchLoop() override;

  // All on the loop's executor.
  // Where the leader is; nothing: nowhere at present. `is_new_process`: it need not be let rest.
  void set_leader(std::optional<io::Address> address, bool is_new_process);
  struct Assignment {
    FollowKey key;
    std::shared_ptr<Follower> follower;
    SourceTopic source_topic;  // Only a loop with a source needs it.
    // While it returns true, the leader answers as soon as its high watermark has moved (KIP-1166).
    // That takes a second fetch for each append, so it is only for replicas that consumers read.
    std::function<bool()> has_consumers;
  };
  // To be copied from now on, or in another leader epoch than before.
  void assign(std::vector<Assignment> assignments);
  void remove(const std::vector<FollowKey>& keys);
  // No call and no callback from now on.
  void stop();

  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;

  std::size_t size() const { return items_.size(); }

 private:
  enum class Phase : std::uint8_t { kIdle, kAsking, kFlushing };
  // What the session holds of a partition.
  struct Sent {
    std::int32_t leader_epoch = -1;
    std::int64_t fetch_offset = -1;
    std::int32_t last_fetched_epoch = -1;
    std::int64_t log_start = -1;
    bool wants_one_batch = false;
    bool has_gap = false;
    CopyTerms terms;
    std::int64_t epoch_end = -1;
    std::int32_t ended_epoch = -1;
    std::int64_t high_watermark = INT64_MAX;
    friend bool operator==(const Sent&, const Sent&) = default;
  };
  struct Item {
    enum class State : std::uint8_t { kReady, kResting, kFlushing, kRepairing };
    std::shared_ptr<Follower> follower;
    std::function<bool()> has_consumers;
    std::uint64_t tag = 0;  // names this assignment in callbacks
    State state = State::kReady;
    bool throttled = false;  // what it copies counts against the throttle
    bool held_back = false;  // It waits for the throttle, or for a commit that is overdue.
    bool flushing = false;   // the next Fetch waits for its flush
    std::uint32_t failures = 0;
    base::Instant rest_until{};
    std::int64_t heard_high_watermark = -1;
    std::optional<Sent> sent;                    // none: not in the session
    std::optional<base::Offset> awaited_commit;  // A mirror is not fetched before this commit.
  };
  using Items = std::map<FollowKey, Item>;
  using Data = wire::FetchResponse::PartitionData;
  // The records of this answer are in the bucket.
  struct Referenced {
    std::uint64_t tag = 0;
    Data data;
  };

  void step();
  void go_on_soon();
  void interrupt();
  std::optional<Sent> position(Items::iterator at);
  wire::FetchRequest build();
  void add_changed(wire::FetchRequest& request);
  void add_forgotten(wire::FetchRequest& request);
  void ask();
  void address_source(wire::FetchRequest& request);
  base::Uuid own_topic_id(const wire::FetchResponse::FetchableTopicResponse& topic) const;
  void tell_all_failed(wire::ErrorCode error, const std::string& why);
  void on_answer(wire::FetchResponse* response, const io::IoError& error);
  void on_top_error(wire::ErrorCode error);
  void take(Items::iterator at, const Data& data);
  void download(std::vector<Referenced> referenced);
  void take_good(Items::iterator at, const LeaderAnswer& answer);
  void wait_for_flush(Items::iterator at, bool before_fetch);
  void note_uncommitted(const Item& item, const Followed& appended);
  void wait_for_commits();
  void on_commit_timeout();
  bool rests_until_committed(Items::iterator at);
  void repair(Items::iterator at, const TruncationRequest& request);
  void on_repaired(std::uint64_t tag, const Followed& outcome);
  void rest(Items::iterator at, const std::string& why);
  bool hold_back(Items::iterator at);
  void hold_back_for(Items::iterator at, base::Duration delay);
  void end_rests();
  void arm_rest();
  void forget(Items::iterator at);
  void drop_wait(Item& item);
  void drop_session();
  Items::iterator by_tag(std::uint64_t tag);

  io::Executor& executor_;
  base::Diag& diag_;
  base::Random random_;
  const Options options_;
  std::unique_ptr<PeerConnection> connection_;
  std::unique_ptr<transport::Downloader> downloader_;
  bool has_address_ = false;
  bool stopped_ = false;
  Phase phase_ = Phase::kIdle;
  Items items_;
  // These translate between this cluster's topic IDs and the source's IDs and names.
  std::map<base::Uuid, SourceTopic> source_topics_;
  std::map<base::Uuid, base::Uuid> own_by_id_;
  std::map<std::string, base::Uuid> own_by_name_;
  std::map<std::uint64_t, FollowKey> tags_;
  std::uint64_t next_tag_ = 1;
  FollowKey next_dirty_;           // The last request had no room for this one.
  std::set<FollowKey> dirty_;      // what the session holds of them may be old
  std::set<FollowKey> forgotten_;  // the session has them, and must not
  std::set<std::pair<base::Instant, FollowKey>> resting_;
  std::size_t flushes_awaited_ = 0;  // items whose flush the next Fetch waits for
  std::size_t in_session_ = 0;       // items with `sent`
  std::int32_t session_id_ = 0;      // 0: none
  std::int32_t session_epoch_ = 0;
  bool asked_in_full_ = false;
  std::size_t full_requests_ = 0;  // to a source
  std::uint32_t top_errors_ = 0;   // in a row
  bool step_posted_ = false;
  base::Instant asked_at_{};
  // These are the log ends, by tag, after the appends from a source since the last wait for
  // commits, and after those between the last two waits.
  std::map<std::uint64_t, base::Offset> latest_ends_;
  std::map<std::uint64_t, base::Offset> earlier_ends_;
  std::uint64_t latest_bytes_ = 0;
  base::Timer commit_timer_;
  base::Timer rest_timer_;
  base::Timer interrupt_timer_;
  base::Timer pause_timer_;  // of the whole loop
};

}  // namespace broker
