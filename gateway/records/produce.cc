#include "gateway/records/produce.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "gateway/records/fetch.h"
#include "gateway/records/limits.h"
#include "gateway/records/topic_cache.h"

namespace gateway {
namespace {

// A record may name a partition that was added a moment ago.
io::Task<client::Try<SharedTopic>> topic_for(Caller& caller, std::string name,
                                             const client::Submission& submission) {
  TopicCache& cache = caller.state<TopicCache>();
  auto topic = co_await cache.find(name, true, submission.submitted_at + kTopicLookupTimeout);
  const auto is_beyond = [&](const client::OutgoingRecord& record) {
    return std::cmp_greater_equal(record.partition.value_or(0), (*topic)->partitions.size());
  };
  if (topic && std::ranges::any_of(submission.records, is_beyond)) {
    if (auto fresh = co_await cache.reload(name, true)) co_return fresh;
  }
  co_return topic;
}

Try<void> check_room(const Services& services, const SharedProducer& producer) {
  // A user can have many credentials, so each of them takes no more than it leaves free.
  const std::size_t total = services.records.unacknowledged_size;
  const std::size_t total_max = services.settings.scaled_to_memory(kUnacknowledgedSizeMax);
  const bool has_share = total < total_max && producer.unacknowledged_size >= total_max - total;
  if (has_share || producer.unacknowledged_size >= kCallerUnacknowledgedSizeMax)
    return fail(429, "Too many of your records are waiting for the brokers. Try again later.");
  if (const auto span = producer.sender.throttled_for(); span >= client::kDeliveryTimeout)
    return fail(throttled_error(span));
  if (total >= total_max)
    return fail(503, "Too many records are waiting for the brokers. Try again later.");
  return {};
}

// A topic that was deleted is created again if the brokers do that automatically.
io::Task<client::Try<SharedTopic>> reload_topic(Caller& caller, std::string name) {
  TopicCache& cache = caller.state<TopicCache>();
  auto fresh = co_await cache.reload(name, true);
  if (fresh || fresh.error().code != wire::ErrorCode::kUnknownTopicOrPartition) co_return fresh;
  co_return co_await cache.find(name, true, caller.client().now() + kTopicLookupTimeout);
}

NotProduced not_produced(const client::NotProduced& cause) {
  const auto& [error, may_be_written] = cause;
  NotProduced why{.failure = failure_of(error),
                  .is_retriable = error.retriable,
                  .may_be_written = may_be_written};
  if (error.code == wire::ErrorCode::kCorruptMessage) {
    why.failure.code = 400;
    why.is_retriable = false;
  }
  if (client::is_too_large(error.code))
    why.failure.message += " The topic's max.message.bytes limits the size of a record.";
  if (may_be_written) why.failure.message += " The record may have been written.";
  return why;
}

}  // namespace

SharedProducer::SharedProducer(Caller& caller)
    : sender(caller.client(), {.reload = [&caller](std::string name, base::Instant) {
               return reload_topic(caller, std::move(name));
             }}) {}

io::Task<Try<std::vector<ProduceResult>>> produce(Services& services, Caller& caller,
                                                  std::string topic,
                                                  std::vector<client::OutgoingRecord> records,
                                                  const http::Exchange* exchange) {
  SharedProducer& producer = caller.state<SharedProducer>();
  if (auto room = check_room(services, producer); !room) co_return std::unexpected(room.error());
  std::size_t size = 0;
  const base::WallMs now = services.clock.wall_ms();
  for (client::OutgoingRecord& record : records) {
    if (!record.timestamp) record.timestamp = now;
    size += waiting_size_of(record);
  }
  std::vector<ProduceResult> results(records.size(),
                                     std::unexpected(NotProduced{.failure = {.code = 0}}));
  const auto submission = std::make_shared<client::Submission>();
  submission->on_result = [&results](std::size_t index, const client::ProduceResult& result) {
    results[index] =
        result ? ProduceResult(*result) : std::unexpected(not_produced(result.error()));
  };
  submission->records = std::move(records);
  submission->submitted_at = caller.client().now();
  if (exchange != nullptr) submission->is_abandoned = [exchange] { return exchange->is_closed(); };

  producer.unacknowledged_size += size;
  services.records.unacknowledged_size += size;
  const auto found = co_await topic_for(caller, std::move(topic), *submission);
  if (found && !results.empty())
    co_await producer.sender.deliver(services.executor, caller.shared_from_this(), *found,
                                     submission);
  producer.unacknowledged_size -= size;
  services.records.unacknowledged_size -= size;
  // The producer may still hold the submission if the gateway is stopping.
  submission->is_abandoned = nullptr;
  submission->on_result = [](std::size_t, const client::ProduceResult&) {};
  if (!found) co_return fail(found.error());

  for (ProduceResult& result : results) {
    if (result) {
      ++services.records.produced;
    } else if (result.error().failure.code == 0) {
      result = std::unexpected(not_produced({{.what = "the gateway is stopping"}, true}));
    }
  }
  co_return results;
}

EncodingBudget::~EncodingBudget() {
  caller_.state<SharedProducer>().unacknowledged_size -= size_;
  services_.records.unacknowledged_size -= size_;
}

io::Task<Try<void>> EncodingBudget::spend(std::size_t size) {
  SharedProducer& producer = caller_.state<SharedProducer>();
  if (size_ + size > kRequestRecordsSizeMax) {
    co_return fail(413, "The encoded records take more than " +
                            std::to_string(kRequestRecordsSizeMax >> 20) +
                            " MiB. Send them in several requests.");
  }
  if (auto room = check_room(services_, producer); !room) co_return room;
  size_ += size;
  producer.unacknowledged_size += size;
  services_.records.unacknowledged_size += size;
  const base::Instant now = services_.clock.now();
  if (now - resumed_ < kTimePerTurn) co_return Try<void>();
  if (now - started_ >= kEncodingTimeMax) {
    co_return fail(503, "The records were not encoded within " +
                            std::to_string(kEncodingTimeMax.count()) +
                            " s. Send them in several requests.");
  }
  if (!co_await caller_.client().pause({})) co_return fail(client::cancelled());
  resumed_ = services_.clock.now();
  co_return Try<void>();
}

}  // namespace gateway
