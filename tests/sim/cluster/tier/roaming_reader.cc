#include "tests/sim/cluster/tier/roaming_reader.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/record/control.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"

namespace sim {

using wire::ErrorCode;

RoamingReader::RoamingReader(Facts& facts, const std::string& name,
                             std::vector<std::string> brokers, BatchLedger& ledger, Options options)
    : facts_(facts),
      ledger_(ledger),
      history_(facts.history(ledger.topic(), ledger.partition())),
      options_(std::move(options)),
      random_(facts.world.random(name + " seeks")),
      client_(facts, name, std::move(brokers), ledger.topic(), ledger.partition()) {
  client_.find_leader();
  step_soon();
}

void RoamingReader::wrong(const std::string& what) {
  facts_.wrong(client_.host() + " at " + std::to_string(position_) + " of " + ledger_.name() +
               ": " + what);
}

bool RoamingReader::is_lost(std::int64_t start, std::int64_t end) const {
  return options_.behind_losses && options_.behind_losses(start) >= end;
}

void RoamingReader::step_soon() {
  facts_.world.after(facts_.think(random_, 200, 40'000), [this] { step(); });
}

void RoamingReader::step() {
  if (is_stopped_) return;
  if (!client_.has_leader()) return step_soon();
  if (options_.seeks && ledger_.end() > log_start_ && random_.chance(1, 4)) {
    position_ = random_.between(log_start_, ledger_.end());
    if (options_.looks_up_times && random_.chance(1, 3)) return seek_to_time();
  }
  fetch();
}

bool RoamingReader::retries(ErrorCode error) {
  static constexpr ErrorCode kRetriable[] = {
      ErrorCode::kNotLeaderOrFollower, ErrorCode::kUnknownTopicOrPartition,
      ErrorCode::kKafkaStorageError,   ErrorCode::kFencedLeaderEpoch,
      ErrorCode::kUnknownLeaderEpoch,  ErrorCode::kOffsetNotAvailable,
      ErrorCode::kLeaderNotAvailable,  ErrorCode::kReplicaNotAvailable,
      ErrorCode::kRequestTimedOut};
  if (error == ErrorCode::kNone) return false;
  if (std::ranges::find(kRetriable, error) == std::end(kRetriable)) {
    wrong("the response has " + std::string(wire::name(error)));
  }
  client_.find_leader();
  return true;
}

void RoamingReader::seek_to_time() {
  const auto time = ledger_.timestamp_at(position_);
  if (!time) return fetch();
  wire::ListOffsetsRequest request{.replica_id = -1, .timeout_ms = 1'000};
  request.topics.emplace_back().name = ledger_.topic();
  request.topics.back().partitions.push_back({.partition_index = ledger_.partition(),
                                              .current_leader_epoch = client_.leader_epoch(),
                                              .timestamp = *time});
  const auto version = static_cast<std::int16_t>(random_.between(5, 11));
  client_.call<wire::ListOffsetsResponse>(request, version, [this, time](const auto* response) {
    if (is_stopped_) return;
    step_soon();
    if (response == nullptr) return client_.find_leader();
    const auto& found = response->topics.at(0).partitions.at(0);
    if (!retries(found.error_code)) check_lookup(*time, position_, found.offset);
  });
}

// The record at `expected` has this time, and an earlier one may have it too.
void RoamingReader::check_lookup(base::WallMs time, std::int64_t expected, std::int64_t found) {
  facts_.world.trace("looked up", static_cast<std::uint64_t>(found));
  const std::string lookup =
      "the lookup of " + std::to_string(time) + " gives offset " + std::to_string(found);
  if (ledger_.timestamp_at(found).value_or(time) < time) wrong(lookup + ", which is older");
  // Records that may have been deleted need not be found.
  if (const std::int64_t kept = history_.deletable(); expected >= kept) {
    const std::int64_t first = std::max(ledger_.first_not_older(kept, time).value_or(0), kept);
    if (found < 0 || found > first) wrong(lookup + " instead of " + std::to_string(first));
  }
  if (found >= 0) position_ = found;
}

void RoamingReader::fetch() {
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(random_.between(0, 300));
  request.min_bytes = 1;
  request.max_bytes = static_cast<std::int32_t>(random_.between(100, 20'000));
  request.isolation_level = options_.is_read_committed ? 1 : 0;
  request.topics.emplace_back().topic = ledger_.topic();
  request.topics.back().partitions.push_back({.partition = ledger_.partition(),
                                              .current_leader_epoch = client_.leader_epoch(),
                                              .fetch_offset = position_,
                                              .partition_max_bytes = 1 << 16});
  const auto version = static_cast<std::int16_t>(random_.between(9, 13));
  const std::int64_t deleted = history_.deleted();
  client_.call<wire::FetchResponse>(request, version, [this, deleted](const auto* response) {
    if (is_stopped_) return;
    step_soon();
    if (response == nullptr) return client_.find_leader();
    if (retries(response->error_code)) return;
    for (const auto& topic : response->responses) {
      for (const Data& data : topic.partitions) on_fetched(data, deleted);
    }
  });
}

void RoamingReader::on_fetched(const Data& data, std::int64_t deleted_before) {
  const bool is_deleted =
      data.error_code == ErrorCode::kOffsetOutOfRange && data.log_start_offset > position_;
  if (!is_deleted && retries(data.error_code)) return;
  if (is_lost(history_.deletable(), data.log_start_offset))
    history_.asked_to_delete(data.log_start_offset);
  // A new leader may not have heard of a start that retention has moved.
  history_.start_is(data.log_start_offset, {.start = deleted_before}, "Fetch");
  log_start_ = std::max(log_start_, data.log_start_offset);
  if (is_deleted) {
    position_ = data.log_start_offset;
    return;
  }
  take_batches(data);
}

void RoamingReader::take_batches(const Data& data) {
  std::multimap<std::int64_t, std::int64_t> pending;  // producer IDs by first aborted offset
  if (data.aborted_transactions) {
    for (const auto& each : *data.aborted_transactions) {
      pending.emplace(each.first_offset, each.producer_id);
    }
  }
  std::set<std::int64_t> aborting;
  const std::int64_t limit =
      options_.is_read_committed ? data.last_stable_offset : data.high_watermark;
  record::BatchReader batches(data.records.bytes);
  while (const auto batch = batches.next()) {
    const std::int64_t start = batch->base_offset().value();
    const std::int64_t end = batch->next_offset().value();
    if (start > position_ && !is_lost(position_, start))
      return wrong("the next batch is at " + std::to_string(start));
    if (end > limit) return wrong("a batch is not committed yet");
    ledger_.record(*batch, client_.host());
    while (!pending.empty() && pending.begin()->first < end) {
      aborting.insert(pending.extract(pending.begin()).mapped());
    }
    const std::int64_t producer = batch->producer_id().value();
    if (batch->is_control()) {
      const auto marker = record::parse_end_txn_marker(*batch);
      if (marker && !marker->commit) aborting.erase(producer);
    } else if (end > position_) {
      take_values(*batch, batch->is_transactional() && aborting.contains(producer));
    }
    position_ = std::max(position_, end);
  }
  if (batches.error() && *batches.error() != record::ParseError::kIncomplete) {
    wrong("a batch is malformed");
  }
  facts_.world.trace("roamed to", static_cast<std::uint64_t>(position_));
}

void RoamingReader::take_values(const record::BatchView& batch, bool is_aborted) {
  for (const Polled& each : parse_records(facts_, wire::Records::of(batch.bytes()))) {
    if (each.offset < position_) continue;
    if (is_aborted) {
      if (history_.by_offset().contains(each.offset)) wrong("a committed record is called aborted");
      continue;
    }
    history_.polled(each.value, each.offset);
    if (!options_.seeks) values_.emplace(each.offset, each.value);
  }
}

}  // namespace sim
