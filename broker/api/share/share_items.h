// What the handlers of the APIs at a share partition's leader have in common. Like Fetch, they
// check the topics' permissions where they look them up, because a session remembers its topics.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/handler.h"
#include "broker/share/share_partitions.h"
#include "common/wire/records.h"

namespace broker::api {

// Gives each item its partition, or else the errors that say why this broker does not serve it.
// Acknowledgements may have types up to `highest`. The error is for the whole request.
wire::Error resolve_share_items(const Context& context, share::Request& request,
                                share::AcknowledgeType highest);

// Returns the most bytes of records that a response may have.
std::int64_t share_bytes_max(const Context& context, std::int32_t asked);
base::Duration share_wait_max(std::int32_t asked_ms);
// Estimates the memory of the request while it waits.
std::size_t held_bytes_of(const share::Request& request);

// Counts the records of an answer for the metrics and the fetch quota, and returns how long the
// client has to wait. They are sent in any case, because they have been acquired.
base::Duration charge_share_records(Reactor& reactor, const Quota& quota,
                                    const share::Answer& answer);

// Runs the request, and has `respond(answer, reply)` send its answer from the connection's reactor.
// The request is cancelled if the connection ends first.
template <class Response, class Respond>
void submit_share_request(Context& context, share::Request request, Reply<Response> reply,
                          Respond respond) {
  const std::size_t bytes = held_bytes_of(request);
  const auto pending = std::make_shared<Reply<Response>>(std::move(reply));
  auto cancel = context.node.shares->submit(
      std::move(request), context.reactor.executor,
      [&reactor = context.reactor, quota = context.caller.quota(auth::QuotaKind::kFetch), pending,
       respond = std::move(respond)](share::Answer answer) {
        pending->throttle(charge_share_records(reactor, quota, answer));
        respond(answer, *pending);
      });
  pending->hold(bytes, std::move(cancel));
}

template <class Batches>
void add_acknowledgements(share::Item& item, const Batches& batches) {
  for (const auto& batch : batches) {
    item.acknowledgements.push_back({base::Offset(batch.first_offset),
                                     base::Offset(batch.last_offset), batch.acknowledge_types});
  }
}

// Sets an error of a response. Success has no message.
void set_share_error(wire::ErrorCode& code, std::optional<std::string>& message,
                     const wire::Error& error);

template <class Response>
void refuse_share_request(Reply<Response>& reply, const wire::Error& error) {
  Response response;
  set_share_error(response.error_code, response.error_message, error);
  reply(response);
}

// Adds an entry for the partition to the response. It follows the previous one if that has the
// same topic.
template <class Response>
auto& add_share_partition(Response& response, const share::PartitionId& id) {
  if (response.responses.empty() || response.responses.back().topic_id != id.topic_id) {
    response.responses.emplace_back().topic_id = id.topic_id;
  }
  auto& out = response.responses.back().partitions.emplace_back();
  out.partition_index = id.index;
  return out;
}

template <class PartitionData>
void set_share_records(PartitionData& out, share::Item& item, std::vector<io::FileSlice>& slices) {
  out.records = wire::Records::of(item.excerpt);
  if (item.batches.length > 0) {
    out.records =
        wire::Records::external(item.batches.length, static_cast<std::uint32_t>(slices.size()));
    slices.push_back(std::move(item.batches));
  }
  for (const auto& [span, count] : item.records) {
    out.acquired_records.push_back({span.start.value(), span.end.value() - 1, count});
  }
}

}  // namespace broker::api
