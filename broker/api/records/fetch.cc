#include "broker/api/records/fetch.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "broker/api/records/fetch_position.h"
#include "broker/api/records/quiet_partitions.h"
#include "broker/hosting/partition_table.h"
#include "broker/limits.h"
#include "broker/partition/replication_throttle.h"
#include "common/config/security_config.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// At least, so that what may be sent is worth an answer.
constexpr base::Duration kThrottlePause = std::chrono::milliseconds(10);
// A follower reports its progress in quiet partitions this many times in replica.lag.time.max.ms.
constexpr std::int64_t kReportsPerLagTime = 10;
constexpr base::Duration kLongWait = std::chrono::seconds(10);

// Who fetches, when it is a replica.
std::optional<ReadRequest::Follower> follower_of(const Context& context,
                                                 const wire::FetchRequest& request) {
  const bool has_state = context.version >= 15;
  const std::int32_t id = has_state ? request.replica_state.replica_id : request.replica_id;
  if (id < 0) return std::nullopt;
  return ReadRequest::Follower{
      .id = base::BrokerId(id),
      .epoch = base::BrokerEpoch(has_state ? request.replica_state.replica_epoch : -1),
      .now = context.reactor.executor.now(),
      .is_progress = true};
}

std::vector<base::BrokerId> brokers_in(const std::string& rack, const meta::Image& image) {
  std::vector<base::BrokerId> out;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->rack == rack && broker->live()) out.push_back(id);
  }
  return out;
}

}  // namespace

void fetch(Context& context, const wire::FetchRequest& request, Reply<wire::FetchResponse> reply) {
  if (request.moldau_fills_gap) return fetch_for_gap(context, request, std::move(reply));
  const auto follower = follower_of(context, request);
  FetchPlan plan = context.reactor.fetch_sessions->begin(
      request, context.version, context.reactor.executor.now(),
      follower && context.caller.is_broker(follower->id.value()));
  if (plan.error != ErrorCode::kNone) {
    wire::FetchResponse response;
    response.error_code = plan.error;
    return reply(response);
  }
  std::make_shared<FetchOperation>(context, request, std::move(plan), std::move(reply))->start();
}

FetchOperation::FetchOperation(Context& context, const wire::FetchRequest& request, FetchPlan plan,
                               Reply<wire::FetchResponse> reply)
    : node_(context.node),
      reactor_(context.reactor),
      plan_(std::move(plan)),
      reply_(std::move(reply)),
      deadline_(context.reactor.executor.now() +
                std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kWaitMsMax))),
      bytes_max_(std::clamp<std::int64_t>(
          request.max_bytes, 0,
          std::min<std::int64_t>(limits::kFetchBytesMax, context.node.config.fetch_max_bytes))),
      read_committed_(request.isolation_level == 1),
      omits_records_(request.moldau_omits_records),
      by_id_(context.version >= 13),
      with_hints_(context.version >= 16),
      follower_(follower_of(context, request)),
      any_replica_(!follower_ && context.version >= 11),
      listener_(context.listener),
      zone_meter_(context, request.rack_id, follower_),
      may_(context.may),
      is_impostor_(follower_ && !may_.act_as_broker(follower_->id.value())),
      is_link_(!follower_ && context.use.software_name == "moldau-link"),
      application_(follower_ ? std::nullopt : application_of(context)),
      quota_(follower_ || context.node.restoring ? Quota()
                                                 : context.caller.quota(auth::QuotaKind::kFetch)) {
  if (follower_ && !is_impostor_) context.use.replica = true;
  if (follower_ && !is_impostor_ && request.moldau_range_bytes >= 0)
    accept_ranges(request.moldau_range_bytes);
  if (quota_) {  // more than a window's worth would never pass
    const auto& window = *node_.config.security;
    const double most = quota_.limit * (window.quota_samples - 1) * window.quota_sample_seconds;
    bytes_max_ = static_cast<std::int64_t>(std::min(most, static_cast<double>(bytes_max_)));
  }
  // As Kafka does: more than fits can never come.
  bytes_min_ = std::min<std::int64_t>(request.min_bytes, bytes_max_);
  if (follower_ && !is_impostor_ && plan_.incremental) {
    const base::Duration lag_max = std::chrono::milliseconds(node_.config.replica_lag_time_max_ms);
    const auto quiet = QuietPartitions::of(plan_.session, reactor_, lag_max / kReportsPerLagTime);
    quiet->begin_fetch(*follower_);
    quiet_ = quiet;
  }
  auto& targets = plan_.session ? plan_.session->targets() : plan_.targets;
  items_.reserve(targets.size());
  for (auto& target : targets) items_.emplace_back().target = &target;
  if (plan_.session) session_epoch_ = plan_.session->epoch();
  if (any_replica_ && node_.config.rack_aware_reads && !request.rack_id.empty()) {
    nearby_ = brokers_in(request.rack_id, *node_.image());
  }
}

void FetchOperation::start() {
  resolve(*node_.partitions->snapshot());
  fold_repeated_partitions();
  timer_.on_fire([this] {
    auto self = shared_from_this();
    run();
  });
  read();
  leave_out_quiet_partitions();
  wait_or_finish();
}

// Once all records are committed, only an append moves the high watermark.
void FetchOperation::leave_out_quiet_partitions() {
  const auto quiet = quiet_.lock();
  if (quiet == nullptr) return;
  std::erase_if(items_, [&](const Item& item) {
    return item.answer.is_in_sync && !is_in_response(item) && !is_behind(item) && !item.delivery &&
           item.answer.high_watermark.value() == item.target->fetch_offset &&
           quiet->add(*item.target, item.partition);
  });
}

// Each topic is looked up and authorized once for a run of its partitions, and is denied only once.
void FetchOperation::resolve(const PartitionTable::Snapshot& table) {
  std::set<std::string_view> denied_names;
  const auto is_allowed = [&](std::string_view name) {
    if (denied_names.contains(name)) return false;
    if (may_.topic(name)) return true;
    denied_names.insert(name);
    return false;
  };
  const FetchKey* last = nullptr;
  const TopicPartitions* topic = nullptr;
  bool is_denied = false;
  for (auto& item : items_) {
    const FetchKey& key = item.target->key;
    if (last == nullptr || !key.is_same_topic(*last)) {
      topic = by_id_ ? table.find(key.topic_id) : table.find(key.topic.text());
      const bool has_name = !by_id_ || topic != nullptr;
      is_denied = follower_ ? is_impostor_
                            : has_name && !is_allowed(by_id_ ? std::string_view(topic->name)
                                                             : key.topic.text());
    }
    last = &key;
    if (is_denied) {
      item.error = ErrorCode::kTopicAuthorizationFailed;
    } else if (topic == nullptr) {
      item.error = by_id_ ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition;
    } else if (key.partition < 0 || key.partition >= std::ssize(topic->partitions)) {
      item.error = ErrorCode::kUnknownTopicOrPartition;
    } else {
      item.partition = topic->partitions[static_cast<std::size_t>(key.partition)];
      if (item.partition == nullptr) item.error = ErrorCode::kNotLeaderOrFollower;
    }
  }
}

// Each repeat would get its own list of aborted transactions. As in Kafka, the last one counts, in
// the place of the first. A session has no repeats.
void FetchOperation::fold_repeated_partitions() {
  if (plan_.session || items_.size() < 2) return;
  std::vector<std::pair<std::uintptr_t, std::size_t>> places;
  places.reserve(items_.size());
  for (std::size_t i = 0; i < items_.size(); ++i) {
    if (items_[i].partition == nullptr) continue;
    places.emplace_back(reinterpret_cast<std::uintptr_t>(items_[i].partition.get()), i);
  }
  std::ranges::sort(places);
  for (std::size_t i = places.size(); i > 1; --i) {
    if (places[i - 2].first != places[i - 1].first) continue;
    items_[places[i - 2].second].target =
        std::exchange(items_[places[i - 1].second].target, nullptr);
  }
  std::erase_if(items_, [](const Item& item) { return item.target == nullptr; });
}

// A large or long wait ends with its connection; any other is not worth the bookkeeping.
void FetchOperation::count_wait() {
  const std::size_t bytes =
      sizeof(*this) + (items_.capacity() * (sizeof(Item) + kFetchTargetBytes));
  if (bytes < limits::kInFlightStepBytes && wait_end() - reactor_.executor.now() < kLongWait) {
    return reply_.hold(bytes);
  }
  reply_.hold(bytes, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->stop_waiting();
  });
}

// The session has gone on with another request: the targets may be gone.
bool FetchOperation::is_overtaken() const {
  return plan_.session && plan_.session->epoch() != session_epoch_;
}

void FetchOperation::read() {
  if (is_overtaken()) return;
  bytes_ = 0;
  throttled_bytes_ = 0;
  lacks_remote_ = false;
  if (ranges_) begin_ranges();
  const std::int64_t may_send =
      follower_ ? node_.throttles->leader.left(reactor_.executor.now()) : INT64_MAX;
  for (auto& item : items_) {
    item.answer = ReadAnswer();
    item.rewritten.reset();
    item.delivery.reset();
    item.awaits_repeats = false;
    if (item.partition == nullptr) {
      item.answer.error = item.error;
      continue;
    }
    const std::int64_t left = std::max<std::int64_t>(0, bytes_max_ - bytes_);
    ReadRequest request = read_request_of(*item.target, follower_);
    request.bytes_max =
        static_cast<std::uint32_t>(std::clamp<std::int64_t>(item.target->bytes_max, 0, left));
    // The first partition with data is served whatever the limits say (KIP-74).
    request.at_least_one_batch = bytes_ == 0;
    request.read_committed = read_committed_;
    request.any_replica = any_replica_;
    request.nearby = nearby_;
    // @platformatic/kafka sends the current epoch as its last one, but a mirror has no batch in
    // that.
    if (application_ && request.last_fetched_epoch &&
        request.last_fetched_epoch == request.leader_epoch && item.partition->is_mirror())
      request.last_fetched_epoch.reset();
    if (follower_) request.follower->throttled_bytes_max = may_send - throttled_bytes_;
    auto outcome = reader_.read(*item.partition, request, item.answer);
    if (item.answer.error == ErrorCode::kOffsetOutOfRange && !follower_) [[unlikely]]
      outcome = on_out_of_range(item, request);
    if (outcome != tier::TieredReader::Outcome::kAnswered) note_missing_remote();
    if (ranges_ && item.answer.slice) route(item, request);
    if (!item.answer.slice) continue;
    const auto length = static_cast<std::int64_t>(item.answer.slice->bytes.length);
    bytes_ += length;
    if (item.answer.throttled) throttled_bytes_ += length;
  }
  // Told once: what is read again while it waits says nothing new.
  if (follower_) follower_->is_progress = false;
}

// The follower does not know how far the high watermark is, and could.
bool FetchOperation::is_behind(const Item& item) const {
  return follower_ && item.answer.high_watermark > watermark_to_pass(item);
}

// Beyond this, the high watermark is news to the follower.
base::Offset FetchOperation::watermark_to_pass(const Item& item) {
  const FetchTarget& target = *item.target;
  return base::Offset(
      target.fetch_offset > target.known_high_watermark ? target.known_high_watermark : INT64_MAX);
}

bool FetchOperation::enough() const {
  if (is_overtaken() || bytes_ >= bytes_min_ || (ranges_ && ranges_->bytes > 0)) return true;
  if (items_.empty()) return !has_quiet_partitions();
  return std::ranges::any_of(items_, [&](const Item& item) {
    // The log has more than any remote slice. An error of the bucket is sent only when the wait
    // ends, because clients repeat the request at once.
    if (item.answer.remote) return item.answer.slice || item.answer.cold;
    return is_behind(item) || item.answer.cold.has_value() ||
           item.answer.error != ErrorCode::kNone || item.answer.diverging.has_value() ||
           item.answer.read_there.has_value();
  });
}

void FetchOperation::run() {
  read();
  wait_or_finish();
}

void FetchOperation::wait_or_finish() {
  if (!passed_topics_.empty() && !repeats_) return look_up_repeats();
  if (!enough() && reactor_.executor.now() < wait_end()) {
    park();
    if (parked_) return count_wait();
    // More became visible between the read and the wait, or was there beyond the limits: what can
    // be had now is the answer.
    read();
  }
  finish();
}

void FetchOperation::finish() {
  stop_waiting();
  if (omits_records_) {
    for (auto& item : items_) {
      item.answer.slice.reset();
      item.rewritten.reset();
    }
    bytes_ = 0;
  }
  if (warm_up()) answer();
}

void FetchOperation::park() {
  parked_ = true;
  base::Instant wake_at = wait_end();
  for (std::size_t i = 0; i < items_.size(); ++i) {
    Item& item = items_[i];
    if (item.waiting) continue;
    if (item.answer.held_back) {
      // There is more than it may be sent: it is time that it waits for.
      const base::Instant now = reactor_.executor.now();
      wake_at = std::min(wake_at, now + node_.throttles->leader.wait(now) + kThrottlePause);
      continue;
    }
    // Behind what was just read; without data, behind the position itself.
    base::Offset from = item.answer.slice ? item.answer.slice->end_bound
                                          : std::max(base::Offset(item.target->fetch_offset),
                                                     item.answer.log_start);
    // New records are of no use to a remote read, but the end of the leadership concerns it.
    if (item.answer.remote || item.awaits_repeats || item.awaits_upload())
      from = base::Offset(INT64_MAX);
    if (follower_
            ? item.partition->await_written(from, watermark_to_pass(item), reactor_.executor,
                                            shared_from_this(), i)
            : item.partition->await_visible(
                  {.from = from, .read_committed = read_committed_, .any_replica = any_replica_},
                  reactor_.executor, shared_from_this(), i)) {
      parked_ = false;
      return;
    }
    item.waiting = true;
  }
  if (!timer_.is_set() || wake_at < timer_.deadline()) {
    reactor_.executor.timers().set(timer_, wake_at);
  }
  if (ranges_ && ranges_->awaits_upload) await_upload();
  if (const auto quiet = quiet_.lock(); quiet && has_quiet_partitions()) {
    return quiet->wait(shared_from_this());
  }
  // The partitions that it waits for own the operation. If all are throttled there are none, so the
  // reactor keeps it until its timer has fired.
  if (std::ranges::none_of(items_, &Item::waiting)) {
    reactor_.after(timer_.deadline() - reactor_.executor.now() + kThrottlePause,
                   [self = shared_from_this()] {});
  }
}

void FetchOperation::on_partition_event(std::uint64_t tag, ErrorCode) {
  items_[tag].waiting = false;
  if (answered_ || !parked_ || defers_run()) return;
  if (has_quiet_partitions()) return run_soon();
  parked_ = false;
  run();
}

void FetchOperation::include(FetchTarget& target, std::shared_ptr<Partition> partition) {
  Item& item = items_.emplace_back();
  item.target = &target;
  item.partition = std::move(partition);
  if (item.partition == nullptr) item.error = ErrorCode::kNotLeaderOrFollower;
  run_soon();
}

void FetchOperation::run_soon() {
  if (defers_run() || std::exchange(is_run_posted_, true)) return;
  reactor_.executor.post([self = shared_from_this()] {
    self->is_run_posted_ = false;
    if (!self->answered_ && std::exchange(self->parked_, false)) self->run();
  });
}

void FetchOperation::stop_waiting() {
  timer_.cancel();
  parked_ = false;
  for (auto& item : items_) {
    if (item.waiting) item.partition->stop_waiting(this);
    item.waiting = false;
  }
  if (const auto quiet = quiet_.lock()) quiet->stop_waiting(*this);
}

}  // namespace broker::api
