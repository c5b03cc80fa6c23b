#include "gateway/subjects/topic_reader.h"

#include <algorithm>
#include <utility>

#include "common/base/backoff.h"
#include "common/base/mutant.h"
#include "common/client/batch_walk.h"
#include "common/client/offsets.h"
#include "common/client/record_calls.h"
#include "common/record/batch_view.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "common/wire/msg/metadata_request.h"
#include "gateway/subjects/limits.h"

namespace gateway {
namespace {

using Level = base::Diag::Level;

constexpr std::string_view kComponent = "schemas";

std::unexpected<client::Error> try_again(std::string why) {
  return std::unexpected(client::Error{.what = std::move(why)});
}

// A topic that one broker knows can be unknown to another for a moment.
std::unexpected<client::Error> refused(const std::string& topic, wire::ErrorCode code) {
  client::Error error = client::refusal("topic " + topic, code);
  error.retriable = code != wire::ErrorCode::kTopicAuthorizationFailed &&
                    code != wire::ErrorCode::kInvalidTopicException;
  if (code == wire::ErrorCode::kTopicAuthorizationFailed)
    error.hint = "the gateway's own user needs Read, Write, Create and DescribeConfigs on it";
  return std::unexpected(std::move(error));
}

// Returns whether compaction has removed records between `offset` and the batch's end.
bool follows_gap(const record::BatchView& batch, std::int64_t offset) {
  return batch.base_offset().value() > offset || batch.count() <= batch.last_offset_delta();
}

}  // namespace

TopicReader::TopicReader(client::Client& client, base::Diag& diag, std::string topic)
    : client_(client), diag_(diag), name_(std::move(topic)) {
  io::spawn(follow());
}

io::Task<client::Try<void>> TopicReader::catch_up(base::Instant until, WaitMode wait_mode) {
  if (wait_mode == WaitMode::kShort && has_failed_for(kStaleAnswersAfter))
    co_return std::unexpected(last_error_);
  const auto waiter = std::make_shared<Waiter>(wait_mode, round_ + 1);
  if (MUTANT("registry-shares-running-round")) waiter->round = round_;
  const auto place = waiters_.insert(waiters_.end(), waiter);
  demand_->notify();
  while (!waiter->result) {
    const auto waited = co_await client_.wait(waiter->signal, until);
    if (waiter->result || (waited && client_.now() < until)) continue;
    waiters_.erase(place);
    if (!waited) co_return waited;
    if (failing_since_) co_return std::unexpected(last_error_);
    co_return try_again("its end was not reached in time");
  }
  co_return *waiter->result;
}

void TopicReader::watch_for(std::string value) {
  watched_ = std::move(value);
  has_seen_watched_ = false;
}

bool TopicReader::has_failed_for(base::Duration span) const {
  return failing_since_ && client_.now() - *failing_since_ >= span;
}

// --- rounds

io::Task<void> TopicReader::follow() {
  base::Backoff backoff(kSchemaPauseMin, kSchemaPauseMax);
  while (true) {
    ++round_;
    const auto result = co_await read_round();
    if (!client_.retries()) co_return;
    finish_round(result);
    client::Try<void> waited;
    if (!result) {
      waited = co_await client_.pause(backoff.next(client_.random()));
    } else {
      backoff.reset();
      if (waiters_.empty())
        waited = co_await client_.wait(demand_, client_.now() + kSchemaPollInterval);
    }
    if (!waited) co_return;
  }
}

io::Task<client::Try<void>> TopicReader::read_round() {
  if (!knows_leader_) {
    if (auto found = co_await find_leader(); !found || !topic_) co_return found;
  }
  bool waits = std::ranges::count(waiters_, WaitMode::kExpectsMore, &Waiter::wait_mode) > 0;
  std::optional<std::int64_t> end;
  while (!end || next_offset_ < *end) {
    const std::int64_t before = next_offset_;
    const auto high_watermark = co_await fetch(std::exchange(waits, false));
    if (!high_watermark) co_return std::unexpected(high_watermark.error());
    if (!end) end = std::max(*high_watermark, committed_end_);
    if (next_offset_ == before && next_offset_ < *end)
      co_return try_again("its leader returns no records at offset " + std::to_string(before));
  }
  co_return client::Try<void>();
}

void TopicReader::finish_round(const client::Try<void>& result) {
  if (result) {
    if (!is_loaded_ || !reported_error_.empty()) {
      diag_.info(kComponent, "The schema registry has read its topic.",
                 {{"topic", name_}, {"schemas", std::to_string(state_.schema_count())}});
    }
    is_loaded_ = has_ever_loaded_ = true;
    failing_since_.reset();
    reported_error_.clear();
  } else {
    knows_leader_ = false;
    last_error_ = result.error();
    if (!failing_since_) failing_since_ = client_.now();
  }
  const bool is_lasting = !result && (!last_error_.retriable || has_failed_for(kStaleAnswersAfter));
  if (is_lasting && (reported_error_.empty() ||
                     (!last_error_.retriable && reported_error_ != last_error_.what))) {
    reported_error_ = last_error_.what;
    diag_.warn(kComponent, "The schema registry cannot read its topic, and keeps trying.",
               {{"topic", name_}, {"error", last_error_.what}, {"hint", last_error_.hint}});
  }
  std::vector<std::shared_ptr<client::Signal>> finished;
  std::erase_if(waiters_, [&](const std::shared_ptr<Waiter>& waiter) {
    const bool gives_up =
        is_lasting && (!last_error_.retriable || waiter->wait_mode == WaitMode::kShort);
    if (waiter->round > round_ || (!result && !gives_up)) return false;
    waiter->result = result;
    finished.push_back(waiter->signal);
    return true;
  });
  for (const auto& signal : finished) signal->notify();
}

// --- finding the topic

// After a failure it asks a random broker, because the usual one may be cut off from the others.
io::Task<client::Try<std::optional<client::TopicInfo>>> TopicReader::describe_topic() {
  client::Target target;
  if (failing_since_ && !brokers_.empty() && client_.random().chance(2, 3))
    target = client::Target::broker_id(brokers_[client_.random().below(brokers_.size())]);
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = name_;
  const auto reply = co_await client_.try_call<wire::MetadataResponse>(
      target, std::move(request), client_.now() + kSchemaAttemptTimeout, {.min = 4});
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.topics.size() != 1 || reply->body.brokers.empty())
    co_return try_again("the broker has no metadata yet");
  brokers_.clear();
  for (const auto& broker : reply->body.brokers) brokers_.push_back(broker.node_id);
  const auto& found = reply->body.topics.front();
  if (found.error_code == wire::ErrorCode::kUnknownTopicOrPartition) co_return std::nullopt;
  if (found.error_code != wire::ErrorCode::kNone) co_return refused(name_, found.error_code);
  client::TopicInfo topic{.name = name_, .id = found.topic_id};
  topic.partitions.resize(found.partitions.size());
  for (const auto& partition : found.partitions) {
    if (partition.partition_index == 0)
      topic.partitions[0] = {.leader = partition.leader_id, .leader_epoch = partition.leader_epoch};
  }
  if (topic.leader_of(0) < 0) co_return refused(name_, wire::ErrorCode::kLeaderNotAvailable);
  co_return topic;
}

// A broker's metadata can lag. The controller's does not, and it answers a trial of CreateTopics.
io::Task<client::Try<void>> TopicReader::confirm_absence() {
  wire::CreateTopicsRequest request;
  request.topics.push_back({.name = name_, .num_partitions = 1, .replication_factor = 1});
  request.timeout_ms = client::Client::leave_time_to_answer(kSchemaAttemptTimeout);
  request.validate_only = true;
  const auto reply = co_await client_.try_call<wire::CreateTopicsResponse>(
      client::Target::controller(), std::move(request), client_.now() + kSchemaAttemptTimeout,
      {.min = 1});
  if (!reply) co_return std::unexpected(reply.error());
  for (const auto& topic : reply->body.topics) {
    if (topic.error_code == wire::ErrorCode::kTopicAlreadyExists)
      co_return try_again("it exists, but the broker does not know it yet");
    if (!wire::retriable(topic.error_code)) continue;
    client_.forget_after(client::Target::controller(), {.code = topic.error_code});
    co_return refused(name_, topic.error_code);
  }
  co_return client::Try<void>();
}

io::Task<client::Try<void>> TopicReader::find_leader() {
  auto found = co_await describe_topic();
  if (!found) co_return std::unexpected(found.error());
  if (!*found) {
    if (topic_ || !waiters_.empty()) {
      if (auto confirmed = co_await confirm_absence(); !confirmed) co_return confirmed;
    }
    if (topic_)
      start_over(Level::kError, "The topic of the schemas was deleted, and with it all schemas.");
    topic_.reset();
    co_return client::Try<void>();
  }
  const client::TopicInfo topic = std::move(**found);
  if (topic_ && topic_->id != topic.id) {
    start_over(Level::kError, "The topic of the schemas was deleted and created again.");
  } else if (topic_ && topic.partitions[0].leader_epoch < topic_->partitions[0].leader_epoch &&
             !has_failed_for(kOlderEpochsAfter)) {
    co_return try_again("the broker's metadata is out of date");
  }
  topic_ = topic;
  for (const std::int64_t which : {client::kLatest, client::kEarliest}) {
    if (which == client::kEarliest && next_offset_ > 0) break;
    const auto offsets = co_await client::try_list_offsets(
        client_, topic, std::vector(1, client::OffsetQuery{.timestamp = which}), false,
        client_.now() + kSchemaAttemptTimeout);
    const auto& offset = offsets.front();
    if (!offset && offset.error().code != wire::ErrorCode::kNone)
      co_return refused(name_, offset.error().code);
    if (!offset) co_return std::unexpected(offset.error());
    (which == client::kLatest ? committed_end_ : next_offset_) = offset->value_or(0);
  }
  knows_leader_ = true;
  co_return client::Try<void>();
}

// --- reading

io::Task<client::Try<std::int64_t>> TopicReader::fetch(bool waits) {
  const client::PartitionInfo partition = topic_->partitions[0];
  const base::Uuid id = topic_->id;
  client::FetchCall call{.request = {.min_bytes = 1, .max_bytes = kSchemaFetchBytes}};
  call.request.max_wait_ms = waits ? static_cast<std::int32_t>(kWinnerWait.count()) : 0;
  call.add(name_, id,
           {.current_leader_epoch = partition.leader_epoch,
            .fetch_offset = next_offset_,
            .last_fetched_epoch = last_leader_epoch_,
            .partition_max_bytes = kSchemaFetchBytes});
  const auto reply = co_await client_.try_call<wire::FetchResponse>(
      client::Target::broker_id(partition.leader), std::move(call.request),
      client_.now() + kSchemaAttemptTimeout, call.versions, client::Lane::kFetch);
  if (!reply) co_return std::unexpected(reply.error());
  const wire::FetchResponse& body = reply->body;
  if (body.error_code != wire::ErrorCode::kNone) co_return refused(name_, body.error_code);
  const client::FetchAnswer* answer = client::answers_in(body).find(name_, id, 0);
  if (answer == nullptr) co_return try_again("its leader throttles the gateway");
  const client::FetchAnswer& data = *answer;
  if (data.error_code == wire::ErrorCode::kOffsetOutOfRange ||
      data.diverging_epoch.end_offset >= 0) {
    start_over(Level::kError,
               "The topic of the schemas has lost records, and is read again from its start.");
    co_return try_again("it was truncated");
  }
  if (data.error_code != wire::ErrorCode::kNone) co_return refused(name_, data.error_code);
  if (auto applied = apply(data.records.bytes); !applied)
    co_return std::unexpected(applied.error());
  co_return data.high_watermark;
}

// Like Confluent's registry, it reads uncommitted. The last batch of a fetch can be incomplete.
client::Try<void> TopicReader::apply(base::BytesView batches) {
  while (!batches.empty()) {
    const auto batch = record::BatchView::parse(batches);
    if (!batch && batch.error() == record::ParseError::kIncomplete) break;
    if (batch && is_loaded_ && follows_gap(*batch, next_offset_) &&
        !MUTANT("registry-misses-tombstones")) {
      start_over(Level::kInfo,
                 "Records of the schemas were compacted before the gateway read them. "
                 "They may have been deletions, so the topic is read again from its start.");
      return try_again("it is being read again");
    }
    const bool is_own = batch && batch->producer_id().value() == kSchemaProducerId;
    const auto on_record = [&](const client::FetchedRecord& record) {
      if (is_own && record.value == watched_) has_seen_watched_ = true;
      const auto problem = state_.apply({.key = record.key.value_or(""),
                                         .value = record.value,
                                         .offset = record.offset,
                                         .is_foreign = !is_own});
      if (problem) {
        diag_.warn(kComponent, "A record in the topic of the schemas is invalid. " + *problem,
                   {{"topic", name_}, {"offset", std::to_string(record.offset)}});
      }
      return true;
    };
    ++revision_;
    // The walk explains a batch that cannot be parsed.
    const auto walked = client::walk_batches(batch ? batch->bytes() : batches, next_offset_, {},
                                             {.topic = name_}, on_record);
    if (!walked) return std::unexpected(walked.error());
    if (!batch) break;
    next_offset_ = std::max(next_offset_, batch->next_offset().value());
    last_leader_epoch_ = batch->leader_epoch().value();
    if (is_own && batch->has_sequence())
      position_ = {batch->producer_epoch().value(),
                   record::add_sequence(batch->last_sequence(), 1)};
    batches = batches.subspan(batch->total_size());
  }
  return {};
}

void TopicReader::start_over(Level level, std::string_view why) {
  diag_.write(level, kComponent, why, {{"topic", name_}, {"offset", std::to_string(next_offset_)}});
  state_.clear();
  next_offset_ = committed_end_ = 0;
  last_leader_epoch_ = -1;
  position_ = {};
  is_loaded_ = false;
  ++generation_;
  ++revision_;
}

}  // namespace gateway
