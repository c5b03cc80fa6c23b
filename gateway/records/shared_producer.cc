#include "gateway/records/shared_producer.h"

#include <algorithm>
#include <chrono>

#include "common/client/partitioner.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "gateway/records/limits.h"

namespace gateway {
namespace {

client::Error no_such_partition(const client::TopicInfo& topic, std::int32_t partition) {
  return {.what = "topic " + topic.name + " has no partition " + std::to_string(partition),
          .hint = "its partitions are 0 to " + std::to_string(topic.partitions.size() - 1),
          .retriable = false,
          .kind = client::Error::Kind::kUnknownPartition};
}

BatchOutcome outcome_in(const wire::ProduceResponse& response, const client::TopicInfo& topic,
                        std::int32_t partition) {
  for (const auto& answered : response.responses) {
    if (answered.topic_id.is_zero() ? answered.name != topic.name : answered.topic_id != topic.id)
      continue;
    for (const auto& answer : answered.partition_responses) {
      if (answer.index != partition) continue;
      BatchOutcome outcome{.base_offset = answer.base_offset,
                           .log_append_time = answer.log_append_time_ms};
      if (answer.error_code == wire::ErrorCode::kNone) return outcome;
      std::optional<std::string> message = answer.error_message;
      for (const auto& bad : answer.record_errors) {
        outcome.bad_records.emplace_back(bad.batch_index, bad.batch_index_error_message);
        if (bad.batch_index_error_message) message = bad.batch_index_error_message;
      }
      outcome.error = client::refusal(client::partition_name(topic.name, partition),
                                      answer.error_code, message);
      return outcome;
    }
  }
  return {.error = client::Error{.what = client::partition_name(topic.name, partition) +
                                         " is missing from the broker's response"}};
}

}  // namespace

io::Task<void> SharedProducer::deliver(io::Executor& executor, SharedTopic topic,
                                       std::shared_ptr<Submission> submission) {
  executor_ = &executor;
  const auto done = std::make_shared<client::Signal>();
  ++open_count_;
  submission->finished = [this, done] {
    --open_count_;
    finished_.push_back(done);
  };
  RecordRun all{.submission = submission};
  for (std::uint32_t i = 0; i < submission->records.size(); ++i) all.indexes.push_back(i);
  assign(*adopt(topic), all, true);
  if (!std::exchange(is_running_, true)) io::spawn(run(caller_.shared_from_this()));
  wake();
  while (submission->open_count > 0 && co_await caller_.client().wait(done, std::nullopt)) {
  }
}

// --- partitioning

std::shared_ptr<SharedProducer::Topic> SharedProducer::adopt(const SharedTopic& info) {
  if (topics_.size() >= kTopicsKeptMax && !topics_.contains(info->name)) {
    std::erase_if(topics_, [](const auto& each) { return each.second->busy.empty(); });
    bump_epoch();
  }
  std::shared_ptr<Topic>& topic = topics_[info->name];
  if (topic == nullptr || topic->info->id != info->id) {
    const auto replaced = std::exchange(topic, std::make_shared<Topic>(Topic{.info = info}));
    if (replaced == nullptr) return topic;
    bump_epoch();
    for (auto& [index, partition] : replaced->partitions) {
      if (!partition.queue.is_in_flight()) partition.queue.restart();
    }
    reassign(*replaced, *topic);
  } else if (const SharedTopic before = std::exchange(topic->info, info);
             before->partitions.size() != info->partitions.size()) {
    topic->sticky.reset();
    reassign(*topic, *topic);
  }
  return topic;
}

void SharedProducer::reassign(Topic& from, Topic& to) {
  std::vector<RecordRun> runs;
  for (auto& [index, partition] : from.partitions) {
    // The records of a replaced topic wait for the answer to the batch before them.
    if (&from != &to && partition.queue.is_in_flight()) continue;
    for (RecordRun& run : partition.queue.take_unsent()) runs.push_back(std::move(run));
  }
  for (const RecordRun& run : runs) assign(to, run, false);
}

void SharedProducer::assign(Topic& topic, const RecordRun& run, bool is_new) {
  Submission& submission = *run.submission;
  const auto count = static_cast<std::int32_t>(topic.info->partitions.size());
  std::map<std::int32_t, std::deque<std::uint32_t>> by_partition;
  std::optional<std::int32_t> keyless;
  for (const std::uint32_t index : run.indexes) {
    const client::OutgoingRecord& record = submission.records[index];
    if (!record.partition && !record.key && !keyless) keyless = sticky_partition(topic);
    const std::int32_t partition = record.partition ? *record.partition
                                   : record.key     ? client::partition_of_key(*record.key, count)
                                                    : *keyless;
    if (partition >= 0 && partition < count) {
      by_partition[partition].push_back(index);
    } else {
      submission.settle(index,
                        std::unexpected(not_produced(no_such_partition(*topic.info, partition))));
    }
  }
  for (auto& [index, indexes] : by_partition) {
    Partition& partition = topic.partitions.try_emplace(index, index).first->second;
    if (is_new && partition.trouble && partition.queue.size() >= kFailingPartitionSizeMax) {
      const NotProduced why = not_produced(
          {.what = partition.trouble->what, .hint = "too many records already wait for it"});
      for (const std::uint32_t each : indexes) submission.settle(each, std::unexpected(why));
      continue;
    }
    partition.queue.add({.submission = run.submission, .indexes = std::move(indexes)});
    topic.busy.insert(index);
  }
}

std::int32_t SharedProducer::sticky_partition(Topic& topic) {
  const auto is_healthy = [&](std::int32_t index) {
    const auto found = topic.partitions.find(index);
    return topic.info->leader_of(index) >= 0 &&
           (found == topic.partitions.end() || !found->second.trouble ||
            (found->second.queue.empty() &&
             caller_.client().now() >= found->second.not_before + kBrokerSilenceMax));
  };
  if (topic.sticky && is_healthy(*topic.sticky)) return *topic.sticky;
  const std::size_t count = topic.info->partitions.size();
  const std::size_t start = caller_.client().random().below(count);
  for (std::size_t step = 0; step < count; ++step) {
    topic.sticky = static_cast<std::int32_t>((start + step) % count);
    if (is_healthy(*topic.sticky)) break;
  }
  return *topic.sticky;
}

// --- the task

// The task runs after the current turn, so that the requests of that turn share their batches.
void SharedProducer::wake() {
  if (std::exchange(*is_wake_posted_, true)) return;
  executor_->post([signal = signal_, is_posted = is_wake_posted_] {
    *is_posted = false;
    signal->notify();
  });
}

io::Task<void> SharedProducer::run(std::shared_ptr<Caller> caller) {
  client::Client& kafka = caller->client();
  do {
    if (!co_await kafka.wait(signal_, kafka.now() + kPartitionRetryPause / 2)) break;
    for (Request& request : std::exchange(requests_, {})) {
      if (request.exchange->is_finished()) {
        take_response(request);
      } else {
        requests_.push_back(std::move(request));
      }
    }
    if (kafka.now() >= expire_at_) expire();
    send_ready();
    // A request that resumes can deliver more records, so this comes last.
    for (const auto& done : std::exchange(finished_, {})) done->notify();
  } while (open_count_ > 0);
  is_running_ = false;
}

void SharedProducer::expire() {
  const base::Instant now = caller_.client().now();
  expire_at_ = now + kPartitionRetryPause;
  for (const auto& [name, topic] : topics_) {
    for (const std::int32_t index : topic->busy) {
      Partition& partition = topic->partitions.at(index);
      const auto& trouble = identity_trouble_ ? identity_trouble_ : partition.trouble;
      const client::Error cause{
          .what = client::partition_name(name, index) + " did not acknowledge the record in time",
          .hint = trouble ? trouble->what : ""};
      if (partition.queue.expire(now, cause)) bump_epoch();
    }
  }
}

void SharedProducer::bump_epoch() {
  if (identity_ && ++identity_->epoch >= INT16_MAX) identity_.reset();
}

void SharedProducer::send_ready() {
  std::map<Route, std::vector<Sent>> ready;
  std::vector<std::shared_ptr<Topic>> stale;
  const base::Instant now = caller_.client().now();
  for (const auto& [name, topic] : topics_) {
    std::erase_if(topic->busy,
                  [&](std::int32_t index) { return topic->partitions.at(index).queue.empty(); });
    for (const std::int32_t index : topic->busy) {
      Partition& partition = topic->partitions.at(index);
      if (partition.queue.is_in_flight() || now < partition.not_before) continue;
      if (const std::int32_t leader = topic->info->leader_of(index); leader >= 0) {
        const auto lane = partition.is_slow ? client::Lane::kSlowProduce : client::Lane::kProduce;
        ready[{leader, lane}].push_back({.topic = topic, .partition = index});
      } else {
        postpone(*topic, partition,
                 client::refusal(client::partition_name(name, index),
                                 wire::ErrorCode::kLeaderNotAvailable));
      }
    }
    if (topic->is_stale && !topic->is_refreshing && now >= topic->refresh_not_before)
      stale.push_back(topic);
  }
  std::vector<Route> unconnected;
  for (auto& [route, partitions] : ready) {
    Link& link = links_[route];
    if (link.connection == nullptr || !link.connection->is_open()) {
      if (!std::exchange(link.is_connecting, true)) unconnected.push_back(route);
    } else if (identity_ && link.request_count < kProduceRequestsMax) {
      // A request may not have room for all partitions, so they take turns at its front.
      const auto first = static_cast<std::ptrdiff_t>(++turn_ % partitions.size());
      std::ranges::rotate(partitions, partitions.begin() + first);
      send(route, partitions);
    }
  }
  // These tasks can end at once and then change the queues, so they start after the loops above.
  for (const Route& route : unconnected) io::spawn(connect(caller_.shared_from_this(), route));
  for (const auto& topic : stale) io::spawn(refresh(caller_.shared_from_this(), topic));
  if (!identity_ && !ready.empty() && !std::exchange(is_initializing_, true))
    io::spawn(initialize(caller_.shared_from_this()));
}

void SharedProducer::send(const Route& route, const std::vector<Sent>& ready) {
  const auto wait =
      route.second == client::Lane::kProduce ? kReplicationWait : kSlowReplicationWait;
  wire::ProduceRequest message;
  message.acks = -1;
  message.timeout_ms = static_cast<std::int32_t>(wait.count());
  client::Versions versions{.min = 3};
  Request request{.route = route};
  std::map<const Topic*, std::size_t> places;
  std::size_t size = 0;
  for (const Sent& each : ready) {
    if (size >= kProduceRequestSizeMax) {
      wake();
      break;
    }
    Topic& topic = *each.topic;
    const auto [place, is_first] = places.try_emplace(&topic, places.size());
    if (is_first)
      message.topic_data.push_back({.name = topic.info->name, .topic_id = topic.info->id});
    if (topic.info->id.is_zero()) versions.max = 12;  // Later versions name topics only by ID.
    if (topic.sticky == each.partition) topic.sticky.reset();
    const base::BytesView batch = topic.partitions.at(each.partition).queue.send(*identity_);
    message.topic_data[place->second].partition_data.push_back(
        {.index = each.partition, .records = wire::Records::of(batch)});
    size += batch.size() + topic.info->name.size() + kRecordOverhead;
    request.partitions.push_back(each);
  }
  Link& link = links_.at(route);
  ++link.request_count;
  request.exchange = client::Exchange::start(
      link.connection, message, versions,
      {.deadline = caller_.client().now() + kProduceRequestsMax * wait + kBrokerSilenceMax,
       .size_hint = size,
       .signal = signal_});
  if (request.exchange->is_finished()) wake();
  requests_.push_back(std::move(request));
}

// --- answers

void SharedProducer::take_response(Request& request) {
  --links_.at(request.route).request_count;
  const auto reply = request.exchange->take<wire::ProduceResponse>();
  for (const Sent& sent : request.partitions) {
    settle(sent, reply ? outcome_in(reply->body, *sent.topic->info, sent.partition)
                       : BatchOutcome{.error = reply.error()});
  }
}

void SharedProducer::settle(const Sent& sent, const BatchOutcome& outcome) {
  using Next = PartitionQueue::Next;
  Topic& topic = *sent.topic;
  Partition& partition = topic.partitions.at(sent.partition);
  const Next next = partition.queue.settle(outcome);
  partition.trouble.reset();
  partition.is_slow = outcome.error && outcome.error->code == wire::ErrorCode::kRequestTimedOut;
  if (next == Next::kNewEpoch) bump_epoch();
  if (next == Next::kNewProducerId) identity_.reset();
  if (next != Next::kContinue) postpone(topic, partition, *outcome.error);
  if (const auto current = topics_.find(topic.info->name);
      current == topics_.end() || current->second != sent.topic) {
    // Brokers that know topics only by name may have put the batch into the new topic.
    const auto successor = current == topics_.end() ? adopt(topic.info) : current->second;
    reassign(topic, *successor);
    partition.queue.fail_all({.what = "topic " + topic.info->name + " has been created again"});
  }
}

void SharedProducer::postpone(Topic& topic, Partition& partition, client::Error error) {
  partition.trouble = std::move(error);
  partition.not_before = caller_.client().now() + kPartitionRetryPause;
  topic.is_stale = true;
}

void SharedProducer::fail_topic(Topic& topic, const client::Error& error) {
  for (const std::int32_t index : topic.busy) {
    if (topic.partitions.at(index).queue.fail_all(error)) bump_epoch();
  }
}

// --- what the task does not wait for

io::Task<void> SharedProducer::connect(std::shared_ptr<Caller> caller, Route route) {
  client::Client& kafka = caller->client();
  const auto made = co_await kafka.connect(client::Target::broker_id(route.first),
                                           kafka.now() + kBrokerSilenceMax, route.second);
  links_.at(route).is_connecting = false;
  links_.at(route).connection = made.value_or(nullptr);
  wake();
  if (made) co_return;
  for (const auto& [name, topic] : topics_) {
    for (const std::int32_t index : topic->busy) {
      if (topic->info->leader_of(index) != route.first) continue;
      Partition& partition = topic->partitions.at(index);
      postpone(*topic, partition, made.error());
      if (!made.error().retriable && partition.queue.fail_all(made.error())) bump_epoch();
    }
  }
}

io::Task<void> SharedProducer::refresh(std::shared_ptr<Caller> caller,
                                       std::shared_ptr<Topic> topic) {
  topic->is_stale = false;
  topic->is_refreshing = true;
  TopicCache& cache = caller->state<TopicCache>();
  auto fresh = co_await cache.reload(topic->info->name, true);
  if (!fresh && fresh.error().code == wire::ErrorCode::kUnknownTopicOrPartition)
    fresh =
        co_await cache.find(topic->info->name, true, caller->client().now() + kTopicLookupTimeout);
  topic->is_refreshing = false;
  topic->refresh_not_before = caller->client().now() + kPartitionRetryPause / 2;
  wake();
  if (!fresh) {
    if (!fresh.error().retriable) fail_topic(*topic, fresh.error());
    co_return;
  }
  // Records without a key need not wait for a partition that fails.
  Topic& current = *adopt(*fresh);
  for (auto& [index, partition] : current.partitions) {
    if (!partition.trouble || partition.queue.empty()) continue;
    for (const RecordRun& run : partition.queue.take_unsent()) assign(current, run, false);
  }
}

io::Task<void> SharedProducer::initialize(std::shared_ptr<Caller> caller) {
  client::Client& kafka = caller->client();
  const auto reply = co_await kafka.try_call<wire::InitProducerIdResponse>(
      client::Target::any(), wire::InitProducerIdRequest(), kafka.now() + kBrokerSilenceMax,
      {.max = 5});
  identity_trouble_.reset();
  if (!reply) {
    identity_trouble_ = reply.error();
  } else if (const auto code = reply->body.error_code; code != wire::ErrorCode::kNone) {
    identity_trouble_ = client::refusal("the producer ID", code);
    if (code == wire::ErrorCode::kClusterAuthorizationFailed)
      identity_trouble_->hint = "the user needs the Write permission for the topic";
  } else {
    identity_ = {.id = reply->body.producer_id, .epoch = reply->body.producer_epoch};
  }
  if (identity_trouble_ && !identity_trouble_->retriable) {
    for (const auto& [name, topic] : topics_) fail_topic(*topic, *identity_trouble_);
  } else if (identity_trouble_ && !co_await kafka.pause(kPartitionRetryPause)) {
    co_return;
  }
  is_initializing_ = false;
  wake();
}

}  // namespace gateway
