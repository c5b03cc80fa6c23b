#include "broker/group/shard_log.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/coordination/core/coordinator_error.h"
#include "broker/group/limits.h"
#include "broker/group/record_codec.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

using wire::ErrorCode;

// OffsetCommit has its own error for records that are too large.
ErrorCode commit_error(ErrorCode append_error) {
  const bool is_too_large = append_error == ErrorCode::kMessageTooLarge ||
                            append_error == ErrorCode::kRecordListTooLarge ||
                            append_error == ErrorCode::kInvalidFetchSize;
  return is_too_large ? ErrorCode::kInvalidCommitOffsetSize
                      : coordinator_error(append_error, OtherErrors::kUnchanged);
}

// Replaces a response whose append failed with one that reports the failure.
struct ReplaceWithError {
  ErrorCode append_error;

  ErrorCode error() const { return coordinator_error(append_error, OtherErrors::kUnchanged); }

  void operator()(wire::JoinGroupResponse& response) const {
    response = {.error_code = error(), .member_id = response.member_id};
  }
  void operator()(wire::SyncGroupResponse& response) const { response = {.error_code = error()}; }
  void operator()(wire::HeartbeatResponse& response) const { response = {.error_code = error()}; }
  void operator()(wire::LeaveGroupResponse& response) const { response = {.error_code = error()}; }
  void operator()(StreamsHeartbeatAnswer& answer) const {
    answer = {.response = {.error_code = error()}};
  }
  void operator()(FoundRepeats& /*response*/) const {}
  void operator()(StreamsTopicsNoted& /*response*/) const {}
  void operator()(DescribedStreamsGroup& response) const {
    std::string group_id = std::move(response.group.group_id);
    response.group = {.error_code = error(), .group_id = std::move(group_id)};
  }
  void operator()(OffsetsCommitted& response) const {
    for (OffsetCommitted& partition : response.partitions) {
      if (partition.error == ErrorCode::kNone) partition.error = commit_error(append_error);
    }
  }
  void operator()(FetchedOffsets& response) const { response = {.error = error()}; }
  void operator()(ListedGroups& response) const { response = {.error = error()}; }
  void operator()(DescribedGroup& response) const {
    response = {.error = error(), .group_id = std::move(response.group_id)};
  }
  void operator()(GroupDeleted& response) const { response = {.error = error()}; }
  void operator()(OffsetsDeleted& response) const { response = {.error = error()}; }
  void operator()(wire::ConsumerGroupHeartbeatResponse& response) const {
    response = {.error_code = error()};
  }
  void operator()(DescribedConsumerGroup& response) const {
    std::string group_id = std::move(response.group.group_id);
    response.group = {.error_code = error(), .group_id = std::move(group_id)};
  }
  void operator()(wire::ShareGroupHeartbeatResponse& response) const {
    response = {.error_code = error()};
  }
  void operator()(DescribedShareGroup& response) const {
    std::string group_id = std::move(response.group.group_id);
    response.group = {.error_code = error(), .group_id = std::move(group_id)};
  }
  void operator()(SharePartitionsListed& response) const { response = {.error = error()}; }
  void operator()(ShareStateChanged& response) const { response = {.error = {.code = error()}}; }
  void operator()(TransactionEnded& response) const { response = {.error = append_error}; }
};

}  // namespace

bool ShardLog::fits(const std::vector<Record>& records) const {
  std::size_t bytes = kBatchHeaderBytes;
  for (const Record& record : records) bytes += batch_bytes(record);
  return bytes <= batch_bytes_max_;
}

bool ShardLog::fits(const Record& record) const {
  return kBatchHeaderBytes + batch_bytes(record) <= batch_bytes_max_;
}

void ShardLog::append(Group& group, std::vector<Record> records, Turn& turn) {
  CHECK(!records.empty());
  last_append_ = last_append_ + 1;
  group.last_append = last_append_;
  turn.out.append.push_back(
      {.number = last_append_, .timestamp_ms = turn.wall_ms, .records = std::move(records)});
}

void ShardLog::append_in_parts(Group& group, std::vector<Record> records, Turn& turn) {
  std::vector<Record> part;
  std::size_t bytes = kBatchHeaderBytes;
  for (Record& record : records) {
    const std::size_t more = batch_bytes(record);
    const bool full = part.size() == kTombstonesPerAppend || bytes + more > batch_bytes_max_;
    if (full && !part.empty()) {
      append(group, std::exchange(part, {}), turn);
      bytes = kBatchHeaderBytes;
    }
    bytes += more;
    part.push_back(std::move(record));
  }
  if (!part.empty()) append(group, std::move(part), turn);
}

AppendNumber ShardLog::append_marker(const EndTransaction& request, Turn& turn) {
  last_append_ = last_append_ + 1;
  turn.out.append.push_back({.number = last_append_,
                             .timestamp_ms = turn.wall_ms,
                             .records = {},
                             .producer = request.producer,
                             .marker = request.marker});
  return last_append_;
}

void ShardLog::answer_after(AppendNumber number, Token token, Response response, Turn& turn) {
  CHECK(number <= last_append_);
  if (is_committed(number) || MUTANT("group-answers-before-commit")) {
    return turn.answer(token, std::move(response));
  }
  // Most responses wait for the newest append, so this usually inserts at the end.
  const auto at = std::ranges::upper_bound(waiting_, number, {}, &Waiting::after);
  waiting_.insert(at,
                  {.after = number, .reply = {.token = token, .response = std::move(response)}});
}

OrderNumber ShardLog::order_after(const Group& group, ShareStateWork work, Turn& turn) {
  last_order_ = last_order_ + 1;
  Order order{.number = last_order_, .group_id = group.id, .work = std::move(work)};
  if (is_committed(group.last_append)) {
    turn.out.orders.push_back(std::move(order));
  } else {
    const auto at = std::ranges::upper_bound(orders_, group.last_append, {}, &WaitingOrder::after);
    orders_.insert(at, {.after = group.last_append, .order = std::move(order)});
  }
  return last_order_;
}

void ShardLog::on_committed(AppendNumber number, Output& out) {
  CHECK(number <= last_append_);
  if (is_committed(number)) return;
  committed_ = number;
  for (; !waiting_.empty() && waiting_.front().after <= number; waiting_.pop_front()) {
    out.reply.push_back(std::move(waiting_.front().reply));
  }
  for (; !orders_.empty() && orders_.front().after <= number; orders_.pop_front()) {
    out.orders.push_back(std::move(orders_.front().order));
  }
}

void ShardLog::fail_waiting(AppendNumber number, ErrorCode error, Output& out) {
  for (; !waiting_.empty() && waiting_.front().after <= number; waiting_.pop_front()) {
    Reply& reply = waiting_.front().reply;
    std::visit(ReplaceWithError{error}, reply.response);
    out.reply.push_back(std::move(reply));
  }
}

}  // namespace broker::group
