#include "broker/partition/partition_isr.h"

#include "broker/partition/locked_partition.h"

namespace broker {

std::optional<IsrProposal> PartitionIsr::take_proposal(base::Instant now) {
  LockedPartition locked(partition_);
  Leadership* led = locked.state.leadership();
  if (led == nullptr) return std::nullopt;
  const bool has_waited = led->awaits_comparison();
  led->on_time(now);
  if (has_waited) locked.after_change();
  return led->propose();
}

void PartitionIsr::on_answer(const IsrProposal& asked, const IsrAnswer& answer) {
  LockedPartition locked(partition_);
  Leadership* led = locked.state.leadership();
  if (led == nullptr) return;
  led->on_answer(asked, answer);
  locked.after_change();
  locked.later.isr_change_wanted = answer.kind == IsrAnswer::Kind::kDone && led->wants_change();
}

std::map<base::BrokerId, Leadership::Progress> PartitionIsr::followers() {
  LockedPartition locked(partition_);
  if (const Leadership* led = locked.state.leadership()) return led->followers();
  return {};
}

bool PartitionIsr::can_commit() {
  LockedPartition locked(partition_);
  const Leadership* led = locked.state.leadership();
  return led != nullptr && led->has_enough_in_sync();
}

}  // namespace broker
