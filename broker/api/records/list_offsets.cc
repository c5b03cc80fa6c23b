// ListOffsets, versions 1-11: by timestamp, and the special ones -1 latest, -2 earliest, -3 largest
// timestamp, -4 earliest local, -5 latest tiered, -6 earliest to be tiered.
//
// A leader that is new, and whose high watermark has not reached what its predecessor may have
// shown, says OFFSET_NOT_AVAILABLE (KIP-207).
#include <algorithm>
#include <memory>

#include "broker/api/handlers.h"
#include "broker/api/lookup.h"
#include "broker/api/records/catch_up.h"
#include "broker/hosting/partition_table.h"
#include "broker/limits.h"
#include "broker/partition/tier_state.h"
#include "broker/tier/read/offset_search.h"
#include "broker/tier/read/remote_reader.h"
#include "common/base/timer_wheel.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

enum Special : std::int64_t {
  kLatest = -1,
  kEarliest = -2,
  kMaxTimestamp = -3,
  kEarliestLocal = -4,
  kLatestTiered = -5,
  kEarliestPendingUpload = -6,
};

// First version that knows a special timestamp.
std::int16_t since(std::int64_t timestamp) {
  switch (timestamp) {
    case kMaxTimestamp:
      return 7;
    case kEarliestLocal:
      return 8;
    case kLatestTiered:
      return 9;
    case kEarliestPendingUpload:
      return 11;
    default:
      return 0;
  }
}

std::chrono::milliseconds timeout_of(const Context& context,
                                     const wire::ListOffsetsRequest& request) {
  if (context.version >= 10 && request.timeout_ms > 0) {
    return std::chrono::milliseconds(request.timeout_ms);
  }
  const tier::RemoteReader* reader = context.node.remote_reader;
  const std::int64_t configured =
      reader == nullptr ? 30'000 : reader->limits().list_offsets_timeout_ms;
  return std::chrono::milliseconds(std::min<std::int64_t>(configured, INT32_MAX));
}

class ListOffsetsOperation final : public std::enable_shared_from_this<ListOffsetsOperation> {
 public:
  ListOffsetsOperation(Context& context, const wire::ListOffsetsRequest& request,
                       Reply<wire::ListOffsetsResponse> reply)
      : reactor_(context.reactor),
        read_committed_(request.isolation_level == 1),
        remote_reader_(context.node.remote_reader),
        deadline_(reactor_.executor.now() + timeout_of(context, request)),
        reply_(std::move(reply)) {}

  void start(const PartitionTable::Snapshot& table, const wire::ListOffsetsRequest& request) {
    auto self = shared_from_this();
    resolve(table, request);
    timer_.on_fire([this] { on_timeout(); });
    missing_ = 1;
    for (std::size_t i = 0; i < items_.size(); ++i) begin(i);
    if (missing_ > 1) reactor_.executor.timers().set(timer_, deadline_);
    one_done();
  }

  void on_caught_up(std::size_t tag, ErrorCode error) {
    Item& item = items_[tag];
    if (answered_ || !item.waiting) return;
    item.waiting = false;
    if (error != ErrorCode::kNone) {
      item.out().error_code = error;
    } else if (item.timestamp == kLatest) {
      answer_latest(item);
    } else {
      look_up(tag);
    }
    one_done();
  }

 private:
  struct Item {
    wire::ListOffsetsResponse* response = nullptr;
    std::size_t topic = 0;
    std::size_t place = 0;
    std::int64_t timestamp = 0;
    std::shared_ptr<Partition> partition;
    bool waiting = false;
    wire::ListOffsetsResponse::ListOffsetsPartitionResponse& out() {
      return response->topics[topic].partitions[place];
    }
  };

  void resolve(const PartitionTable::Snapshot& table, const wire::ListOffsetsRequest& request) {
    for (const auto& topic : request.topics) {
      auto& out_topic = response_.topics.emplace_back();
      out_topic.name = topic.name;
      for (const auto& asked : topic.partitions) {
        auto& out = out_topic.partitions.emplace_back();
        out.partition_index = asked.partition_index;
        auto [partition, error] = find_partition(table, topic.name, asked.partition_index);
        if (partition != nullptr) {
          error = check_leader(partition->bounds(), asked.current_leader_epoch);
          if (error == ErrorCode::kNotLeaderOrFollower) partition->tiers.want_manifest();
        }
        if (asked.timestamp < kEarliestPendingUpload || reply_.version() < since(asked.timestamp)) {
          error = ErrorCode::kUnsupportedVersion;
        }
        out.error_code = error;
        if (error != ErrorCode::kNone) continue;
        items_.push_back({.response = &response_,
                          .topic = response_.topics.size() - 1,
                          .place = out_topic.partitions.size() - 1,
                          .timestamp = asked.timestamp,
                          .partition = std::move(partition)});
      }
    }
  }

  void begin(std::size_t i) {
    Item& item = items_[i];
    switch (item.timestamp) {
      case kEarliest:
        return put(item, item.partition->bounds().start, -1);
      case kEarliestLocal:
        return put(item, item.partition->bounds().local_start, -1);
      case kLatestTiered:
      case kEarliestPendingUpload:
        return answer_copied(item);
      default:
        item.waiting = true;
        ++missing_;
        return catch_up(
            item.partition, reactor_.executor,
            [self = shared_from_this(), i](ErrorCode error) { self->on_caught_up(i, error); });
    }
  }

  // Searches run elsewhere: they may read what is cold.
  void look_up(std::size_t i) {
    ++missing_;
    items_[i].waiting = true;
    unsearched_.push_back(i);
    start_searches();
  }

  // The caller holds one count of `missing_`.
  void start_searches() {
    while (searches_ < limits::kOffsetSearchesMax && next_search_ < unsearched_.size()) {
      const std::size_t i = unsearched_[next_search_++];
      if (search(i)) {
        ++searches_;
      } else {
        --missing_;
        items_[i].waiting = false;
      }
    }
  }

  // False: the item has its error.
  bool search(std::size_t i) {
    Item& item = items_[i];
    const auto bounds = item.partition->bounds();
    if (is_too_early(item, bounds)) return false;
    const base::Offset bound = read_committed_ ? bounds.last_stable : bounds.visible;
    tier::OffsetSearch::start(
        remote_reader_, reactor_.executor, item.partition,
        {.timestamp =
             item.timestamp == kMaxTimestamp ? std::nullopt : std::optional(item.timestamp),
         .end = bound,
         .deadline = deadline_},
        [self = shared_from_this(), i](const tier::OffsetSearch::Result& result) {
          self->found(i, result);
        });
    return true;
  }

  void found(std::size_t i, const tier::OffsetSearch::Result& result) {
    Item& item = items_[i];
    if (answered_ || !item.waiting) return;
    item.waiting = false;
    auto& out = item.out();
    if (!result) {
      out.error_code = result.error().code;
    } else if (*result) {
      out.offset = (*result)->offset.value();
      out.timestamp = (*result)->timestamp;
      out.leader_epoch = (*result)->leader_epoch.value();
    }
    --searches_;
    start_searches();
    one_done();
  }

  bool is_too_early(Item& item, const Partition::Bounds& bounds) {
    ErrorCode error = check_leader(bounds);
    if (error == ErrorCode::kNone && bounds.visible < bounds.epoch_start) {
      error =
          reply_.version() >= 5 ? ErrorCode::kOffsetNotAvailable : ErrorCode::kLeaderNotAvailable;
    }
    item.out().error_code = error;
    return error != ErrorCode::kNone;
  }

  // The offset stays -1 if the topic is not tiered, or the leader does not know it yet.
  void answer_copied(Item& item) {
    const TierState state = item.partition->tiers.state();
    if (!state.is_tiered) return;
    if (item.timestamp == kLatestTiered) {
      if (state.copied && *state.copied > state.start) put(item, *state.copied - 1, -1);
    } else if (state.copied || state.local_start == state.start) {
      put(item, std::max(state.copied.value_or(state.start), state.start), -1);
    }
  }

  void answer_latest(Item& item) {
    const auto bounds = item.partition->bounds();
    if (is_too_early(item, bounds)) return;
    put(item, read_committed_ ? bounds.last_stable : bounds.visible, bounds.leader_epoch.value());
  }

  void put(Item& item, base::Offset offset, std::int32_t leader_epoch) {
    auto& out = item.out();
    out.offset = offset.value();
    out.timestamp = -1;
    if (leader_epoch < 0) {
      const auto epoch =
          item.partition->try_log([&](Log& log) { return log.epochs().epoch_at(offset); });
      leader_epoch = epoch.value_or(std::nullopt).value_or(base::LeaderEpoch(-1)).value();
    }
    out.leader_epoch = leader_epoch;
  }

  void on_timeout() {
    auto self = shared_from_this();
    for (auto& item : items_) {
      if (!item.waiting) continue;
      item.waiting = false;
      item.out().error_code = ErrorCode::kRequestTimedOut;
    }
    missing_ = 1;
    one_done();
  }

  void one_done() {
    if (--missing_ > 0) return;
    answered_ = true;
    timer_.cancel();
    reply_(response_);
  }

  Reactor& reactor_;
  const bool read_committed_;
  tier::RemoteReader* const remote_reader_;
  const base::Instant deadline_;
  Reply<wire::ListOffsetsResponse> reply_;
  wire::ListOffsetsResponse response_;
  std::vector<Item> items_;
  std::vector<std::size_t> unsearched_;  // items, from next_search_ on
  std::size_t next_search_ = 0;
  std::size_t searches_ = 0;  // that are running
  std::size_t missing_ = 0;
  bool answered_ = false;
  base::Timer timer_;
};

}  // namespace

void list_offsets(Context& context, const wire::ListOffsetsRequest& request,
                  Reply<wire::ListOffsetsResponse> reply) {
  std::make_shared<ListOffsetsOperation>(context, request, std::move(reply))
      ->start(*context.node.partitions->snapshot(), request);
}

}  // namespace broker::api
