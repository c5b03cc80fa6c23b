#include "common/client/producer/producer.h"

#include <algorithm>

#include "common/base/return_if_error.h"
#include "common/client/partitioner.h"
#include "common/client/producer/limits.h"
#include "common/client/record_calls.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"

namespace client {
namespace {

BatchOutcome outcome_in(const PartitionAnswers<ProduceAnswer>& answers, const TopicInfo& topic,
                        std::int32_t partition, Skips skips) {
  const ProduceAnswer* answer = answers.find(topic.name, topic.id, partition);
  const auto name = [&] { return partition_name(topic.name, partition); };
  if (answer == nullptr)
    return {.error = Error{.what = name() + " is missing from the broker's response"}};
  BatchOutcome outcome{.base_offset = answer->base_offset,
                       .log_append_time = answer->log_append_time_ms};
  if (answer->error_code == wire::ErrorCode::kNone) return outcome;
  std::optional<std::string> message = answer->error_message;
  for (const auto& bad : answer->record_errors) {
    outcome.bad_records.emplace_back(bad.batch_index, bad.batch_index_error_message);
    // Where records fail one by one, the record's message says more than the batch's.
    if (bad.batch_index_error_message && (!message || skips == Skips::kAllRefused))
      message = bad.batch_index_error_message;
  }
  outcome.error = refusal(name(), answer->error_code, message);
  return outcome;
}

}  // namespace

Try<void> check_partition(const TopicInfo& topic, std::int32_t partition) {
  if (partition >= 0 && partition < std::ssize(topic.partitions)) return {};
  return std::unexpected(
      Error{.what = "topic " + topic.name + " has no partition " + std::to_string(partition),
            .hint = "its partitions are 0 to " + std::to_string(topic.partitions.size() - 1),
            .retriable = false,
            .kind = Error::Kind::kUnknownPartition});
}

Producer::Producer(Client& client, Options options)
    : client_(client), options_(std::move(options)) {
  CHECK(!options_.idempotent || options_.acks == -1);
}

void Producer::submit(const SharedTopic& topic, std::shared_ptr<Submission> submission,
                      std::size_t start) {
  RecordRun run{.submission = std::move(submission)};
  for (std::size_t i = start; i < run.submission->records.size(); ++i)
    run.indexes.push_back(static_cast<std::uint32_t>(i));
  run.submission->open_count += run.indexes.size();
  assign(*adopt(topic), run, options_.skips == Skips::kAllRefused);
}

io::Task<Try<void>> Producer::send_round(base::Instant until) {
  // With acks=0, a broker that is not the leader can only say so by closing the connection.
  bool was_closed = false;
  for (auto& [route, link] : links_) {
    if (options_.acks != 0 || link.connection == nullptr || !link.connection->is_broken()) continue;
    link.connection = nullptr;
    was_closed = true;
  }
  for (const auto& [name, topic] : topics_) {
    topic->is_stale = topic->is_stale || was_closed;
    if (topic->is_stale) CO_RETURN_IF_ERROR(co_await refresh(topic, until));
    topic->is_stale = false;
    // The caller pauses between rounds.
    for (const std::int32_t index : topic->busy) {
      topic->partitions.at(index).not_before = {};
      topic->partitions.at(index).trouble.reset();
    }
  }
  if (needs_identity()) CO_RETURN_IF_ERROR(co_await initialize(until));
  for (auto& [route, ready] : ready_partitions(Lane::kGeneral)) {
    if (co_await connect(route, until))
      send(route, std::move(ready), client_.timeout_ms(), {.deadline = until});
  }
  for (const Request& request : requests_) co_await client_.finished(request.exchange);
  take_responses();
  FirstError errors;
  for (const auto& [name, topic] : topics_) {
    for (const std::int32_t index : topic->busy) {
      if (const auto& trouble = topic->partitions.at(index).trouble) errors.add(*trouble);
    }
  }
  co_return errors.result();
}

// A broker handles the requests of a connection in order, so any response proves that it has read
// the earlier requests.
io::Task<Try<void>> Producer::drain() {
  const ConnectionOptions& names = client_.options().connection;
  const wire::ApiVersionsRequest request{.client_software_name = names.software_name,
                                         .client_software_version = names.software_version};
  const Versions versions{.max = static_cast<std::int16_t>(names.software_name.empty() ? 0 : 3)};
  for (const auto& [route, link] : std::exchange(links_, {})) {
    if (link.unconfirmed == nullptr) continue;
    const auto exchange =
        Exchange::start(link.unconfirmed, request, versions, {.deadline = client_.deadline()});
    co_await client_.finished(exchange);
    if (const Error* failure = exchange->error()) {
      Error error = *failure;
      error.hint = "records that were sent with acks=0 may be lost";
      co_return std::unexpected(std::move(error));
    }
  }
  co_return Try<void>();
}

base::Duration Producer::throttled_for() const {
  base::Duration longest{};
  for (const auto& [route, link] : links_) {
    if (link.connection != nullptr && link.connection->is_open())
      longest = std::max(longest, link.connection->throttled_for());
  }
  return longest;
}

// --- partitioning

std::shared_ptr<Producer::Topic> Producer::adopt(const SharedTopic& info) {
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

void Producer::reassign(Topic& from, Topic& to) {
  std::vector<RecordRun> runs;
  for (auto& [index, partition] : from.partitions) {
    // The records of a replaced topic wait for the answer to the batch before them.
    if (&from != &to && partition.queue.is_in_flight()) continue;
    for (RecordRun& run : partition.queue.take_unsent()) runs.push_back(std::move(run));
  }
  for (const RecordRun& run : runs) assign(to, run, false);
}

void Producer::assign(Topic& topic, const RecordRun& run, bool may_refuse) {
  Submission& submission = *run.submission;
  const auto count = static_cast<std::int32_t>(topic.info->partitions.size());
  std::map<std::int32_t, std::deque<std::uint32_t>> by_partition;
  std::optional<std::int32_t> keyless;
  for (const std::uint32_t index : run.indexes) {
    const OutgoingRecord& record = submission.records[index];
    if (!record.partition && !record.key && !keyless) keyless = sticky_partition(topic);
    const std::int32_t partition = record.partition ? *record.partition
                                   : record.key     ? partition_of_key(*record.key, count)
                                                    : *keyless;
    if (const auto exists = check_partition(*topic.info, partition)) {
      by_partition[partition].push_back(index);
    } else {
      submission.settle(index, std::unexpected(NotProduced{exists.error()}));
    }
  }
  for (auto& [index, indexes] : by_partition) {
    Partition& partition = topic.partitions.try_emplace(index, index, options_).first->second;
    if (may_refuse && partition.trouble && partition.queue.size() >= kFailingPartitionSizeMax) {
      const NotProduced why{
          {.what = partition.trouble->what, .hint = "too many records already wait for it"}};
      for (const std::uint32_t each : indexes) submission.settle(each, std::unexpected(why));
      continue;
    }
    partition.queue.add({.submission = run.submission, .indexes = std::move(indexes)});
    topic.busy.insert(index);
  }
}

std::int32_t Producer::sticky_partition(Topic& topic) {
  const auto is_healthy = [&](std::int32_t index) {
    const auto found = topic.partitions.find(index);
    return topic.info->leader_of(index) >= 0 &&
           (found == topic.partitions.end() || !found->second.trouble ||
            (found->second.queue.empty() &&
             client_.now() >= found->second.not_before + kBrokerSilenceMax));
  };
  if (topic.sticky && is_healthy(*topic.sticky)) return *topic.sticky;
  const std::size_t count = topic.info->partitions.size();
  std::vector<std::int32_t> nearby;
  for (std::size_t i = 0; client_.options().partitions_by_rack && i < count; ++i) {
    const auto index = static_cast<std::int32_t>(i);
    if (topic.info->partitions[i].is_nearby && is_healthy(index)) nearby.push_back(index);
  }
  if (!nearby.empty()) return topic.sticky.emplace(nearby[client_.random().below(nearby.size())]);
  const std::size_t start = client_.random().below(count);
  for (std::size_t step = 0; step < count; ++step) {
    topic.sticky = static_cast<std::int32_t>((start + step) % count);
    if (is_healthy(*topic.sticky)) break;
  }
  return *topic.sticky;
}

// --- preparing

io::Task<Try<void>> Producer::refresh(std::shared_ptr<Topic> topic, base::Instant until) {
  const auto fresh = co_await options_.reload(topic->info->name, until);
  CO_RETURN_IF_ERROR(fresh);
  // Records without a key need not wait for a partition that fails.
  Topic& current = *adopt(*fresh);
  for (auto& [index, partition] : current.partitions) {
    if (!partition.trouble || partition.queue.empty()) continue;
    for (const RecordRun& run : partition.queue.take_unsent()) assign(current, run, false);
  }
  co_return Try<void>();
}

io::Task<Try<void>> Producer::initialize(base::Instant until) {
  const auto reply = co_await client_.try_call<wire::InitProducerIdResponse>(
      Target::any(), wire::InitProducerIdRequest(), until, {.max = 5});
  CO_RETURN_IF_ERROR(reply);
  if (const auto code = reply->body.error_code; code != wire::ErrorCode::kNone) {
    Error error = refusal("the producer ID", code);
    if (code == wire::ErrorCode::kClusterAuthorizationFailed)
      error.hint = "the user needs the Write permission for the topic";
    co_return std::unexpected(std::move(error));
  }
  identity_ = {.id = reply->body.producer_id, .epoch = reply->body.producer_epoch};
  options_.idempotent = true;
  co_return Try<void>();
}

void Producer::bump_epoch() {
  if (identity_ && ++identity_->epoch >= INT16_MAX) identity_.reset();
}

io::Task<Try<void>> Producer::connect(Route route, base::Instant until) {
  const auto made = co_await client_.connect(Target::broker_id(route.first), until, route.second);
  links_[route].connection = made.value_or(nullptr);
  if (made) co_return Try<void>();
  for (const auto& [name, topic] : topics_) {
    for (const std::int32_t index : topic->busy) {
      if (topic->info->leader_of(index) == route.first)
        postpone(*topic, topic->partitions.at(index), made.error());
    }
  }
  co_return std::unexpected(made.error());
}

// --- sending

std::map<Producer::Route, std::vector<Producer::Sent>> Producer::ready_partitions(
    std::optional<Lane> lane) {
  std::map<Route, std::vector<Sent>> ready;
  const base::Instant now = client_.now();
  for (const auto& [name, topic] : topics_) {
    std::erase_if(topic->busy,
                  [&](std::int32_t index) { return topic->partitions.at(index).queue.empty(); });
    for (const std::int32_t index : topic->busy) {
      Partition& partition = topic->partitions.at(index);
      if (partition.queue.is_in_flight() || now < partition.not_before) continue;
      if (const std::int32_t leader = topic->info->leader_of(index); leader >= 0) {
        const Lane own = partition.is_slow ? Lane::kSlowProduce : Lane::kProduce;
        ready[{leader, lane.value_or(own)}].push_back({.topic = topic, .partition = index});
      } else {
        postpone(*topic, partition,
                 refusal(partition_name(name, index), wire::ErrorCode::kLeaderNotAvailable));
      }
    }
  }
  return ready;
}

bool Producer::send(const Route& route, std::vector<Sent> ready, std::int32_t timeout_ms,
                    Exchange::Options how) {
  // A request may not have room for all partitions, so they take turns at its front.
  std::ranges::rotate(ready, ready.begin() + static_cast<std::ptrdiff_t>(++turn_ % ready.size()));
  ProduceCall call{.request = {.acks = options_.acks, .timeout_ms = timeout_ms}};
  if (options_.codec == record::Codec::kZstd) call.versions.min = kProduceZstdSince;
  Request request{.route = route};
  for (const Sent& each : ready) {
    if (call.size >= kProduceRequestSizeMax) break;
    Topic& topic = *each.topic;
    if (topic.sticky == each.partition) topic.sticky.reset();
    PartitionQueue& queue = topic.partitions.at(each.partition).queue;
    call.add(topic.info->name, topic.info->id, each.partition,
             queue.send(identity_.value_or(ProducerIdentity())));
    request.partitions.push_back(each);
  }
  Link& link = links_.at(route);
  ++link.request_count;
  if (options_.acks == 0) link.unconfirmed = link.connection;
  how.expects_response = options_.acks != 0;
  how.size_hint = call.size;
  request.exchange = Exchange::start(link.connection, call.request, call.versions, std::move(how));
  return requests_.emplace_back(std::move(request)).partitions.size() == ready.size();
}

// --- answers

void Producer::take_responses() {
  for (Request& request : std::exchange(requests_, {})) {
    if (!request.exchange->is_finished()) {
      requests_.push_back(std::move(request));
      continue;
    }
    --links_.at(request.route).request_count;
    if (options_.acks == 0 && request.exchange->error() == nullptr) {
      for (const Sent& sent : request.partitions) settle(sent, {});
    } else if (const auto reply = request.exchange->take<wire::ProduceResponse>()) {
      const auto answers = answers_in(reply->body);
      for (const Sent& sent : request.partitions)
        settle(sent, outcome_in(answers, *sent.topic->info, sent.partition, options_.skips));
    } else {
      for (const Sent& sent : request.partitions) settle(sent, {.error = reply.error()});
    }
  }
}

void Producer::settle(const Sent& sent, const BatchOutcome& outcome) {
  using Next = PartitionQueue::Next;
  Topic& topic = *sent.topic;
  Partition& partition = topic.partitions.at(sent.partition);
  const Next next = partition.queue.settle(outcome);
  partition.trouble.reset();
  partition.is_slow = outcome.error && outcome.error->code == wire::ErrorCode::kRequestTimedOut;
  if (next == Next::kNewEpoch) bump_epoch();
  if (next == Next::kNewProducerId) identity_.reset();
  if (next != Next::kContinue) postpone(topic, partition, *outcome.error);
  if (next == Next::kRetry && !outcome.error->retriable && partition.queue.may_be_written())
    partition.trouble->what += "; an earlier attempt may have written the batch";
  if (next == Next::kNewEpoch || next == Next::kNewProducerId) partition.trouble->retriable = true;
  if (const auto current = topics_.find(topic.info->name);
      current == topics_.end() || current->second != sent.topic) {
    // Brokers that know topics only by name may have put the batch into the new topic.
    const auto successor = current == topics_.end() ? adopt(topic.info) : current->second;
    reassign(topic, *successor);
    partition.queue.fail_all({.what = "topic " + topic.info->name + " has been created again"});
  }
}

void Producer::postpone(Topic& topic, Partition& partition, Error error) {
  partition.trouble = std::move(error);
  partition.not_before = client_.now() + kPartitionRetryPause;
  topic.is_stale = true;
}

}  // namespace client
