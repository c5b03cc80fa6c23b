// The part of Fetch that turns what was read into the response.
#include <array>
#include <utility>

#include "broker/api/leader_hints.h"
#include "broker/api/records/fetch.h"
#include "broker/api/records/lost_starts.h"
#include "broker/node/stats.h"
#include "broker/partition/replication_throttle.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// A slice shorter than this is read from the medium on the reactor: asking costs more.
constexpr std::uint64_t kProbedBytes = 64 << 10;

bool is_cached(const io::FileSlice& slice) {
  std::array<std::byte, 1> probe;
  for (const std::uint64_t at : {std::uint64_t{0}, slice.length / 2, slice.length - 1}) {
    auto got = slice.file->read_cached_at(probe, slice.position + at);
    if (!got && got.error().code == EAGAIN) return false;
  }
  return true;
}

}  // namespace

bool FetchOperation::warm_up() {
  if (reader_.may_block()) return true;
  std::vector<io::FileSlice> cold;
  for (const auto& item : items_) {
    if (item.answer.cold) cold.push_back(*item.answer.cold);
    if (!item.answer.slice || item.answer.slice->bytes.length < kProbedBytes) continue;
    if (!is_cached(item.answer.slice->bytes)) cold.push_back(item.answer.slice->bytes);
  }
  if (cold.empty()) return true;
  reader_.warm_up(std::move(cold), [self = shared_from_this()] {
    self->read();
    self->finish();
  });
  return false;
}

bool FetchOperation::is_in_response(const Item& item) const {
  if (!plan_.incremental || !item.target->told) return true;
  const ReadAnswer& answer = item.answer;
  return item.has_records() || answer.error != ErrorCode::kNone || answer.diverging.has_value() ||
         answer.read_there.has_value() ||
         answer.high_watermark.value() != item.target->told_high_watermark ||
         answer.last_stable.value() != item.target->told_last_stable ||
         answer.log_start.value() != item.target->told_log_start ||
         (follower_ && answer.copied && answer.copied->value() != item.target->told_copied);
}

// A consumer that is over its quota gets no records, and they are not counted (KIP-219).
bool FetchOperation::is_throttled() {
  if (!quota_ || bytes_ == 0) return false;
  const auto wait =
      quota_.bucket->try_use(static_cast<double>(bytes_), quota_.limit, reactor_.executor.now());
  reply_.throttle(wait);
  return wait > base::Duration();
}

// A mirror that has not copied up to the real start is told that one, because it must notice what
// it skips. It asks the followers to confirm that, so they always tell the real start.
void FetchOperation::describe_losses() {
  const LostStarts starts(node_.image());
  if (starts.is_empty()) return;
  for (Item& item : items_) {
    if (item.answer.error != ErrorCode::kNone || !item.partition ||
        !item.partition->bounds().is_leader)
      continue;
    const Partition& partition = *item.partition;
    const base::Offset from(item.target->fetch_offset);
    const bool is_behind_start = from < item.answer.log_start;
    item.lost = starts.after(partition.topic_id(), partition.index(),
                             is_behind_start ? base::Offset(0) : from);
    item.aborted = starts.aborted(partition.topic_id(), partition.index());
    if (is_behind_start) continue;
    item.answer.log_start =
        starts.start_for_link(partition.topic_id(), partition.index(), item.answer.log_start);
  }
}

void FetchOperation::answer() {
  answered_ = true;
  wire::FetchResponse response;
  std::vector<io::FileSlice> slices;
  if (is_overtaken()) {
    // Another request has continued this fetch session meanwhile and owns its targets.
    response.error_code = ErrorCode::kInvalidFetchSessionEpoch;
    return reply_(response);
  }
  if (plan_.session) response.session_id = plan_.session->id();
  if (is_throttled()) {
    // Clients interpret an empty full response as having no session.
    if (!plan_.incremental) reactor_.fetch_sessions->drop(std::exchange(response.session_id, 0));
    return reply_(response);
  }
  if (is_link_) describe_losses();
  const FetchKey* last = nullptr;
  for (auto& item : items_) {
    if (!is_in_response(item)) continue;
    const FetchKey& key = item.target->key;
    if (last == nullptr || !key.is_same_topic(*last)) {
      auto& topic = response.responses.emplace_back();
      topic.topic = key.topic.text();
      topic.topic_id = key.topic_id;
    }
    last = &key;
    tell(item, response, slices);
  }
  if (plan_.session) {
    for (auto& item : items_) {
      if (!item.has_records()) continue;
      const FetchKey key = item.target->key;
      plan_.session->move_to_back(key);
    }
  }
  zone_meter_.count(response);
  reactor_.stats->fetch_bytes_out.add(static_cast<std::uint64_t>(bytes_));
  if (throttled_bytes_ > 0) {
    node_.throttles->leader.record(throttled_bytes_, reactor_.executor.now());
  }
  reply_(response, std::move(slices));
}

void FetchOperation::tell(Item& item, wire::FetchResponse& response,
                          std::vector<io::FileSlice>& slices) {
  const FetchKey& key = item.target->key;
  auto& out = response.responses.back().partitions.emplace_back();
  ReadAnswer& answer = item.answer;
  out.partition_index = key.partition;
  out.error_code = answer.error;
  out.high_watermark = answer.high_watermark.value();
  out.last_stable_offset = answer.last_stable.value();
  out.log_start_offset = answer.log_start.value();
  if (follower_ && answer.copied) out.moldau_copied_offset = answer.copied->value();
  if (const auto& terms = answer.recopy) {
    out.moldau_recopy = {terms->removed_end.value(), terms->generation, terms->stamp};
  }
  if (with_hints_ && LeaderHints::wants(answer.error)) {
    LeaderHints(node_, listener_)
        .add(key.topic_id, key.topic.text(), key.partition, out.current_leader,
             response.node_endpoints);
  }
  if (answer.read_there) out.preferred_read_replica = answer.read_there->value();
  if (answer.diverging) {
    out.diverging_epoch.epoch = answer.diverging->leader_epoch.value();
    out.diverging_epoch.end_offset = answer.diverging->start.value();
  }
  if (read_committed_) {
    out.aborted_transactions.emplace();
    for (const auto& aborted : answer.aborted) {
      out.aborted_transactions->push_back({.producer_id = aborted.producer_id.value(),
                                           .first_offset = aborted.first_offset.value()});
    }
  }
  for (const Gap& each : item.lost)
    out.moldau_losses.push_back({each.from.value(), each.until.value(), false});
  for (const Gap& each : item.aborted)
    out.moldau_losses.push_back({each.from.value(), each.until.value(), true});
  if (item.delivery) tell_ranges(item, out);
  if (item.rewritten) {
    out.records = wire::Records::of(*item.rewritten);
    item.partition->traffic.note_fetched(item.rewritten->size());
  } else if (answer.slice) {
    out.records = wire::Records::external(answer.slice->bytes.length,
                                          static_cast<std::uint32_t>(slices.size()));
    slices.push_back(answer.slice->bytes);
    if (!follower_) item.partition->traffic.note_fetched(answer.slice->bytes.length);
    reader_.note_used(answer, answer.slice->bytes.length);
  } else {
    out.records = wire::Records::of({});
  }
  // After an error, the next response includes the partition even if nothing has changed.
  item.target->told = answer.error == ErrorCode::kNone;
  item.target->told_high_watermark = answer.high_watermark.value();
  item.target->told_last_stable = answer.last_stable.value();
  item.target->told_log_start = answer.log_start.value();
  item.target->told_copied = out.moldau_copied_offset;
}

}  // namespace broker::api
