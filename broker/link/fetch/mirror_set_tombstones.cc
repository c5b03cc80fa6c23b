// MirrorSet: when a compacted mirror may have missed tombstones, and the reads that find it out.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/link/fetch/mirror_set.h"
#include "common/admin/requests.h"
#include "common/base/mutant.h"
#include "common/client/record_calls.h"

namespace broker {

bool MirrorSet::may_have_missed_tombstones(Item& item) {
  if (!item.missed.empty()) return true;
  if (link_.paused) item.lag.distrust_source(home().now());
  const auto config = item.partition->config();
  const Partition::Bounds bounds = item.partition->bounds();
  // The feed goes by this answer until the next step. A topic that is not compacted now may have
  // been.
  const auto retention = config->compacts ? std::chrono::milliseconds(config->delete_retention_ms) -
                                                kLinkReportInterval
                                          : std::chrono::milliseconds::max();
  return item.lag.may_have_missed_tombstones({bounds.start, bounds.end}, retention, home().now());
}

void MirrorSet::on_compacted(Items::iterator at) {
  Item& item = at->second;
  const bool copies_again =
      item.partition->config()->compacts || !item.missed.empty() || has_stored_truncation(at);
  if (copies_again && item.is_in(meta::MirrorState::kResyncing) &&
      item.emptied_attempt != item.mirror().attempt)
    return cut(at, StartsOver{item.partition->bounds().start});
  if (!item.missed.empty()) return halt_for_tombstones(at, item.missed);
  enter(at, Phase::kChecking);
  item.checked_tail = nullptr;
  if (!item.has_check_failed) set_problem(item, proto::MirrorPartitionStatus::NONE, "");
}

void MirrorSet::halt_for_tombstones(Items::iterator at, const std::string& why) {
  halt(at, proto::MirrorPartitionStatus::MISSED_TOMBSTONES,
       "The mirror was behind while the source compacted its log or lost records. " + why +
           " Run `moldau link resync` to copy the partition again. If a copy takes longer than "
           "delete.retention.ms, first raise that at the source. Lost records may exist only here, "
           "and `moldau link failover` keeps them.");
}

void MirrorSet::tend_check(Items::iterator at) {
  Item& item = at->second;
  // The resync has begun a new copy, and need not wait for its end.
  if (item.is_in(meta::MirrorState::kResyncing) && has_finished_resync(item)) {
    item.finished_attempt = item.mirror().attempt;
    has_news_ = true;
  }
  // The check reads the mirror as a consumer does, so all of it must be committed.
  const Partition::Bounds bounds = item.partition->bounds();
  if (bounds.visible == bounds.end && std::ssize(checking_) < kChecksMax &&
      !checking_.contains(at->first)) {
    scope_.spawn(check_tombstones(at));
  }
}

io::Task<void> MirrorSet::check_tombstones(Items::iterator at) {
  const Asked asked = question_for(at);
  const Partition::Bounds bounds = at->second.partition->bounds();
  const base::Offset end = at->second.partition->mirror.state().fetch_offset;
  const auto check =
      std::make_shared<TombstoneCheck>(bounds.start == bounds.end ? end : bounds.start, end);
  node_.diag.info("link", "checking whether a lagging mirror has missed tombstones",
                  {{"link", link_.name}, {"partition", at->second.partition->name().to_string()}});
  checking_.insert(asked.key);
  client::Try<void> read;
  for (std::uint32_t failures = 0; at != items_.end() && check->next_read();) {
    // The first pause also lets the step that has started the check end.
    do {
      co_await io::pause_for(home(), loops_.throttle().wait(home().now()));
    } while (loops_.throttle().wait(home().now()) > base::Duration{});
    read = co_await read_for_check(asked, check);
    failures = read ? 0 : failures + 1;
    if (!read) co_await io::pause_for(home(), kMirrorPauseMax);
    at = find(asked.key, asked.turn);
    if (failures == kMirrorFailuresUntilProblem) break;
  }
  checking_.erase(asked.key);
  step_soon();
  if (at == items_.end()) co_return;
  Item& item = at->second;
  item.has_check_failed = !read;
  if (!read) {
    const std::string why = "The check for missed tombstones fails: " + read.error().what + ".";
    if (is_denied(read.error())) co_return halt_for_tombstones(at, why);
    co_return halt(at, proto::MirrorPartitionStatus::UNAVAILABLE, why);
  }
  if (check->has_diverged()) co_return on_reused_epoch(at);
  if (!MUTANT("link-misses-tombstones")) item.missed = check->objection();
  if (!item.missed.empty()) co_return halt_for_tombstones(at, item.missed);
  ++item.check_count;
  item.checked_tail = std::make_shared<CheckedTail>(check->tail());
  enter(at, Phase::kWaiting);
}

io::Task<client::Try<void>> MirrorSet::read_for_check(Asked asked,
                                                      std::shared_ptr<TombstoneCheck> check) {
  if (find(asked.key, asked.turn) == items_.end()) co_return client::Try<void>();
  const CheckRead read{check->next_read()->is_source, check->next_read()->from, bytes_per_check()};
  const auto fetched = co_await fetch_for_check(asked, read);
  if (!fetched) co_return std::unexpected(fetched.error());
  const CheckAnswer& answer = *fetched;
  if (read.is_source && answer->error_code == wire::ErrorCode::kOffsetOutOfRange) {
    std::vector<OffsetQuestion> questions{
        {asked.question.partition, asked.question.leader, client::kEarliest}};
    const OffsetAnswers starts =
        co_await read_offsets(parts_.clients->source(), std::move(questions));
    const base::Offset start(starts.begin()->second.value_or(-1));
    if (check->skip_deleted(start)) co_return client::Try<void>();
  }
  if (auto good = admin::accepted(read.subject(), answer->error_code); !good) co_return good;
  // Moldau passes records that it has given up at the start of its log without an error.
  if (read.is_source && check->skip_deleted(base::Offset(answer->log_start_offset)))
    co_return client::Try<void>();
  if (read.is_source) loops_.throttle().record(std::ssize(answer->records.bytes), home().now());
  auto take = [check, answer] {
    return check->take(answer->records.bytes, base::Offset(answer->high_watermark));
  };
  if (co_await io::run_blocking(home(), std::move(take))) co_return client::Try<void>();
  co_return std::unexpected(admin::missing_from_response(read.subject()));
}

std::int32_t MirrorSet::bytes_per_check() const {
  return static_cast<std::int32_t>(std::min<std::int64_t>(
      node_.config.link_fetch_max_bytes,
      link_.bytes_per_second > 0 ? link_.bytes_per_second / kChecksMax + 1 : INT32_MAX));
}

std::string MirrorSet::CheckRead::subject() const {
  return "offset " + std::to_string(from.value()) +
         (is_source ? " at the source" : " in this cluster");
}

io::Task<client::Try<MirrorSet::CheckAnswer>> MirrorSet::fetch_for_check(Asked asked,
                                                                         CheckRead read) {
  const auto at = find(asked.key, asked.turn);
  if (at == items_.end()) co_return std::unexpected(admin::missing_from_response(read.subject()));
  const auto& [topic, index] = asked.question.partition;
  const base::Uuid id = read.is_source ? at->second.mirror().source_topic_id : asked.key.topic_id;
  const ListedTopic::Partition own{node_.broker_id.value(), at->second.leader_epoch.value()};
  const ListedTopic::Partition leader = read.is_source ? asked.question.leader : own;
  client::FetchCall call{.request = {.max_bytes = read.bytes_max}};
  // Without min_bytes, this only limits a remote read in Kafka before 3.8 (KIP-1018).
  call.request.max_wait_ms =
      static_cast<std::int32_t>(kMirrorPauseMax / std::chrono::milliseconds(1));
  if (read.is_read_committed) {
    call.request.isolation_level = 1;
    call.request.min_bytes = 1;
  }
  call.add(topic, id,
           {.partition = index,
            .current_leader_epoch = leader.leader_epoch,
            .fetch_offset = read.from.value(),
            .partition_max_bytes = read.bytes_max});
  client::Client& side = read.is_source ? parts_.clients->source() : parts_.clients->local();
  const base::Instant deadline = home().now() + kQuotaWaitMax;
  while (true) {
    auto reply = co_await side.try_call<wire::FetchResponse>(
        client::Target::broker_id(leader.leader), wire::FetchRequest(call.request),
        home().now() + kSourceFetchTimeout, call.versions, client::Lane::kFetch);
    if (!reply) co_return std::unexpected(reply.error());
    const auto kept = std::make_shared<client::Reply<wire::FetchResponse>>(std::move(*reply));
    const client::FetchAnswer* answer = client::answers_in(kept->body).find(topic, id, index);
    if (answer != nullptr) co_return CheckAnswer(kept, answer);
    // Kafka answers a fetch that exceeds a quota without any partition.
    const std::chrono::milliseconds throttle(kept->body.throttle_time_ms);
    if (throttle.count() <= 0 || find(asked.key, asked.turn) == items_.end())
      co_return std::unexpected(admin::missing_from_response(read.subject()));
    if (home().now() >= deadline) {
      client::Error error{.what = "a quota holds back " + read.subject()};
      error.code = wire::ErrorCode::kThrottlingQuotaExceeded;
      co_return std::unexpected(std::move(error));
    }
    co_await io::pause_for(home(), std::clamp(throttle, kComparisonPause, kMirrorPauseMax));
  }
}

}  // namespace broker
