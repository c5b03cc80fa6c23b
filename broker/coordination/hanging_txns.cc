#include "broker/coordination/hanging_txns.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "broker/hosting/partition_table.h"
#include "broker/membership/loss_reports.h"
#include "broker/partition/partition.h"

namespace broker {
namespace {

// A coordinator may need this long to move to another broker and to write its markers.
constexpr std::chrono::seconds kHangingTxnMargin{20};

meta::Loss hanging_loss(const Partition& partition, const ProducerEntry& open) {
  const base::Offset first = *open.current_txn_first_offset;
  return {.kind = meta::LossKind::kHanging,
          .topic = partition.topic(),
          .topic_id = partition.topic_id(),
          .partition = partition.index(),
          .start = first,
          .end = std::max(first, open.last_data_offset()) + 1,
          .message =
              "A transaction has been open for longer than transaction.max.timeout.ms, and "
              "consumers with read_committed wait at it. If all brokers are up, it has lost its "
              "marker. Produce its records again if it was committed, and abort it."};
}

}  // namespace

void HangingTxns::start() {
  if (std::exchange(may_start_, false)) check_later();
}

void HangingTxns::stop() {
  may_start_ = false;
  timer_.cancel();
}

// No transaction that a coordinator knows is open at two checks.
void HangingTxns::check_later() {
  io::Executor& home = node_.reactors[0]->executor;
  const std::chrono::milliseconds longest(std::int64_t{node_.config.transaction_max_timeout_ms} +
                                          node_.config.transaction_abort_check_interval_ms);
  home.timers().set(timer_, home.now() + longest + kHangingTxnMargin);
}

void HangingTxns::check() {
  const std::set<Key> before = std::exchange(open_, {});
  const auto table = node_.partitions->snapshot();
  for (const auto& [id, topic] : table->by_id) {
    for (const auto& partition : topic->partitions) {
      if (partition == nullptr) continue;
      for (const ProducerEntry& entry : partition->txns.open_transactions()) {
        const Key key{id, partition->index(), *entry.current_txn_first_offset};
        open_.insert(key);
        if (before.contains(key)) node_.loss_reports->record(hanging_loss(*partition, entry));
      }
    }
  }
  check_later();
}

}  // namespace broker
