// Fetch, versions 4-18: long poll, incremental sessions (KIP-227), topic ids, leader epochs and
// divergence, size limits in the order asked for. Records leave as slices of segment files.
// A follower's fetch says how far it is, reads to the end of the log instead of the high watermark,
// and is woken by what is written; with v18 also when its high watermark lags (KIP-1166).
// Records that are only in the bucket come from its cache, and a response that has others never
// waits for them.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/api/handler.h"
#include "broker/api/records/zone_meter.h"
#include "broker/fetch/fetch_session.h"
#include "broker/group/offsets/repeat.h"
#include "broker/hosting/partition_table.h"
#include "broker/link/core/repeated_records.h"
#include "broker/partition/partition.h"
#include "broker/replication/bucket/delivery.h"
#include "broker/tier/read/tiered_reader.h"
#include "common/base/timer_wheel.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"

namespace broker::transport {
class Uploader;
}

namespace broker::api {

class QuietPartitions;

void fetch(Context& context, const wire::FetchRequest& request, Reply<wire::FetchResponse> reply);
void fetch_for_gap(Context& context, const wire::FetchRequest& request,
                   Reply<wire::FetchResponse> reply);

// One Fetch from its arrival to its answer: reads, and if that is too little, waits for more until
// its deadline. On the connection's reactor only.
class FetchOperation final : public PartitionListener,
                             public std::enable_shared_from_this<FetchOperation> {
 public:
  FetchOperation(Context& context, const wire::FetchRequest& request, FetchPlan plan,
                 Reply<wire::FetchResponse> reply);
  void start();
  void on_partition_event(std::uint64_t tag, wire::ErrorCode error) override;
  // QuietPartitions calls these while the operation waits. The partition is null if it is gone.
  void include(FetchTarget& target, std::shared_ptr<Partition> partition);
  // Reads again after the events that have already been posted, so that one response has them all.
  void run_soon();

 private:
  // A connection is not read while its fetch waits, so a client that has closed it is noticed only
  // after the response. One that is still there gets an empty response and fetches again.
  static constexpr std::int32_t kWaitMsMax = 60'000;

  // One partition as this operation sees it. `target` is the session's, or the plan's own.
  struct Item {
    FetchTarget* target = nullptr;
    std::shared_ptr<Partition> partition;
    wire::ErrorCode error = wire::ErrorCode::kNone;  // before any read
    bool waiting = false;
    bool awaits_repeats = false;  // It gets neither records nor an error.
    ReadAnswer answer;
    // These records are sent instead of the answer's slice.
    std::unique_ptr<base::Bytes> rewritten;
    // It is set if there are records for a follower that replicates through the bucket.
    std::optional<transport::Delivery> delivery;
    std::vector<Gap> lost;  // A link is told of these, and of the aborted ones.
    std::vector<Gap> aborted;

    bool has_records() const { return answer.slice || (delivery && !delivery->ranges.empty()); }
    bool awaits_upload() const { return delivery && delivery->awaits_upload(); }
  };
  // The state of a fetch that accepts ranges in the bucket.
  struct Ranges {
    transport::Uploader& uploader;
    std::int64_t bytes_max;
    std::optional<transport::Route> detour;  // If it is set, all records are sent directly.
    std::uint64_t version = 0;               // of the uploads, at the last read
    std::optional<std::uint64_t> awaited_version;
    std::int64_t bytes = 0;
    bool awaits_upload = false;
  };

  void resolve(const PartitionTable::Snapshot& table);
  void fold_repeated_partitions();
  void leave_out_quiet_partitions();
  bool has_quiet_partitions() const { return plan_.session && plan_.session->has_quiet(); }
  void count_wait();
  bool is_overtaken() const;
  // Reads all partitions anew within the limits.
  void read();
  static std::optional<group::Fetcher> application_of(const Context& context);
  tier::TieredReader::Outcome on_out_of_range(Item& item, const ReadRequest& request);
  void look_up_repeats();
  tier::TieredReader::Outcome read_from_log_start(Item& item, ReadRequest request);
  void note_missing_remote();
  bool enough() const;
  base::Instant wait_end() const;
  void run();
  void run_if_parked();
  void wait_or_finish();
  void finish();
  void park();
  void stop_waiting();
  // True when the slices are in the page cache; else brings them there and runs on then.
  bool warm_up();
  bool is_throttled();
  void answer();
  void describe_losses();
  bool is_in_response(const Item& item) const;
  bool is_behind(const Item& item) const;
  static base::Offset watermark_to_pass(const Item& item);
  void tell(Item& item, wire::FetchResponse& response, std::vector<io::FileSlice>& slices);
  void accept_ranges(std::int32_t bytes_max);
  void begin_ranges();
  // Takes the slice out of the answer if its bytes go through the bucket.
  void route(Item& item, const ReadRequest& request);
  void await_upload();
  // While the fetch waits for an upload, this schedules the next read and returns true.
  bool defers_run();
  void tell_ranges(Item& item, wire::FetchResponse::PartitionData& out);

  Node& node_;
  Reactor& reactor_;
  FetchPlan plan_;
  std::int32_t session_epoch_ = 0;
  Reply<wire::FetchResponse> reply_;
  base::Instant deadline_;
  std::int64_t bytes_min_;
  std::int64_t bytes_max_;
  bool read_committed_;
  const bool omits_records_;  // The client waits for records, but wants only the offsets.
  bool by_id_;
  bool with_hints_;                                // KIP-951
  std::optional<ReadRequest::Follower> follower_;  // none: a consumer
  bool any_replica_;                               // followers may serve it (KIP-392)
  std::vector<base::BrokerId> nearby_;             // brokers in its rack that it may be sent to
  std::string listener_;
  const ZoneMeter zone_meter_;
  const Permit may_;
  const bool is_impostor_;  // it says that it follows, and is no broker
  const bool is_link_;      // Another cluster's link sends it.
  const std::optional<group::Fetcher> application_;
  // The application is below the log's start in these topics. They are looked up only once.
  std::set<std::string> passed_topics_;
  std::optional<RepeatSearch> repeats_;
  const Quota quota_;
  bool answered_ = false;
  bool parked_ = false;
  bool is_run_posted_ = false;
  std::weak_ptr<QuietPartitions> quiet_;  // Only a follower's incremental fetch has one.
  std::int64_t bytes_ = 0;
  std::int64_t throttled_bytes_ = 0;  // of bytes_, what counts against the leader's throttle
  std::optional<Ranges> ranges_;
  std::vector<Item> items_;
  base::Timer timer_;
  tier::TieredReader reader_{node_.remote_reader, reactor_.executor, [this] { run_if_parked(); }};
  std::optional<base::Instant> remote_deadline_;  // It is set once records have been missing.
  bool lacks_remote_ = false;  // The last read has found something missing from the cache.
};

}  // namespace broker::api
