#include "tests/sim/cluster/clients/txn_keeper.h"

#include "common/wire/msg/add_offsets_to_txn_request.h"
#include "common/wire/msg/add_offsets_to_txn_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"
#include "common/wire/msg/txn_offset_commit_request.h"
#include "common/wire/msg/txn_offset_commit_response.h"

namespace sim {

using wire::ErrorCode;

TxnKeeper::TxnKeeper(Facts& facts, const std::string& name, std::vector<std::string> brokers,
                     bool version_two)
    : Keeper(facts, name, std::move(brokers), 1),
      version_two_(version_two),
      groups_{"first of " + name, "second of " + name} {}

void TxnKeeper::ask() {
  switch (step_) {
    case Step::kInit:
      return init();
    case Step::kAdd:
      return add();
    case Step::kCommit:
      return commit();
    case Step::kEnd:
      return end();
    case Step::kRead:
      return read();
  }
}

void TxnKeeper::go(Step step, std::size_t group) {
  step_ = step == Step::kAdd && version_two_ ? Step::kCommit : step;
  group_ = group;
  if (step_ == Step::kCommit || step_ == Step::kRead) return turn_to(0, groups_[group]);
  turn_to(1, name_);
}

void TxnKeeper::begin() {
  ++offset_;
  commits_ = random_.chance(3, 4);
  go(Step::kAdd);
}

void TxnKeeper::init() {
  const wire::InitProducerIdRequest request{.transactional_id = name_,
                                            .transaction_timeout_ms = 900'000};
  client_.call<wire::InitProducerIdResponse>(request, 4, [this](const auto* response) {
    if (went_wrong(response != nullptr, response ? response->error_code : ErrorCode::kNone)) return;
    producer_id_ = response->producer_id;
    epoch_ = response->producer_epoch;
    begin();
  });
}

void TxnKeeper::add() {
  const wire::AddOffsetsToTxnRequest request{.transactional_id = name_,
                                             .producer_id = producer_id_,
                                             .producer_epoch = epoch_,
                                             .group_id = groups_[group_]};
  client_.call<wire::AddOffsetsToTxnResponse>(request, 3, [this](const auto* response) {
    if (went_wrong(response != nullptr, response ? response->error_code : ErrorCode::kNone)) return;
    go(Step::kCommit, group_);
  });
}

void TxnKeeper::commit() {
  wire::TxnOffsetCommitRequest request{.transactional_id = name_,
                                       .group_id = groups_[group_],
                                       .producer_id = producer_id_,
                                       .producer_epoch = epoch_};
  request.topics.push_back({.name = "kept", .partitions = {{.committed_offset = offset_}}});
  client_.call<wire::TxnOffsetCommitResponse>(
      request, version_two_ ? 5 : 3, [this](const auto* response) {
        const ErrorCode error =
            response ? response->topics.at(0).partitions.at(0).error_code : ErrorCode::kNone;
        if (went_wrong(response != nullptr, error)) return;
        if (group_ + 1 < groups_.size()) return go(Step::kAdd, group_ + 1);
        go(Step::kEnd);
      });
}

void TxnKeeper::end() {
  const wire::EndTxnRequest request{.transactional_id = name_,
                                    .producer_id = producer_id_,
                                    .producer_epoch = epoch_,
                                    .committed = commits_};
  client_.call<wire::EndTxnResponse>(request, version_two_ ? 5 : 3, [this](const auto* response) {
    if (went_wrong(response != nullptr, response ? response->error_code : ErrorCode::kNone)) return;
    if (version_two_) epoch_ = response->producer_epoch;
    if (commits_) committed_ = offset_;
    go(Step::kRead);
  });
}

void TxnKeeper::read() {
  wire::OffsetFetchRequest request{.require_stable = true};
  auto& group = request.groups.emplace_back();
  group.group_id = groups_[group_];
  group.topics.emplace().push_back({.name = "kept", .partition_indexes = {0}});
  client_.call<wire::OffsetFetchResponse>(request, 8, [this](const auto* response) {
    if (went_wrong(response != nullptr,
                   response ? response->groups.at(0).error_code : ErrorCode::kNone))
      return;
    const auto& found = response->groups.at(0).topics.at(0).partitions.at(0);
    if (went_wrong(true, found.error_code)) return;
    if (found.committed_offset != committed_) {
      return facts_.wrong(groups_[group_] + " committed " + std::to_string(committed_) +
                          " and is told " + std::to_string(found.committed_offset));
    }
    if (group_ + 1 < groups_.size()) return go(Step::kRead, group_ + 1);
    ++confirmed_;
    begin();
  });
}

}  // namespace sim
