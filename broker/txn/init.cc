// InitProducerId with a transactional id: a new owner takes over, fences the one before and ends
// what it left open; or the owner itself goes on after an error (KIP-360).
#include <algorithm>
#include <utility>

#include "broker/coordination/core/byte_limit.h"
#include "broker/txn/limits.h"
#include "broker/txn/txn_coordinator.h"
#include "common/base/mutant.h"

namespace broker::txn {

using wire::ErrorCode;

namespace {

// May the producer be who it says? Its epoch is looked at later, where it matters.
bool may_go_on(const Transaction& current, const Producer& expected) {
  if (current.epoch == kNoEpoch || expected.id == current.producer_id) return true;
  // It ran out of epochs and missed the answer that gave it another id.
  return expected.id == current.previous_producer_id && expected.epoch >= kLastEpoch;
}

}  // namespace

void TxnCoordinator::handle(const Call& call, const InitProducer& request, Output& out) {
  auto refuse = [&](ErrorCode error) { answer(call.token, ProducerAnswer{.error = error}, out); };
  if (request.id.empty()) return refuse(ErrorCode::kInvalidRequest);
  if (request.timeout_ms <= 0 || request.timeout_ms > config_.timeout_ms_max) {
    return refuse(ErrorCode::kInvalidTransactionTimeout);
  }
  const Transaction* current = find(request.id);
  if (current == nullptr) return init_new(call, request, out);
  if (request.expected && !may_go_on(*current, *request.expected)) {
    return refuse(ErrorCode::kProducerFenced);
  }
  switch (current->state) {
    case State::kEmpty:
    case State::kCompleteCommit:
    case State::kCompleteAbort:
      return init_idle(call, request, *current, out);
    case State::kOngoing:
      // A zombie must not end the transaction of who came after it.
      if (request.expected && request.expected->epoch != current->epoch) {
        return refuse(ErrorCode::kProducerFenced);
      }
      // The owner itself asks again with the same epoch when the abort is complete.
      fence(*current, request.expected ? current->epoch : kNoEpoch, call.wall_ms, out);
      return answer_after(last_append_, call.token,
                          ProducerAnswer{.error = ErrorCode::kConcurrentTransactions}, out);
    case State::kPrepareCommit:
    case State::kPrepareAbort:
    case State::kDead:
      return refuse(ErrorCode::kConcurrentTransactions);
  }
}

void TxnCoordinator::init_new(const Call& call, const InitProducer& request, Output& out) {
  if (transactions_.size() >= kTransactionsMax) {
    return answer(call.token, ProducerAnswer{.error = ErrorCode::kCoordinatorNotAvailable}, out);
  }
  if (id_bytes_ + request.id.size() > limit_for_new_id(request.id, config_.id_bytes_max)) {
    return answer(call.token, ProducerAnswer{.error = ErrorCode::kPolicyViolation}, out);
  }
  const auto id = take_producer_id(call, request, out);
  if (!id) return;
  Transaction made{.id = request.id,
                   .producer_id = *id,
                   .epoch = base::ProducerEpoch(0),
                   .timeout_ms = request.timeout_ms};
  save(std::move(made), call.wall_ms, out);
  answer_after(last_append_, call.token, ProducerAnswer{.producer = {*id, base::ProducerEpoch(0)}},
               out);
}

// Nothing is open: the epoch rises, or the producer gets another id when there is no epoch left.
void TxnCoordinator::init_idle(const Call& call, const InitProducer& request,
                               const Transaction& current, Output& out) {
  Transaction next = current;
  next.state = State::kEmpty;
  next.previous_producer_id = current.producer_id;
  next.partitions.clear();
  next.started_ms = -1;
  next.timeout_ms = request.timeout_ms;
  const auto& expected = request.expected;
  // An owner that goes on keeps a shared ID, because its retry after a lost answer would be fenced.
  const bool replaces_shared_id = !expected && current.producer_id < request.shared_ids_end;
  // An abort in the last epoch has used the one beyond it, which no producer may get.
  const bool was_aborted_in_last_epoch =
      current.epoch > kLastEpoch && expected && expected->epoch == current.last_epoch;
  if (replaces_shared_id || was_aborted_in_last_epoch ||
      (current.epoch_exhausted() && (!expected || expected->epoch == current.epoch))) {
    const auto id = take_producer_id(call, request, out);
    if (!id) return;
    next.producer_id = *id;
    next.epoch = base::ProducerEpoch(0);
    next.last_epoch = expected ? expected->epoch : kNoEpoch;
  } else if (!expected || expected->epoch == current.epoch || current.epoch == kNoEpoch) {
    next.last_epoch = expected ? current.epoch : kNoEpoch;
    next.epoch = current.epoch + std::int16_t{1};
  } else if (expected->epoch == current.last_epoch) {
    // It did rise; the answer was lost.
  } else {
    return answer(call.token, ProducerAnswer{.error = ErrorCode::kProducerFenced}, out);
  }
  if (MUTANT("txn-keeps-epoch-of-new-owner")) next.epoch = current.epoch;
  const Producer producer{next.producer_id, next.epoch};
  save(std::move(next), call.wall_ms, out);
  answer_after(last_append_, call.token, ProducerAnswer{.producer = producer}, out);
}

// Aborts what is open under an epoch that its owner does not have. Who comes with the epoch
// `may_go_on` gets it.
void TxnCoordinator::fence(const Transaction& current, base::ProducerEpoch may_go_on,
                           base::WallMs wall_ms, Output& out) {
  Transaction next = current;
  if (!MUTANT("txn-fences-nobody")) next.epoch = current.epoch + std::int16_t{1};
  next.last_epoch = may_go_on;
  prepare(std::move(next), false, wall_ms, out);
}

// Leaders report what a marker aborts if it skips an epoch. Other partitions may have even later
// epochs, so it skips many. The producer ID stays, so that their leaders recognize it.
bool TxnCoordinator::on_unknown_epoch(const std::string& id, const Producer& asked,
                                      const TopicPartition& at, base::ProducerEpoch epoch,
                                      base::WallMs wall_ms, Output& out) {
  constexpr int kSkippedEpochs = 1'000;
  const Transaction* current = find(id);
  if (current == nullptr || current->is_preparing() ||
      asked != Producer{current->producer_id, current->epoch})
    return false;
  Transaction next = *current;
  next.unchecked.clear();
  if (!next.is_open()) next.started_ms = wall_ms;
  if (next.partitions.insert(at).second && !fits(next)) next.partitions.erase(at);
  next.epoch = base::ProducerEpoch(static_cast<std::int16_t>(
      std::min(std::max(epoch, next.epoch).value() + kSkippedEpochs, kLastEpoch.value() + 1)));
  next.last_epoch = kNoEpoch;
  prepare(std::move(next), false, wall_ms, out);
  return true;
}

}  // namespace broker::txn
