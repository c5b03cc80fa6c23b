// AddPartitionsToTxn, EndTxn, and what follows: markers, and the transaction's completion.
#include <algorithm>
#include <utility>

#include "broker/txn/txn_coordinator.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::txn {

using wire::ErrorCode;

namespace {

constexpr std::int16_t kEpochPerTransaction = 2;  // the transaction version since which it rises

ErrorCode check_producer(const Transaction* current, const Producer& producer) {
  if (current == nullptr) return ErrorCode::kInvalidProducerIdMapping;
  // First of all: a producer that has just been given another id may come with it already.
  if (current->is_preparing()) return ErrorCode::kConcurrentTransactions;
  if (current->producer_id != producer.id) return ErrorCode::kInvalidProducerIdMapping;
  if (current->epoch != producer.epoch && !MUTANT("txn-takes-any-epoch")) {
    return ErrorCode::kProducerFenced;
  }
  return ErrorCode::kNone;
}

// Only leaders wait for a check. librdkafka cannot abort while its own request is being refused.
bool awaits_check(const AddPartitions& request, const Transaction& current) {
  if (!request.verify_only && request.client_version < kEpochPerTransaction) return false;
  return !request.unchecked.empty() ||
         std::ranges::any_of(request.partitions, [&](const TopicPartition& at) {
           return current.unchecked.contains(at);
         });
}

}  // namespace

void TxnCoordinator::handle(const Call& call, const AddPartitions& request, Output& out) {
  auto refuse = [&](ErrorCode error) { answer(call.token, PartitionsAnswer{.error = error}, out); };
  if (request.id.empty()) return refuse(ErrorCode::kInvalidRequest);
  const Transaction* current = find(request.id);
  const ErrorCode error = check_producer(current, request.producer);
  if (error != ErrorCode::kNone) return refuse(error);
  if (awaits_check(request, *current)) return refuse(ErrorCode::kConcurrentTransactions);
  PartitionsAnswer response;
  response.partitions.assign(request.partitions.size(), {});
  const bool is_open = current->is(State::kOngoing);
  if (request.verify_only) {
    for (std::size_t i = 0; i < request.partitions.size(); ++i) {
      const bool is_in = is_open && current->partitions.contains(request.partitions[i]);
      if (!is_in) response.partitions[i].error = ErrorCode::kTransactionAbortable;
      response.partitions[i].last_abort =
          last_abort_in(current->last_aborts, request.partitions[i]);
    }
    return answer_after(current->last_append, call.token, std::move(response), out);
  }
  const bool has_all = std::ranges::all_of(request.partitions, [&](const TopicPartition& at) {
    return current->partitions.contains(at);
  });
  if (request.partitions.empty() || (is_open && has_all && request.unchecked.empty())) {
    return answer_after(current->last_append, call.token, std::move(response), out);
  }
  Transaction next = *current;
  if (!is_open) {
    next.started_ms = call.wall_ms;
    next.started_at = call.now;
    next.partitions.clear();
  }
  next.state = State::kOngoing;
  next.previous_producer_id = current->producer_id;
  next.partitions.insert(request.partitions.begin(), request.partitions.end());
  next.unchecked.insert(request.unchecked.begin(), request.unchecked.end());
  next.client_version = request.client_version;
  if (!fits(next)) return refuse(ErrorCode::kUnknownServerError);
  save(std::move(next), call.wall_ms, out);
  answer_after(last_append_, call.token, std::move(response), out);
}

void TxnCoordinator::on_checks_passed(const std::string& id,
                                      const std::vector<TopicPartition>& passed,
                                      base::WallMs wall_ms, Output& out) {
  const Transaction* current = find(id);
  if (current == nullptr || current->unchecked.empty()) return;
  Transaction next = *current;
  for (const TopicPartition& at : passed) next.unchecked.erase(at);
  if (next.unchecked.size() < current->unchecked.size()) save(std::move(next), wall_ms, out);
}

namespace {

// Of version 2: the owner sends again what was done already, since it missed the answer.
bool is_retry(const EndTransaction& request, const Transaction& current) {
  const bool same_id = request.producer.id == current.producer_id;
  if (same_id && request.producer.epoch + std::int16_t{1} == current.epoch) return true;
  return request.producer.id == current.previous_producer_id &&
         request.producer.epoch == kLastEpoch && current.epoch == base::ProducerEpoch(0);
}

void number_decision(Numbers& numbers, const Call& call, bool commit) {
  if (call.numbers_markers || numbers.last != 0)
    numbers.last = std::max(numbers.last + 1, call.wall_ms);
  if (commit) numbers.last_commit = std::max<std::int64_t>(numbers.last, 1);
}

bool matches(const Transaction& current, bool commit) {
  return commit ? current.is(State::kCompleteCommit) || current.is(State::kPrepareCommit)
                : current.is(State::kCompleteAbort) || current.is(State::kPrepareAbort);
}

}  // namespace

// NONE: may be prepared. What is done already is told apart by the caller.
ErrorCode TxnCoordinator::check_end(const EndTransaction& request,
                                    const Transaction& current) const {
  const bool v2 = request.client_version >= kEpochPerTransaction;
  const bool retry = v2 && is_retry(request, current);
  if (current.is_preparing()) {
    // By now the epoch is the next transaction's, if it rises.
    const bool is_owner =
        v2 ? retry : request.producer == Producer{current.producer_id, current.epoch};
    if (request.producer.id != current.producer_id) return ErrorCode::kConcurrentTransactions;
    if (!is_owner) return ErrorCode::kProducerFenced;
    return matches(current, request.commit) ? ErrorCode::kConcurrentTransactions
                                            : ErrorCode::kInvalidTxnState;
  }
  if (request.producer.id != current.producer_id && !retry) {
    return ErrorCode::kInvalidProducerIdMapping;
  }
  const bool is_current = request.producer == Producer{current.producer_id, current.epoch};
  const bool may_retry = retry && current.is_complete();
  if (!is_current && !may_retry && !MUTANT("txn-takes-any-epoch")) {
    return ErrorCode::kProducerFenced;
  }
  if (request.commit && !current.unchecked.empty()) return ErrorCode::kConcurrentTransactions;
  if (current.is(State::kOngoing)) return ErrorCode::kNone;
  if (may_retry) {
    return matches(current, request.commit) ? ErrorCode::kNone : ErrorCode::kInvalidTxnState;
  }
  if (v2) {  // an abort of nothing still gives the next epoch: writes may be on their way
    return request.commit ? ErrorCode::kInvalidTxnState : ErrorCode::kNone;
  }
  return matches(current, request.commit) ? ErrorCode::kNone : ErrorCode::kInvalidTxnState;
}

void TxnCoordinator::handle(const Call& call, const EndTransaction& request, Output& out) {
  auto refuse = [&](ErrorCode error) { answer(call.token, ProducerAnswer{.error = error}, out); };
  if (request.id.empty()) return refuse(ErrorCode::kInvalidRequest);
  const Transaction* current = find(request.id);
  if (current == nullptr) return refuse(ErrorCode::kInvalidProducerIdMapping);
  const ErrorCode error = check_end(request, *current);
  if (error != ErrorCode::kNone) return refuse(error);
  const bool v2 = request.client_version >= kEpochPerTransaction;
  const bool is_done = current->is_complete() && (!v2 || is_retry(request, *current)) &&
                       !current->is(State::kOngoing);
  if (is_done && v2 && current->epoch > kLastEpoch) {
    // It timed out in its last epoch: there is none left that the producer could go on with.
    const auto id = take_producer_id(call, request, out);
    if (!id) return;
    Transaction next = *current;
    next.previous_producer_id = current->producer_id;
    next.producer_id = *id;
    next.epoch = base::ProducerEpoch(0);
    next.last_epoch = kNoEpoch;
    save(std::move(next), call.wall_ms, out);
    return answer_after(last_append_, call.token,
                        ProducerAnswer{.producer = {*id, base::ProducerEpoch(0)}}, out);
  }
  if (is_done) {
    return answer_after(current->last_append, call.token,
                        ProducerAnswer{.producer = {current->producer_id, current->epoch}}, out);
  }
  Transaction next = *current;
  next.client_version = request.client_version;
  Producer given{next.producer_id, next.epoch};
  if (v2) {
    if (current->epoch_exhausted()) {
      const auto id = take_producer_id(call, request, out);
      if (!id) return;
      next.next_producer_id = *id;
    }
    next.last_epoch = current->epoch;
    next.epoch = current->epoch + std::int16_t{1};
    given = next.next_producer_id != kNoProducerId
                ? Producer{next.next_producer_id, base::ProducerEpoch(0)}
                : Producer{next.producer_id, next.epoch};
  } else {
    number_decision(next.numbers, call, request.commit);
  }
  if (!current->is(State::kOngoing)) {
    next.partitions.clear();
    next.started_ms = call.wall_ms;
    next.started_at = call.now;
  }
  prepare(std::move(next), request.commit, call.wall_ms, out);
  answer_after(last_append_, call.token, ProducerAnswer{.producer = given}, out);
}

void TxnCoordinator::prepare(Transaction next, bool commit, base::WallMs wall_ms, Output& out) {
  next.state = commit ? State::kPrepareCommit : State::kPrepareAbort;
  next.previous_producer_id = next.producer_id;
  // A marker in these partitions could only abort another transaction, without a report.
  for (const TopicPartition& at : std::exchange(next.unchecked, {})) next.partitions.erase(at);
  ++(commit ? stats_.committed : stats_.aborted);
  const std::string id = next.id;
  save(std::move(next), wall_ms, out);
  order_markers(*find(id), out);
}

// The partitions may have later transactions of the producer, in any epoch. Only a commit marker of
// version 2, or with a number, cannot end one of those. Leaders report what the other markers
// abort.
void TxnCoordinator::retire(Transaction next, base::WallMs wall_ms, Output& out) {
  const bool commits = next.is(State::kPrepareCommit) &&
                       (next.client_version >= kEpochPerTransaction || next.numbers.last != 0);
  next.retires_producer = commits;
  next.unchecked.clear();
  if (!commits) next.retire_producer();
  if (next.is_open()) return prepare(std::move(next), commits, wall_ms, out);
  save(std::move(next), wall_ms, out);
}

// Once the preparation is durable: from then on there is no other outcome.
void TxnCoordinator::order_markers(Transaction& transaction, Output& out) {
  last_order_ = last_order_ + 1;
  transaction.order = last_order_;
  MarkerOrder order{.number = last_order_,
                    .id = transaction.id,
                    .producer = {transaction.producer_id, transaction.epoch},
                    .commit = transaction.is(State::kPrepareCommit),
                    .transaction_version = transaction.client_version,
                    .partitions = {transaction.partitions.begin(), transaction.partitions.end()},
                    .last_aborts = transaction.last_aborts,
                    .is_unclean = transaction.retires_producer};
  if (transaction.client_version < kEpochPerTransaction && !MUTANT("txn-markers-lack-numbers"))
    order.numbers = transaction.numbers;
  if (transaction.last_append <= committed_ || MUTANT("txn-marks-before-prepared")) {
    return out.markers.push_back(std::move(order));
  }
  park({.after = transaction.last_append, .what = std::move(order)});
}

void TxnCoordinator::on_markers_written(OrderNumber number, const std::string& id,
                                        LastAborts written, base::WallMs wall_ms, Output& out) {
  Transaction* current = find(id);
  if (current == nullptr || current->order != number) return;
  CHECK(current->is_preparing());
  Transaction next = *current;
  next.state = current->is(State::kPrepareCommit) ? State::kCompleteCommit : State::kCompleteAbort;
  next.order = OrderNumber{};
  next.partitions.clear();
  next.previous_producer_id = current->producer_id;
  if (current->next_producer_id != kNoProducerId) {
    next.producer_id = current->next_producer_id;
    next.next_producer_id = kNoProducerId;
    next.epoch = base::ProducerEpoch(0);
  }
  if (!written.empty()) {
    written.merge(next.last_aborts);
    next.last_aborts = std::move(written);
    // Without room for the positions, the producer needs a new ID.
    const bool has_grown = next.kept_bytes() > current->kept_bytes();
    if (!fits(next) || (has_grown && id_bytes_ > config_.id_bytes_max)) next.retire_producer();
  }
  if (next.retires_producer) next.retire_producer();
  save(std::move(next), wall_ms, out);
}

}  // namespace broker::txn
