// MoldauShareReceive, MoldauShareAcknowledge and MoldauShareDescribe, version 0, are Moldau's own
// APIs at the leader of a share partition. They need neither a session nor a membership.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "broker/api/handlers.h"
#include "broker/api/share/share_items.h"
#include "broker/share/core/limits.h"
#include "common/base/level.h"
#include "common/wire/msg/moldau_share_acknowledge_request.h"
#include "common/wire/msg/moldau_share_acknowledge_response.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"
#include "common/wire/msg/moldau_share_receive_request.h"
#include "common/wire/msg/moldau_share_receive_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

template <class Request>
wire::Error prepare_holder(const Context& context, const Request& request, share::Request& work) {
  if (request.holder_id.is_zero() || request.lock_duration_ms < 0) {
    return {ErrorCode::kInvalidRequest,
            "HolderId must be a random ID, and LockDurationMs must not be negative."};
  }
  const auto holder = std::make_shared<share::Holder>();
  holder->id = request.holder_id;
  holder->client_id = context.client_id.substr(0, share::limits::kClientIdBytesMax);
  holder->client_host = context.peer.host;
  work.holder = holder;
  if (request.lock_duration_ms > 0) {
    work.lock_duration = std::chrono::milliseconds(request.lock_duration_ms);
  }
  return resolve_share_items(context, work, share::AcknowledgeType::kRejectWithReason);
}

wire::Error take_delay_and_reason(const Context& context,
                                  const wire::MoldauShareAcknowledgeRequest& request,
                                  share::Request& work) {
  if (request.delay_ms == 0 && request.reason.empty()) return {};
  if (context.node.image()->level() < base::kLossLevel) {
    return {ErrorCode::kUnsupportedVersion,
            "A delay or a reason needs feature version " + std::to_string(base::kLossLevel) + "."};
  }
  if (request.delay_ms < 0 || request.delay_ms > share::limits::kDelayMsMax) {
    return {ErrorCode::kInvalidRequest, "The delay must be between 0 and " +
                                            std::to_string(share::limits::kDelayMsMax) + " ms."};
  }
  if (request.reason.size() > share::limits::kReasonBytesMax) {
    return {
        ErrorCode::kInvalidRequest,
        "The reason has more than " + std::to_string(share::limits::kReasonBytesMax) + " bytes."};
  }
  work.delay_ms = request.delay_ms;
  if (!request.reason.empty()) work.reason = std::make_shared<std::string>(request.reason);
  return {};
}

// A partition that is named twice counts once.
template <class Request>
share::Request reading_of(const Request& request, share::Request::Reading reading) {
  std::set<share::PartitionId> ids;
  for (const auto& topic : request.topics) {
    for (const std::int32_t index : topic.partitions) ids.insert({topic.topic_id, index});
  }
  share::Request work{.group = request.group_id, .reading = reading};
  work.items.reserve(ids.size());
  for (const share::PartitionId& id : ids) work.items.push_back({.id = id, .is_read = true});
  return work;
}

template <class PartitionData>
void set_own_error(PartitionData& out, wire::Error error) {
  if (error.code == share::kNotInitialized) error.code = ErrorCode::kUnknownTopicOrPartition;
  set_share_error(out.error_code, out.error_message, error);
}

void set_description(wire::MoldauShareDescribeResponse::PartitionData& out,
                     const share::Description& description) {
  out.high_watermark = description.high_watermark.value();
  if (!description.window) return;
  out.start_offset = description.window->start.value();
  out.end_offset = description.window->end.value();
  out.available_count = description.totals.available;
  out.delayed_count = description.totals.delayed;
  out.acquired_count = description.totals.acquired;
  out.acknowledged_count = description.totals.acknowledged;
  out.archiving_count = description.totals.archiving;
  out.archived_count = description.totals.archived;
  out.is_full = description.is_full;
  out.oldest_age_ms = description.oldest_age_ms.value_or(-1);
  out.removed_count = description.removed_count;
  if (!description.dead_letter_error.empty()) out.dead_letter_error = description.dead_letter_error;
  for (const share::Range& range : description.unfinished) {
    auto& entry = out.ranges.emplace_back();
    entry.first_offset = range.span.start.value();
    entry.last_offset = range.span.end.value() - 1;
    entry.delivery_state = std::to_underlying(range.state);
    entry.delivery_count = range.holder ? range.delivery_count : range.sent_count();
    if (range.until != base::Instant::max()) {
      entry.remaining_ms = std::max<std::int64_t>(
          0, std::chrono::ceil<std::chrono::milliseconds>(range.until - description.now).count());
    }
    if (range.holder == nullptr) continue;
    // A holder's ID is never shown, because it is all that an acknowledgement needs.
    if (range.holder->session != 0) entry.member_id = range.holder->member_id;
    entry.client_id = range.holder->client_id;
    entry.client_host = range.holder->client_host;
  }
}

}  // namespace

void moldau_share_receive(Context& context, const wire::MoldauShareReceiveRequest& request,
                          Reply<wire::MoldauShareReceiveResponse> reply) {
  using Reading = share::Request::Reading;
  share::Request work =
      reading_of(request, request.max_records > 0 ? Reading::kAcquire : Reading::kAwait);
  work.wait_max = share_wait_max(request.max_wait_ms);
  work.bytes_max = share_bytes_max(context, request.max_bytes);
  work.records_max = request.max_records;
  work.is_strict = true;
  if (const auto error = prepare_holder(context, request, work); error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  // The caller has to learn of a new leader or a missing permission without waiting for others.
  if (!std::ranges::all_of(work.items, [](auto& item) { return item.partition != nullptr; })) {
    work.wait_max = {};
  }
  submit_share_request(context, std::move(work), std::move(reply), [](auto& answer, auto& to) {
    wire::MoldauShareReceiveResponse response{.acquisition_lock_timeout_ms =
                                                  answer.lock_duration_ms};
    std::vector<io::FileSlice> slices;
    for (share::Item& item : answer.items) {
      if (!item.is_available && item.skipped_count == 0 && item.read_error.code == ErrorCode::kNone)
        continue;
      auto& out = add_share_partition(response, item.id);
      set_own_error(out, item.read_error);
      out.available = item.is_available;
      out.skipped_count = item.skipped_count;
      set_share_records(out, item, slices);
    }
    to(response, std::move(slices));
  });
}

// Each entry succeeds or fails by itself, also if another names the same partition. The results
// are in the order of the entries.
void moldau_share_acknowledge(Context& context, const wire::MoldauShareAcknowledgeRequest& request,
                              Reply<wire::MoldauShareAcknowledgeResponse> reply) {
  share::Request work{.group = request.group_id};
  if (const auto error = take_delay_and_reason(context, request, work);
      error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      work.items.push_back({.id = {topic.topic_id, partition.partition_index}});
      add_acknowledgements(work.items.back(), partition.acknowledgement_batches);
    }
  }
  if (work.items.size() > share::limits::kAcknowledgedEntriesMax) {
    return refuse_share_request(reply, {ErrorCode::kInvalidRequest,
                                        "The request has more than " +
                                            std::to_string(share::limits::kAcknowledgedEntriesMax) +
                                            " partition entries."});
  }
  if (const auto error = prepare_holder(context, request, work); error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  submit_share_request(context, std::move(work), std::move(reply), [](auto& answer, auto& to) {
    wire::MoldauShareAcknowledgeResponse response{.acquisition_lock_timeout_ms =
                                                      answer.lock_duration_ms};
    for (const share::Item& item : answer.items) {
      set_own_error(add_share_partition(response, item.id), item.acknowledge_error);
    }
    to(response);
  });
}

void moldau_share_describe(Context& context, const wire::MoldauShareDescribeRequest& request,
                           Reply<wire::MoldauShareDescribeResponse> reply) {
  share::Request work = reading_of(request, share::Request::Reading::kDescribe);
  work.omits_ranges = request.omits_ranges;
  if (const auto error = resolve_share_items(context, work, share::AcknowledgeType::kGap);
      error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  submit_share_request(context, std::move(work), std::move(reply), [](auto& answer, auto& to) {
    wire::MoldauShareDescribeResponse response;
    for (const share::Item& item : answer.items) {
      auto& out = add_share_partition(response, item.id);
      set_own_error(out, item.read_error);
      if (item.description != nullptr) set_description(out, *item.description);
    }
    to(response);
  });
}

}  // namespace broker::api
