// DeleteRecords, versions 0-2 (KIP-107), advances the log start offset of partitions. The offset -1
// means the high watermark. The response is sent once the new offset survives a crash and no
// replica that may become the leader would bring the records back.
#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include "broker/api/handlers.h"
#include "broker/api/lookup.h"
#include "broker/api/records/catch_up.h"
#include "broker/api/records/request_timeout.h"
#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "common/wire/msg/delete_records_request.h"
#include "common/wire/msg/delete_records_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

constexpr std::int64_t kInvalidLowWatermark = -1;

// Returns the error that prevents the deletion, or kNone.
ErrorCode refusal(Partition& partition, std::int64_t offset) {
  if (const ErrorCode error = check_leader(partition.bounds()); error != ErrorCode::kNone) {
    return error;
  }
  // A mirror follows its source's log start offset. The response has no field for a message.
  if (partition.is_mirror()) return kMirrorIsReadOnly;
  const auto config = partition.config();
  if (offset < -1) return ErrorCode::kOffsetOutOfRange;
  return config->compacts && !config->deletes ? ErrorCode::kPolicyViolation : ErrorCode::kNone;
}

// Handles one request from its arrival to its response, on the connection's reactor.
class Deletion final : public PartitionListener, public std::enable_shared_from_this<Deletion> {
 public:
  Deletion(Context& context, Reply<wire::DeleteRecordsResponse> reply)
      : hosting_(*context.node.hosting),
        executor_(context.reactor.executor),
        reply_(std::move(reply)) {}

  void begin(const wire::DeleteRecordsRequest& request, const PartitionTable::Snapshot& table) {
    missing_ = 1;
    for (std::size_t t = 0; t < request.topics.size(); ++t) {
      response_.topics.emplace_back().name = request.topics[t].name;
      for (const auto& asked : request.topics[t].partitions) begin_one(t, asked, table);
    }
    timeout_.on_fire([this] { on_timeout(); });
    executor_.timers().set(timeout_, executor_.now() + timeout_or_default(request.timeout_ms));
    end_one();
  }

  void on_partition_event(std::uint64_t tag, ErrorCode error) override {
    if (answered_ || !items_[tag].pending) return;
    if (error != ErrorCode::kNone) refuse(items_[tag], error);
    end(items_[tag]);
  }

 private:
  using Asked = wire::DeleteRecordsRequest::DeleteRecordsPartition;
  struct Item {
    std::size_t topic;
    std::size_t at;  // This is the index among the topic's partitions in the response.
    std::shared_ptr<Partition> partition;
    bool pending = true;
  };

  auto& result(const Item& item) { return response_.topics[item.topic].partitions[item.at]; }
  void refuse(const Item& item, ErrorCode error) {
    result(item).error_code = error;
    result(item).low_watermark = kInvalidLowWatermark;
  }

  void begin_one(std::size_t topic, const Asked& asked, const PartitionTable::Snapshot& table) {
    auto& results = response_.topics[topic];
    auto& out = results.partitions.emplace_back();
    out.partition_index = asked.partition_index;
    out.low_watermark = kInvalidLowWatermark;
    if (meta::is_internal_topic(results.name)) {
      out.error_code = ErrorCode::kInvalidTopicException;
      return;
    }
    auto [partition, error] = find_partition(table, results.name, asked.partition_index);
    out.error_code = partition == nullptr ? error : refusal(*partition, asked.offset);
    if (out.error_code != ErrorCode::kNone) return;
    ++missing_;
    const std::size_t tag = items_.size();
    items_.push_back({.topic = topic, .at = results.partitions.size() - 1, .partition = partition});
    catch_up(partition, executor_,
             [self = shared_from_this(), tag, offset = asked.offset](ErrorCode) {
               self->delete_below(tag, offset);
             });
  }

  void delete_below(std::size_t tag, std::int64_t offset) {
    if (answered_) return;
    hosting_.delete_records(
        items_[tag].partition, offset == -1 ? std::nullopt : std::optional(base::Offset(offset)),
        executor_, [self = shared_from_this(), tag](ErrorCode failed, base::Offset start) {
          self->on_deleted(tag, failed, start);
        });
  }

  // The leader has deleted the records. The followers learn of it with their next fetches.
  void on_deleted(std::size_t tag, ErrorCode error, base::Offset start) {
    if (answered_) return;
    Item& item = items_[tag];
    if (error != ErrorCode::kNone) {
      refuse(item, error);
      return end(item);
    }
    result(item).low_watermark = start.value();
    if (item.partition->await_start(start, executor_, shared_from_this(), tag)) end(item);
  }

  void end(Item& item) {
    item.pending = false;
    end_one();
  }

  void end_one() {
    if (--missing_ == 0) answer();
  }

  void on_timeout() {
    auto self = shared_from_this();  // the partitions may hold the last other reference
    for (Item& item : items_) {
      if (!item.pending) continue;
      item.partition->stop_waiting(this);
      refuse(item, ErrorCode::kRequestTimedOut);
    }
    answer();
  }

  void answer() {
    if (std::exchange(answered_, true)) return;
    timeout_.cancel();
    reply_(response_);
  }

  Hosting& hosting_;
  io::Executor& executor_;
  Reply<wire::DeleteRecordsResponse> reply_;
  wire::DeleteRecordsResponse response_;
  std::vector<Item> items_;
  std::size_t missing_ = 0;
  bool answered_ = false;
  base::Timer timeout_;
};

}  // namespace

void delete_records(Context& context, const wire::DeleteRecordsRequest& request,
                    Reply<wire::DeleteRecordsResponse> reply) {
  std::make_shared<Deletion>(context, std::move(reply))
      ->begin(request, *context.node.partitions->snapshot());
}

}  // namespace broker::api
