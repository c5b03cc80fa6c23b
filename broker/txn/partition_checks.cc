#include "broker/txn/partition_checks.h"

#include "common/base/mutant.h"

namespace broker::txn {

bool PartitionChecks::has_passed(base::ProducerId producer, const TopicPartition& at) const {
  const auto own = checks_.find(producer);
  if (own == checks_.end()) return false;
  const auto found = own->second.find(at);
  return found != own->second.end() && found->second == Check::kPassed;
}

std::vector<TopicPartition> PartitionChecks::unchecked(const Transaction& current,
                                                       const AddPartitions& request) const {
  const bool would_add = !request.verify_only && !current.is_preparing() &&
                         request.producer == Producer{current.producer_id, current.epoch};
  if (!would_add || !current.has_loaded_producer || MUTANT("txn-trusts-its-log")) return {};
  // A client that adds a partition again has either missed the response and written nothing yet, or
  // begun another transaction. A broker that has run all along would know of that one.
  const bool may_be_later = request.is_sent_once && current.started_ms < broker_started_ms_;
  std::vector<TopicPartition> found;
  for (const TopicPartition& at : request.partitions) {
    if ((may_be_later || !current.partitions.contains(at)) && !has_passed(current.producer_id, at))
      found.push_back(at);
  }
  return found;
}

bool PartitionChecks::begin(base::ProducerId producer, const TopicPartition& at) {
  const auto [check, is_new] = checks_[producer].try_emplace(at, Check::kDue);
  if (check->second != Check::kDue) return false;
  check->second = Check::kAsked;
  if (is_new && ++count_ > count_max_) {
    std::erase_if(checks_, [&](const auto& each) { return each.first != producer; });
    count_ = 0;
  }
  return true;
}

bool PartitionChecks::end(base::ProducerId producer, const TopicPartition& at, bool passes) {
  const auto own = checks_.find(producer);
  if (own == checks_.end() || own->second[at] != Check::kAsked) return false;
  own->second[at] = passes ? Check::kPassed : Check::kDue;
  return true;
}

}  // namespace broker::txn
