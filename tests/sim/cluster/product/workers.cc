#include "tests/sim/cluster/product/workers.h"

#include <chrono>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/admin/requests.h"
#include "common/base/return_if_error.h"

namespace sim::product {
namespace {

using client::Acknowledgement;

Write& job_of(const client::FetchedRecord& record, Ledger& ledger, const Features& features) {
  return features.queue_reads_committed ? ledger.find_committed(record) : ledger.find(record);
}

}  // namespace

Step Worker::step() {
  const auto topic = co_await kafka_.topic(kJobs);
  CO_RETURN_IF_ERROR(topic);
  const client::Queue queue{kWorkerGroup, std::make_shared<client::TopicInfo>(*topic)};
  if (std::exchange(subscribed_count_, 0) != topic->partitions.size())
    CO_RETURN_IF_ERROR(co_await client::try_subscribe(kafka_, queue, kafka_.deadline()));
  if (slow_job_) {
    if (!is_slow) slow_job_->type = Acknowledgement::kAccept;
    const std::vector ranges{*slow_job_};
    const auto answer = co_await client::acknowledge(kafka_, queue, ranges, {}, kafka_.deadline());
    if (!answer.results.front() || !is_slow) slow_job_.reset();
  }
  for (std::int32_t index = 0; index < std::ssize(topic->partitions); ++index)
    CO_RETURN_IF_ERROR(co_await work_on(queue, index));
  subscribed_count_ = topic->partitions.size();
  co_return client::Try<void>();
}

Step Worker::work_on(client::Queue queue, std::int32_t partition) {
  const client::QueueReceive receive{.leader = queue.topic->leader_of(partition),
                                     .partitions = {partition},
                                     .holder = base::Uuid::random(random_),
                                     .records_max = random_.chance(1, 4) ? 2 : 100,
                                     .bytes_max = 32'768,
                                     .wait = std::chrono::milliseconds(100)};
  const auto reply = co_await client::try_receive(kafka_, queue, receive);
  CO_RETURN_IF_ERROR(reply);
  std::vector<client::HeldRange> ranges;
  const auto take = [&](const client::FetchedRecord& record, std::int16_t) {
    const auto type = handle(record);
    facts_.world.trace("the worker answers " + ledger_.find(record).to_string(),
                       static_cast<std::uint64_t>(record.offset),
                       static_cast<std::uint64_t>(type.value_or(Acknowledgement::kGap)));
    if (type) ranges.push_back({receive.holder, partition, record.offset, record.offset, *type});
    if (type == Acknowledgement::kRenew) slow_job_ = ranges.back();
    return true;
  };
  for (const auto& topic : reply->body.responses) {
    for (const auto& data : topic.partitions) {
      CO_RETURN_IF_ERROR(admin::accepted(kJobs, data.error_code, data.error_message));
      const auto walk = client::walk_acquired(data.records.bytes,
                                              client::acquired_ranges_of(data.acquired_records),
                                              {.topic = kJobs, .partition = partition}, take);
      if (walk.error) facts_.wrong("a worker cannot read its jobs: " + walk.error->what);
      for (const client::OffsetRun& run : walk.runs) {
        if (run.kind != client::OffsetRun::Kind::kGap) continue;
        ranges.push_back({receive.holder, partition, run.first, run.last, Acknowledgement::kGap});
      }
    }
  }
  if (!ranges.empty()) co_await client::acknowledge(kafka_, queue, ranges, {}, kafka_.deadline());
  co_return client::Try<void>();
}

std::optional<Acknowledgement> Worker::handle(const client::FetchedRecord& record) {
  Write& job = job_of(record, ledger_, features_);
  if (*job.fate == Fate::kUncommitted) return Acknowledgement::kReject;
  if (!is_reliable) {
    if (random_.chance(1, 10)) return Acknowledgement::kReject;
    if (random_.chance(1, 10)) return Acknowledgement::kRelease;
    if (random_.chance(1, 20)) return std::nullopt;
  }
  job.is_done = true;
  return is_slow && !slow_job_ ? Acknowledgement::kRenew : Acknowledgement::kAccept;
}

Step MemberWorker::step() {
  if (!consumer_)
    consumer_.emplace(kafka_, kWorkerGroup, std::vector<std::string>{kJobs}, [](const auto&) {});
  client::Try<void> result = co_await consumer_->wait(std::chrono::milliseconds(300), 3);
  if (result) {
    result = consumer_->read([this](const client::FetchedRecord& record, std::int16_t) {
      job_of(record, ledger_, features_).is_done = true;
      return true;
    });
    consumer_->accept();
  }
  if (!result) consumer_.reset();
  co_return result;
}

Step MemberWorker::come_to_rest() {
  // After a failure, jobs are only delivered again.
  if (consumer_) std::ignore = co_await consumer_->close();
  consumer_.reset();
  co_return client::Try<void>();
}

}  // namespace sim::product
