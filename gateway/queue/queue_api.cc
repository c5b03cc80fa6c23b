#include "gateway/queue/queue_api.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/base/level.h"
#include "gateway/queue/caller_queues.h"
#include "gateway/queue/receipt.h"
#include "gateway/records/topic_cache.h"

namespace gateway {
namespace {

// The ranges of a request. A receipt that occurs twice has one range.
struct ReceiptRanges {
  std::vector<client::HeldRange> ranges;
  std::vector<std::size_t> range_of_receipt;
};

Try<ReceiptRanges> ranges_of_receipts(const std::vector<std::string>& texts,
                                      const client::Queue& queue, client::Acknowledgement type) {
  ReceiptRanges result;
  std::map<Receipt, std::size_t> seen;
  for (const std::string& text : texts) {
    const auto receipt = parse_receipt(text, queue.group, queue.topic->id);
    if (!receipt) {
      return fail(400, "Receipt " + std::to_string(result.range_of_receipt.size() + 1) +
                           " is damaged, belongs to another group or topic, or is older than the "
                           "topic. Nothing was changed.");
    }
    const auto [place, is_new] = seen.try_emplace(*receipt, result.ranges.size());
    if (is_new) {
      result.ranges.push_back(
          {receipt->holder, receipt->partition, receipt->offset, receipt->offset, type});
    }
    result.range_of_receipt.push_back(place->second);
  }
  return result;
}

bool is_unsupported_detail(const client::Try<void>& result) {
  return !result && result.error().code == wire::ErrorCode::kUnsupportedVersion;
}

// Repeats only the refused ranges, because some leaders may have taken the delay or the reason.
io::Task<void> repeat_without_detail(client::Client& kafka, client::Queue queue,
                                     std::vector<client::HeldRange> ranges,
                                     client::Acknowledgement type, base::Instant until,
                                     client::Acknowledged& done) {
  std::vector<client::HeldRange> refused;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    if (is_unsupported_detail(done.results[i])) refused.emplace_back(ranges[i]).type = type;
  }
  const client::AcknowledgeDetails none;
  const client::Acknowledged again =
      co_await client::acknowledge(kafka, std::move(queue), std::move(refused), none, until);
  for (auto next = again.results.begin(); client::Try<void> & result : done.results) {
    if (is_unsupported_detail(result)) result = *next++;
  }
}

void append_failure(Json& object, const Failure& failure) {
  append_member(object, "error_code", failure.code);
  append_member(object, "message", failure.message);
}

// Any failed receipt gives an error status, so that a client which only checks that notices it.
http::Response receipts_response(const std::vector<std::size_t>& range_of_receipt,
                                 const client::Acknowledged& done, bool is_renewal,
                                 const std::string& warning) {
  Json results = Json::array();
  std::optional<Failure> first;
  std::size_t failed_count = 0;
  for (const std::size_t range : range_of_receipt) {
    Json& result = results.emplace_back(Json::object());
    if (done.results[range]) continue;
    Failure failure = queue_failure_of(done.results[range].error());
    append_failure(result, failure);
    if (failed_count++ > 0) continue;
    if (range_of_receipt.size() > 1) {
      failure.message.insert(
          0, "Receipt " + std::to_string(results.size()) + " is the first that failed: ");
    }
    first = std::move(failure);
  }
  Json body = Json::object();
  if (first) append_failure(body, *first);
  append_member(body, "succeeded", results.size() - failed_count);
  append_member(body, "failed", failed_count);
  if (is_renewal && failed_count < results.size())
    append_member(body, "lock_ms", done.lock.count());
  if (!warning.empty()) append_member(body, "warning", warning);
  if (first) append_member(body, "results", std::move(results));
  http::Response response = json_response(body, first ? first->status() : 200);
  response.body += '\n';
  if (response.status == 503) response.headers.emplace_back("Retry-After", "1");
  return response;
}

}  // namespace

QueueApi::QueueApi(Services& services, Router& router, SchemaSource& schemas,
                   std::function<std::string()> entropy)
    : receiving_{.services = services, .schemas = schemas, .entropy = std::move(entropy)} {
  using enum client::Acknowledgement;
  const std::string queue = "/v1/topics/{topic}/queues/{group}/";
  router.add({.method = "POST", .path = queue + "receive", .access = Access::kWrite, .waits = true},
             [this](Call& call) { return post_receive(call); });
  for (const auto& [name, type] :
       {std::pair("acknowledge", kAccept), std::pair("release", kRelease),
        std::pair("reject", kReject), std::pair("renew", kRenew)}) {
    router.add({"POST", queue + name, Access::kWrite},
               [this, type](Call& call) { return post_receipts(call, type); });
  }
  services.metrics.push_back(
      {"moldau_gateway_waiting_receives", "Requests that wait for a record of a queue.",
       [this] { return static_cast<double>(receiving_.watches->waiting_count); }});
}

void QueueApi::shut_down() {
  for (const std::weak_ptr<Caller>& each : std::exchange(callers_, {})) {
    if (const auto caller = each.lock()) caller->state<CallerQueues>().shut_down();
  }
}

Try<void> QueueApi::admit(const Call& call) {
  if (const std::string& group = call.path("group");
      group.empty() || group.size() > kQueueGroupSizeMax) {
    return fail(
        400, "The ID of a group has 1 to " + std::to_string(kQueueGroupSizeMax) + " bytes here.");
  }
  if (callers_.insert(call.caller).second)
    std::erase_if(callers_, [](const auto& each) { return each.expired(); });
  return {};
}

io::Task<Answer> QueueApi::post_receive(Call& call) {
  const auto query = parse_receive_query(call.request);
  if (!query) co_return std::unexpected(query.error());
  if (const auto admitted = admit(call); !admitted) co_return std::unexpected(admitted.error());
  co_return co_await receive(receiving_, call, *query);
}

io::Task<Answer> QueueApi::post_receipts(Call& call, client::Acknowledgement type) {
  const bool is_renewal = type == client::Acknowledgement::kRenew;
  auto query = parse_receipts_query(call.request, type);
  if (!query) co_return std::unexpected(query.error());
  if (const auto admitted = admit(call); !admitted) co_return std::unexpected(admitted.error());
  const base::Instant started = call.caller->client().now();
  const auto topic = co_await call.caller->state<TopicCache>().find(call.path("topic"), false,
                                                                    started + kTopicLookupTimeout);
  if (!topic) co_return fail(topic.error());
  const client::Queue queue{.group = call.path("group"), .topic = *topic};
  auto held = ranges_of_receipts(query->receipts, queue, query->type);
  if (!held) co_return std::unexpected(held.error());
  const auto kafka = call.caller->state<CallerQueues>().borrow_client();
  const base::Instant until = started + kQueueOutageTimeout;
  client::Acknowledged done =
      co_await client::acknowledge(*kafka, queue, held->ranges, query->details, until);
  if (query->is_detail_optional && std::ranges::any_of(done.results, is_unsupported_detail)) {
    query->warning = std::string("The member ") +
                     (type == client::Acknowledgement::kReject ? "reason" : "delay") +
                     " was not applied. It needs feature version " +
                     std::to_string(base::kLossLevel) + ".";
    co_await repeat_without_detail(*kafka, queue, std::move(held->ranges), type, until, done);
  }
  co_return receipts_response(held->range_of_receipt, done, is_renewal, query->warning);
}

}  // namespace gateway
