#include "broker/api/records/produce.h"

#include <algorithm>
#include <utility>

#include "broker/api/leader_hints.h"
#include "broker/api/records/produce_held.h"
#include "broker/api/records/request_timeout.h"
#include "broker/hosting/partition_table.h"
#include "broker/limits.h"
#include "broker/node/stats.h"
#include "common/base/crc32c.h"
#include "common/base/mutant.h"
#include "common/config/tier_config.h"
#include "common/meta/tier/transport.h"
#include "common/record/batch_view.h"
#include "common/record/validate.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kAcksAll = -1;

// Through the bucket, followers are hundreds of milliseconds behind, so with acks=1 every election
// would lose acknowledged records. Such topics therefore treat it as acks=all.
bool needs_all_acks(const Node& node, std::int16_t acks, const TopicPartitions* topic) {
  if (acks != 1 || node.tiering == nullptr || topic == nullptr) return acks == kAcksAll;
  const auto image = node.image();
  const meta::Topic* known = image->topic(topic->id);
  return known != nullptr &&
         meta::replicates_through_bucket(*known, node.config.tier->replication_transport);
}

// The only client that may write to internal topics (Kafka's own tools set it).
constexpr std::string_view kInternalClient = "__admin_client";
// To read compressed records costs more than all else that is done with them. A writer that packs
// them wrongly does so from the beginning: its first requests on a connection are read whole, then
// one of many.
constexpr std::uint32_t kReadAtFirst = 16;
constexpr std::uint32_t kReadOneOf = 64;
// A run is appended in parts once its converted batches, which may be far longer than they came,
// take this much.
constexpr std::size_t kRewrittenPerRunBytes = 16 << 20;

}  // namespace

std::shared_ptr<ProduceOperation> ProduceOperation::parse(Context& context, wire::Reader& body,
                                                          PendingReply reply) {
  auto operation = std::make_shared<ProduceOperation>(context, std::move(reply));
  if (!operation->request_.decode(body, context.version)) {
    operation->reply_.forget();
    return nullptr;
  }
  return operation;
}

ProduceOperation::ProduceOperation(Context& context, PendingReply reply)
    : reads_all_(context.use.produces < kReadAtFirst || context.use.produces % kReadOneOf == 0),
      node_(context.node),
      reactor_(context.reactor),
      use_(context.use),
      arrived_(context.reactor.executor.now()),
      may_(context.may),
      client_id_(context.client_id),
      listener_(context.listener),
      reply_(std::move(reply.target), reply.slot, reply.correlation_id, reply.version) {
  ++context.use.produces;
}

void ProduceOperation::refuse(Item& item, ErrorCode error, std::string message) {
  item.append.error = error;
  item.append.message = std::move(message);
}

void ProduceOperation::reject(Item& item, record::ValidateError error) {
  refuse(item, error.code, std::move(error.message));
  for (auto& bad : error.records) {
    if (++record_error_count_ > limits::kRecordErrorsPerRequestMax) break;
    item.record_errors.push_back(
        {.batch_index = bad.index, .batch_index_error_message = std::move(bad.message)});
  }
}

void ProduceOperation::inspect(Node& node) {
  const auto table = node.partitions->snapshot();
  const bool by_id = reply_.version() >= 13;
  std::size_t count = 0;
  for (const auto& topic : request_.topic_data) count += topic.partition_data.size();
  items_.reserve(count);
  const bool owns_id = !request_.transactional_id || may_.transaction(*request_.transactional_id);
  std::uint64_t bytes = 0;
  for (std::size_t t = 0; t < request_.topic_data.size(); ++t) {
    auto& topic = request_.topic_data[t];
    const TopicPartitions* found = by_id ? table->find(topic.topic_id) : table->find(topic.name);
    const bool writes = (by_id && found == nullptr) || may_.topic(by_id ? found->name : topic.name);
    const bool acks_all = needs_all_acks(node, request_.acks, found);
    for (auto& data : topic.partition_data) {
      Item& item = items_.emplace_back();
      item.append.acks_all = acks_all;
      item.topic = t;
      item.index = data.index;
      // The frame belongs to this connection until the run is over: stamping it in place is the
      // point.
      item.append.batch = {const_cast<std::byte*>(data.records.bytes.data()),
                           data.records.bytes.size()};
      bytes += data.records.size();
      if (!owns_id || !writes) {
        refuse(item, owns_id ? ErrorCode::kTopicAuthorizationFailed
                             : ErrorCode::kTransactionalIdAuthorizationFailed);
      } else if (request_.acks != 0 && request_.acks != 1 && request_.acks != kAcksAll) {
        refuse(item, ErrorCode::kInvalidRequiredAcks);
      } else if (found == nullptr) {
        refuse(item, by_id ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition);
      } else if (meta::is_internal_topic(found->name) && client_id_ != kInternalClient) {
        refuse(item, ErrorCode::kInvalidTopicException,
               found->name + " is an internal topic that only brokers may write to");
      } else if (data.index < 0 ||
                 static_cast<std::size_t>(data.index) >= found->partitions.size()) {
        refuse(item, ErrorCode::kUnknownTopicOrPartition);
      } else if (found->partitions[static_cast<std::size_t>(data.index)] == nullptr) {
        refuse(item, ErrorCode::kNotLeaderOrFollower);
      } else {
        item.partition = found->partitions[static_cast<std::size_t>(data.index)];
        check_batch(node, item);
      }
    }
  }
  reactor_.stats->zones.add(ZoneTraffic::Cause::kProduce, Zone::kUnknown, bytes,
                            reactor_.executor.now());
}

void ProduceOperation::admit() {
  for (Item& item : items_) {
    if (item.append.error == ErrorCode::kNone) {
      admit_batch(item);
    } else if (item.is_checked && !item.partition->is_mirror()) {
      begin_despite_rejection(item);
    }
    if (!item.unverified) track_refusal(item);  // take_verdict() does it in their order.
  }
}

void ProduceOperation::track_refusal(Item& item) {
  const ErrorCode error = item.append.error;
  if ((error == ErrorCode::kNone && use_.refused.empty()) || item.forwarded ||
      MUTANT("batches-overtake-refused-ones"))
    return;
  const auto batch = record::BatchView::parse(item.append.batch);
  if (!batch || !batch->has_producer_id()) return;
  const auto& topic = request_.topic_data[item.topic];
  const RefusedBatches::Key key{
      batch->producer_id(), batch->producer_epoch(),
      base::crc32c(base::as_bytes(topic.name)) ^ static_cast<std::uint32_t>(topic.topic_id.low),
      item.index, batch->is_transactional()};
  const base::Instant now = reactor_.executor.now();
  item.append.follows_refused = use_.refused.follows_refused(key, batch->base_sequence(), now);
  if (wire::retriable(error)) use_.refused.note(key, batch->base_sequence(), now);
}

void ProduceOperation::check_batch(Node& node, Item& item) {
  // A request may not grow beyond the size that it could have had uncompressed.
  if (std::cmp_greater(rewritten_bytes_, node.config.socket_request_max_bytes)) {
    return refuse(item, ErrorCode::kMessageTooLarge,
                  "the request exceeds socket.request.max.bytes once its batches are converted to "
                  "the topics' compression.type");
  }
  const auto config = item.partition->config();
  auto options = config->validate_options(reply_.version(), node.clock.wall_ms());
  std::optional<record::SchemaIds> ids;
  // Only the restore is served then, and the old cluster has accepted its records.
  if (node.restoring.load(std::memory_order_relaxed)) [[unlikely]] {
    options.timestamp_before_max_ms = options.timestamp_after_max_ms = INT64_MAX;
    options.batch_bytes_max = INT32_MAX;
    options.decompressed_bytes_max = record::ValidateOptions().decompressed_bytes_max;
    options.codec.reset();
  } else if (config->schemas.is_on()) {
    options.schema_ids = &ids.emplace(config->schemas.checks_keys, config->schemas.checks_values);
  }
  options.check_every_record = reads_all_;
  item.is_checked = true;
  auto checked = record::validate_produce(item.append.batch, options);
  if (!checked) return reject(item, std::move(checked.error()));
  if (ids) {
    item.schemas = ids->take();
    item.has_schemas = has_schemas_ = true;
  }
  if (!checked->rewritten.empty()) {
    item.append.rewritten = std::move(checked->rewritten);
    item.append.batch = item.append.rewritten;
    rewritten_bytes_ += item.append.rewritten.size();
  }
}

void ProduceOperation::admit_batch(Item& item) {
  const auto view = *record::BatchView::parse(item.append.batch);
  item.append.acks_none = request_.acks == 0;
  reactor_.stats->batches_in.add(1);
  reactor_.stats->records_in.add(static_cast<std::uint64_t>(view.count()));
  if (item.partition->mirror.is_linked() && is_taken_by_link(item, view)) return;
  item.fit = !view.is_transactional() || !needs_verification(item, view);
}

void run_produce_operations(Node& node, std::span<const std::shared_ptr<ProduceOperation>> run) {
  if (HeldProduces::hold_behind_others(run)) return;
  const std::size_t done = ProduceOperation::run_until_held(node, run, nullptr);
  if (done < run.size()) HeldProduces::hold(run.subspan(done));
}

std::size_t ProduceOperation::run_until_held(Node& node,
                                             std::span<const std::shared_ptr<ProduceOperation>> run,
                                             HeldProduces* holder) {
  const auto now = node.clock.wall_ms();
  const std::size_t total = run.size();
  for (bool is_held = false; !run.empty() && !is_held;) {
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < run.size() && bytes < kRewrittenPerRunBytes; ++count) {
      ProduceOperation& operation = *run[count];
      if (operation.items_.empty()) operation.inspect(node);
      is_held = operation.has_schemas_ && !HeldProduces::judge(operation, holder);
      if (is_held) break;
      operation.admit();
      bytes += operation.rewritten_bytes_;
    }
    append_all(run.first(count), now);
    for (const auto& operation : run.first(count)) {
      for (auto& item : operation->items_) {
        if (item.fit && item.append.error != ErrorCode::kNone) operation->track_refusal(item);
      }
    }
    for (const auto& operation : run.first(count)) operation->await_or_answer();
    run = run.subspan(count);
  }
  return total - run.size();
}

void ProduceOperation::append_all(std::span<const std::shared_ptr<ProduceOperation>> run,
                                  base::WallMs now) {
  if (run.size() == 1 && run[0]->items_.size() == 1) {
    auto& item = run[0]->items_[0];
    if (item.fit) item.partition->append(item.append, now);
  } else {
    struct Append {
      Partition* partition;
      std::size_t arrival;  // batches of one partition keep their order
      BatchAppend* batch;
    };
    std::vector<Append> appends;
    for (const auto& operation : run) {
      for (auto& item : operation->items_) {
        if (item.fit) appends.push_back({item.partition.get(), appends.size(), &item.append});
      }
    }
    std::ranges::sort(appends, {}, [](const Append& each) {
      return std::tuple(each.partition->topic_id(), each.partition->index(), each.arrival);
    });
    std::vector<BatchAppend*> group;
    for (std::size_t i = 0; i < appends.size();) {
      group.clear();
      Partition* partition = appends[i].partition;
      for (; i < appends.size() && appends[i].partition == partition; ++i) {
        group.push_back(appends[i].batch);
      }
      partition->append(group, now);
    }
  }
}

std::size_t ProduceOperation::kept_bytes() const {
  std::size_t bytes = sizeof(*this) + client_id_.size() + forwarded_bytes_;
  if (request_.transactional_id) bytes += request_.transactional_id->size();
  for (const auto& topic : request_.topic_data) bytes += sizeof(topic) + topic.name.size();
  for (const Item& item : items_) {
    bytes += sizeof(item) + sizeof(wire::ProduceRequest::PartitionProduceData) +
             item.append.message.size() + item.append.rewritten.size();
  }
  return bytes;
}

void ProduceOperation::await_or_answer() {
  for (Item& item : items_) {
    // The topic has become a mirror since the check. The next attempt may be forwarded.
    if (item.fit && item.append.error == kMirrorIsReadOnly && item.partition->is_mirror())
      item.append.error = ErrorCode::kNotLeaderOrFollower;
    if (item.unverified || item.append.rewritten.empty()) continue;
    item.append.batch = {};
    item.append.rewritten = base::Bytes();
  }
  if (unverified_ > 0) {
    reply_.hold(kept_bytes());
    return stand_in_line();
  }
  // Forwarded batches keep their request open even so, which limits how many a client can send.
  if (request_.acks == 0) return forwarded_ > 0 ? reply_.hold(kept_bytes()) : answer_if_complete();
  for (std::size_t i = 0; i < items_.size(); ++i) {
    Item& item = items_[i];
    if (!item.append.acks_all || !item.fit || item.append.error != ErrorCode::kNone) continue;
    if (!item.partition->await_committed(item.append.end_offset, reactor_.executor,
                                         shared_from_this(), i)) {
      item.waiting = true;
      ++waiting_;
    }
  }
  if (waiting_ == 0 && forwarded_ == 0) return answer();
  reply_.hold(kept_bytes());
  timeout_.on_fire([this] { on_timeout(); });
  reactor_.executor.timers().set(timeout_,
                                 reactor_.executor.now() + timeout_or_default(request_.timeout_ms));
}

void ProduceOperation::on_partition_event(std::uint64_t tag, ErrorCode error) {
  Item& item = items_[tag];
  if (std::exchange(item.in_line, false)) {
    if (--in_line_ == 0 || error != ErrorCode::kNone) on_turn(error);
    return;
  }
  if (answered_ || !std::exchange(item.waiting, false)) return;
  if (error != ErrorCode::kNone) refuse(item, error);
  --waiting_;
  answer_if_complete();
}

void ProduceOperation::answer_if_complete() {
  if (waiting_ > 0 || forwarded_ > 0 || unverified_ > 0) return;
  if (request_.acks == 0) return answer_without_response();
  answer();
}

void ProduceOperation::on_timeout() {
  auto self = shared_from_this();  // the partitions may hold the last other reference
  for (auto& item : items_) {
    if (!item.waiting && !item.forwarded) continue;
    item.partition->stop_waiting(this);
    refuse(item, ErrorCode::kRequestTimedOut);
  }
  answer();
}

void ProduceOperation::answer_without_response() {
  answered_ = true;
  for (const auto& item : items_) {
    // New metadata would not help with a schema, and closing would lose other topics' records.
    if (item.append.error == ErrorCode::kNone || item.has_failed_validation) continue;
    // The client waits for nothing: closing is the only way to tell it (as Kafka does).
    const std::string topic = request_.topic_data[item.topic].name;
    return reply_.close_connection("Produce with acks=0 to " + topic + "-" +
                                   std::to_string(item.index) +
                                   " failed: " + std::string(wire::name(item.append.error)));
  }
  reply_.silently();
}

// Says who leads (KIP-951).
void ProduceOperation::hint(const Item& item, wire::ProduceResponse& response,
                            wire::ProduceResponse::PartitionProduceResponse& out) const {
  if (reply_.version() < 10 || !LeaderHints::wants(out.error_code)) return;
  const auto& topic = response.responses[item.topic];
  LeaderHints(node_, listener_)
      .add(topic.topic_id, topic.name, item.index, out.current_leader, response.node_endpoints);
}

void ProduceOperation::answer() {
  answered_ = true;
  timeout_.cancel();
  wire::ProduceResponse response;
  response.responses.resize(request_.topic_data.size());
  for (std::size_t t = 0; t < request_.topic_data.size(); ++t) {
    auto& topic = request_.topic_data[t];
    response.responses[t].name = std::move(topic.name);
    response.responses[t].topic_id = topic.topic_id;
    response.responses[t].partition_responses.reserve(topic.partition_data.size());
  }
  for (auto& item : items_) {
    auto& out = response.responses[item.topic].partition_responses.emplace_back();
    out.index = item.index;
    out.error_code = item.append.error;
    out.record_errors = std::move(item.record_errors);
    if (item.append.error != ErrorCode::kNone) {
      out.base_offset = -1;
      reactor_.stats->produce_refused.add(1);
      hint(item, response, out);
      if (!item.append.message.empty()) out.error_message = std::move(item.append.message);
      continue;
    }
    out.base_offset = item.append.base_offset.value();
    out.log_append_time_ms = item.append.log_append_time;
    out.log_start_offset = item.append.log_start.value();
  }
  reply_(response);
}

}  // namespace broker::api
