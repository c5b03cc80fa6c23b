#include "broker/txn/partition_checks.h"

#include <algorithm>

#include "common/base/mutant.h"

namespace broker::txn {

PartitionChecks::Check PartitionChecks::check_of(const Transaction& current,
                                                 const AddPartitions& request,
                                                 const TopicPartition& at) const {
  const bool would_add = !request.verify_only && !current.is_preparing() &&
                         request.producer == Producer{current.producer_id, current.epoch};
  if (!would_add || !current.has_loaded_producer || MUTANT("txn-trusts-its-log"))
    return Check::kPassed;
  // A client that adds a partition again has either missed the response and written nothing yet, or
  // begun another transaction. A broker that has run all along would know of that one.
  const bool may_be_later = request.is_sent_once && current.started_ms < broker_started_ms_;
  if (current.partitions.contains(at) && !may_be_later) return Check::kPassed;
  const auto producer = checks_.find(current.producer_id);
  if (producer == checks_.end()) return Check::kDue;
  const auto found = producer->second.find(at);
  return found != producer->second.end() ? found->second : Check::kDue;
}

std::vector<TopicPartition> PartitionChecks::begin(const Transaction& current,
                                                   const AddPartitions& request) {
  std::vector<TopicPartition> due;
  for (const TopicPartition& at : request.partitions) {
    if (check_of(current, request, at) != Check::kDue) continue;
    if (checks_[current.producer_id].insert_or_assign(at, Check::kAsked).second) ++count_;
    due.push_back(at);
  }
  if (count_ > count_max_) {
    std::erase_if(checks_, [&](const auto& each) { return each.first != current.producer_id; });
    count_ = 0;
  }
  return due;
}

void PartitionChecks::end(base::ProducerId producer, const TopicPartition& at, bool has_passed) {
  const auto found = checks_.find(producer);
  if (found != checks_.end()) found->second[at] = has_passed ? Check::kPassed : Check::kDue;
}

bool PartitionChecks::allows(const Transaction& current, const AddPartitions& request) const {
  return std::ranges::all_of(request.partitions, [&](const TopicPartition& at) {
    return check_of(current, request, at) == Check::kPassed;
  });
}

}  // namespace broker::txn
