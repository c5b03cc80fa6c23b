#include "broker/share_state/call_queue.h"

#include <algorithm>
#include <set>

#include "broker/share_state/limits.h"
#include "broker/share_state/state_batches.h"

namespace broker::share_state {

std::size_t connections_per_peer(std::size_t broker_count) {
  const std::size_t peers = std::max<std::size_t>(broker_count, 2) - 1;
  return std::min((limits::kConnectionsPerReactor + peers - 1) / peers,
                  limits::kConnectionsPerPeerMax);
}

void CallQueue::add(Number number, const Request& request) {
  const auto [at, is_new] = by_kind_.try_emplace({request.key.group, request.operation});
  if (is_new) at->second = turns_.insert(turns_.end(), Line{.kind = at->first});
  at->second->calls[number] = {.partition = {request.key.topic_id, request.key.partition},
                               .size = encoded_size(request.state.batches)};
  by_age_[number] = at->second;
}

CallQueue::Number CallQueue::take_oldest() {
  const Lines::iterator line = by_age_.begin()->second;
  const Number number = take_first(*line);
  erase_if_empty(line);
  return number;
}

std::vector<CallQueue::Number> CallQueue::take_request() {
  const auto line = turns_.begin();
  const std::size_t count_max = line->kind.second == Operation::kRead ? limits::kReadsPerRequestMax
                                                                      : limits::kCallsPerRequestMax;
  std::vector<Number> taken;
  std::set<PartitionId> partitions;
  std::size_t size = 0;
  while (!line->calls.empty() && taken.size() < count_max &&
         size <= limits::kBatchBytesPerRequestMax) {
    const Call& call = line->calls.begin()->second;
    // A response has only one result for each partition.
    if (!partitions.insert(call.partition).second) break;
    size += call.size;
    taken.push_back(take_first(*line));
  }
  turns_.splice(turns_.end(), turns_, line);
  erase_if_empty(line);
  return taken;
}

CallQueue::Number CallQueue::take_first(Line& line) {
  const Number number = line.calls.begin()->first;
  line.calls.erase(line.calls.begin());
  by_age_.erase(number);
  return number;
}

void CallQueue::erase_if_empty(Lines::iterator line) {
  if (!line->calls.empty()) return;
  by_kind_.erase(line->kind);
  turns_.erase(line);
}

}  // namespace broker::share_state
