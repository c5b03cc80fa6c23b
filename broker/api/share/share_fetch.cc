// ShareFetch and ShareAcknowledge, versions 1 and 2: the members of a share group acquire and
// acknowledge records within a share session.
#include <algorithm>
#include <map>
#include <utility>

#include "broker/api/handlers.h"
#include "broker/api/leader_hints.h"
#include "broker/api/share/share_items.h"
#include "broker/share/core/limits.h"
#include "broker/share/share_partitions.h"
#include "common/wire/msg/share_acknowledge_request.h"
#include "common/wire/msg/share_acknowledge_response.h"
#include "common/wire/msg/share_fetch_request.h"
#include "common/wire/msg/share_fetch_response.h"

namespace broker::api {
namespace {

using share::SessionRequest;
using wire::ErrorCode;
using ItemsById = std::map<share::PartitionId, share::Item>;

constexpr std::int8_t kRecordLimitMode = 1;
// A connection is not read while its request waits, so this bounds how long a closed one is kept.
constexpr std::chrono::seconds kRefusalDelayMax{5};

template <class Request>
wire::Error check_share_member(const Request& request) {
  const std::size_t size = request.member_id ? request.member_id->size() : 0;
  if (size > 0 && size <= share::limits::kMemberIdBytesMax) return {};
  return {ErrorCode::kInvalidRequest, "The member ID must have between 1 and 36 characters."};
}

wire::Error check_share_fetch(const wire::ShareFetchRequest& request) {
  if (request.is_renew_ack && (request.max_bytes != 0 || request.min_bytes != 0 ||
                               request.max_records != 0 || request.max_wait_ms != 0)) {
    return {ErrorCode::kInvalidRequest,
            "With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0."};
  }
  return check_share_member(request);
}

// A partition that is named twice has the acknowledgements of both entries.
template <class Request>
ItemsById named_share_items(const Request& request) {
  ItemsById items;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const share::PartitionId id{topic.topic_id, partition.partition_index};
      share::Item& item = items[id];
      item.id = id;
      add_acknowledgements(item, partition.acknowledgement_batches);
      item.is_named = item.is_named || !item.acknowledgements.empty();
    }
  }
  return items;
}

template <class Request>
SessionRequest session_request_of(Context& context, const Request& request) {
  std::uint64_t& connection = context.use.share_connection;
  if (connection == 0) connection = context.node.shares->number_connection();
  return {.group = *request.group_id,
          .member_id = *request.member_id,
          .epoch = request.share_session_epoch,
          .connection = connection,
          .client_id = context.client_id,
          .client_host = context.peer.host};
}

share::SessionPlan begin_share_fetch(Context& context, const wire::ShareFetchRequest& request,
                                     const ItemsById& named) {
  SessionRequest session = session_request_of(context, request);
  session.is_fetch = true;
  session.added.reserve(named.size());
  for (const auto& [id, item] : named) {
    session.added.push_back(id);
    session.has_acknowledgements = session.has_acknowledgements || item.is_named;
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t index : topic.partitions) {
      session.forgotten.push_back({topic.topic_id, index});
    }
  }
  return context.node.shares->begin_session(session);
}

template <class Request>
share::Request session_work_of(const Request& request, const share::SessionPlan& plan,
                               ItemsById items) {
  share::Request work{.group = *request.group_id,
                      .holder = plan.holder,
                      .opens_session = request.share_session_epoch == SessionRequest::kOpen,
                      .closes_session = request.share_session_epoch == SessionRequest::kClose};
  work.items.reserve(items.size());
  for (auto& [id, item] : items) {
    if (item.is_read || item.is_named) work.items.push_back(std::move(item));
  }
  return work;
}

// A session that closes must release its records even if the request is refused.
template <class Request>
wire::Error resolve_session_work(Context& context, const Request& request, share::Request& work) {
  wire::Error error = resolve_share_items(
      context, work,
      request.is_renew_ack ? share::AcknowledgeType::kRenew : share::AcknowledgeType::kReject);
  if (error.code != ErrorCode::kNone && work.closes_session) {
    context.node.shares->submit(
        {.group = work.group, .holder = work.holder, .closes_session = true},
        context.reactor.executor, [](share::Answer) {});
  }
  return error;
}

wire::Error kafka_error_of(wire::Error error) {
  if (error.code == share::kNotInitialized) error.code = ErrorCode::kUnknownServerError;
  return error;
}

void answer_share_fetch(const Node& node, std::string_view listener, share::Answer& answer,
                        Reply<wire::ShareFetchResponse>& reply) {
  wire::ShareFetchResponse response{.acquisition_lock_timeout_ms = answer.lock_duration_ms};
  std::vector<io::FileSlice> slices;
  for (share::Item& item : answer.items) {
    // Java's consumer throws when it gets this error for a fetch, although it only has to ask
    // again.
    if (item.read_error.code == ErrorCode::kCoordinatorNotAvailable) item.read_error = {};
    if (!item.is_named && item.records.empty() && item.read_error.code == ErrorCode::kNone)
      continue;
    auto& out = add_share_partition(response, item.id);
    set_share_error(out.error_code, out.error_message, kafka_error_of(item.read_error));
    set_share_error(out.acknowledge_error_code, out.acknowledge_error_message,
                    kafka_error_of(item.acknowledge_error));
    set_share_records(out, item, slices);
    if (LeaderHints::wants(out.error_code)) {
      LeaderHints(node, listener)
          .add(item.id.topic_id, {}, item.id.index, out.current_leader, response.node_endpoints);
    }
  }
  reply(response, std::move(slices));
}

}  // namespace

void share_fetch(Context& context, const wire::ShareFetchRequest& request,
                 Reply<wire::ShareFetchResponse> reply) {
  if (const wire::Error error = check_share_fetch(request); error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  ItemsById items = named_share_items(request);
  const share::SessionPlan plan = begin_share_fetch(context, request, items);
  if (plan.error.code == ErrorCode::kShareSessionLimitReached) {
    // Clients ask again at once.
    return context.reactor.after(
        std::min<base::Duration>(share_wait_max(request.max_wait_ms), kRefusalDelayMax),
        [reply = std::move(reply), error = plan.error]() mutable {
          refuse_share_request(reply, error);
        });
  }
  if (plan.error.code != ErrorCode::kNone) return refuse_share_request(reply, plan.error);
  for (const auto& [id, is_new] : plan.partitions) {
    if (request.is_renew_ack) break;
    share::Item& item = items[id];
    item.id = id;
    item.is_read = true;
    item.is_named = item.is_named || is_new;
  }
  share::Request work = session_work_of(request, plan, std::move(items));
  if (request.max_records > 0) work.reading = share::Request::Reading::kAcquire;
  work.wait_max = share_wait_max(request.max_wait_ms);
  work.bytes_max = share_bytes_max(context, request.max_bytes);
  work.bytes_min = std::min<std::int64_t>(request.min_bytes, work.bytes_max);
  work.records_max = request.max_records;
  work.is_strict = request.share_acquire_mode == kRecordLimitMode;
  work.range_records = work.is_strict ? 0 : request.batch_size;
  if (const auto error = resolve_session_work(context, request, work);
      error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  submit_share_request(
      context, std::move(work), std::move(reply),
      [&node = context.node, listener = std::string(context.listener)](auto& answer, auto& to) {
        answer_share_fetch(node, listener, answer, to);
      });
}

void share_acknowledge(Context& context, const wire::ShareAcknowledgeRequest& request,
                       Reply<wire::ShareAcknowledgeResponse> reply) {
  if (const wire::Error error = check_share_member(request); error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  const share::SessionPlan plan =
      context.node.shares->begin_session(session_request_of(context, request));
  if (plan.error.code != ErrorCode::kNone) return refuse_share_request(reply, plan.error);
  ItemsById items = named_share_items(request);
  for (auto& [id, item] : items) item.is_named = true;
  share::Request work = session_work_of(request, plan, std::move(items));
  if (const auto error = resolve_session_work(context, request, work);
      error.code != ErrorCode::kNone) {
    return refuse_share_request(reply, error);
  }
  submit_share_request(
      context, std::move(work), std::move(reply),
      [&node = context.node, listener = std::string(context.listener)](auto& answer, auto& to) {
        wire::ShareAcknowledgeResponse response{.acquisition_lock_timeout_ms =
                                                    answer.lock_duration_ms};
        for (const share::Item& item : answer.items) {
          auto& out = add_share_partition(response, item.id);
          set_share_error(out.error_code, out.error_message,
                          kafka_error_of(item.acknowledge_error));
          if (!LeaderHints::wants(out.error_code)) continue;
          LeaderHints(node, listener)
              .add(item.id.topic_id, {}, item.id.index, out.current_leader,
                   response.node_endpoints);
        }
        to(response);
      });
}

}  // namespace broker::api
