// The part of a request whose share partitions are on one reactor, which owns it. It applies the
// acknowledgements, waits for records and acquires them, waits until all parts have stored their
// changes, and only then starts the locks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/share/request.h"
#include "broker/share/share_partition.h"
#include "broker/share/split_request.h"
#include "common/base/timer_wheel.h"
#include "common/io/task_scope.h"

namespace broker::share {

class Operation final : public std::enable_shared_from_this<Operation> {
 public:
  struct Setting {
    // There is one for each item, and it is null if the item has no partition.
    std::vector<std::shared_ptr<SharePartition>> partitions;
    base::Duration lock_duration{};
    std::size_t rotation = 0;  // Requests start at different partitions, so that none starves.
  };

  // Any thread may construct it.
  Operation(io::Executor& home, Request request, std::shared_ptr<SplitRequest> whole,
            std::size_t part)
      : home_(home), request_(std::move(request)), whole_(std::move(whole)), part_(part) {}

  const Request& request() const { return request_; }
  const std::shared_ptr<SplitRequest>& whole() const { return whole_; }
  // `on_finished` is called once, perhaps from within this call.
  void start(Setting setting, io::Executor::Work on_finished);
  // Takes note of what has happened to the other parts, the caller and the holder.
  void advance();

 private:
  struct Slot final : SharePartition::Waiter {
    void on_share_event() override { owner->on_event(index); }

    Operation* owner = nullptr;
    std::size_t index = 0;
    std::shared_ptr<SharePartition> share;
    std::optional<SharePartition::Place> place;
    bool must_acknowledge = false;
    bool has_looked = false;       // It has been seen while it was not busy.
    std::uint64_t generation = 0;  // The records were acquired in this generation.
  };

  void on_event(std::size_t index);
  Terms terms_at(const SharePartition& share) const;
  void acknowledge(std::size_t index);
  // These return whether the request has waited long enough for what it reads.
  bool read();
  bool look_at(std::size_t index);
  bool has_enough_bytes();
  // With `first`, it looks at the other slots only if that one has records.
  bool take_records(std::optional<std::size_t> first = std::nullopt);
  // Returns whether the slot has now been seen while it was not busy.
  bool note_look(Slot& slot) const;
  // Returns records for which the response now has room, which the caller must acquire.
  std::optional<LogSource::Found> reserve(std::size_t index);
  std::optional<LogSource::Found> find(std::size_t index, const Allowance& allowance);

  void await_write(std::size_t index, bool is_acknowledgement);
  void update_waits();
  void shorten_wait_of_holder();
  bool is_abandoned() const;
  // Returns whether any acquired records are left.
  bool drop_void_records();
  void withdraw(std::size_t index);
  void finish();

  io::Executor& home_;
  Request request_;
  const std::shared_ptr<SplitRequest> whole_;
  const std::size_t part_;
  io::Executor::Work on_finished_;
  std::vector<Slot> slots_;
  base::Duration lock_duration_{};
  std::size_t rotation_ = 0;
  base::Instant deadline_{};
  base::Timer timer_;
  std::size_t unacknowledged_count_ = 0;
  std::size_t write_count_ = 0;  // It waits for so many writes.
  std::size_t busy_count_ = 0;   // So many slots that it reads have not been seen yet.
  std::uint32_t attempts_ = 0;
  bool is_reading_ = false;
  bool has_acquired_ = false;
  bool is_settled_ = false;  // It only waits for the other parts.
  io::TaskScope scope_;
};

}  // namespace broker::share
