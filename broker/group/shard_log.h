// The appends that one shard has requested, and the responses and orders that wait until they are
// committed. GroupCoordinator owns it. It does no I/O: everything leaves through an Output.
//
// Appends leave in the order of their numbers. A response that depends on an append leaves once,
// either after that append is committed or with an error.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "broker/group/group.h"
#include "broker/group/ids.h"
#include "broker/group/requests.h"
#include "broker/group/turn.h"
#include "common/wire/error_code.h"

namespace broker::group {

class ShardLog {
 public:
  explicit ShardLog(std::size_t batch_bytes_max) : batch_bytes_max_(batch_bytes_max) {}

  void set_batch_bytes_max(std::size_t bytes) { batch_bytes_max_ = bytes; }
  // Returns whether one batch can hold the records.
  bool fits(const std::vector<Record>& records) const;
  bool fits(const Record& record) const;

  // Appends the records as one batch, which becomes the group's last append.
  void append(Group& group, std::vector<Record> records, Turn& turn);
  // Appends the records in as many batches as they need, which may be none. Every prefix of the
  // records must be a valid state, because a crash can lose the later batches.
  void append_in_parts(Group& group, std::vector<Record> records, Turn& turn);
  AppendNumber append_marker(const EndTransaction& request, Turn& turn);

  AppendNumber last_append() const { return last_append_; }
  bool is_committed(AppendNumber number) const { return number <= committed_; }

  // Responds as soon as the append `number` is committed.
  void answer_after(AppendNumber number, Token token, Response response, Turn& turn);
  // Sends the order as soon as the group's last append is committed.
  OrderNumber order_after(const Group& group, ShareStateWork work, Turn& turn);
  void on_committed(AppendNumber number, Output& out);
  // Fails the responses that wait for an append up to `number` with the translation of `error`.
  void fail_waiting(AppendNumber number, wire::ErrorCode error, Output& out);

 private:
  struct Waiting {
    AppendNumber after;
    Reply reply;
  };
  struct WaitingOrder {
    AppendNumber after;
    Order order;
  };

  std::size_t batch_bytes_max_;
  AppendNumber last_append_{};
  AppendNumber committed_{};
  std::deque<Waiting> waiting_;  // The responses are sorted by `after`.
  OrderNumber last_order_{};
  std::deque<WaitingOrder> orders_;  // The orders are sorted by `after` too.
};

}  // namespace broker::group
