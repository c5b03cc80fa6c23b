// Creates the internal topic of a kind of coordinators when somebody first needs one. It lives on
// the home executor. Many may ask at once, and the controller is asked once.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "broker/node/node.h"
#include "common/io/executor.h"
#include "common/wire/error_code.h"
#include "proto/controller.pb.h"

namespace broker {

// Where the coordinator of a key is.
struct CoordinatorPlace {
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::string message;
  base::BrokerId broker{-1};
};

// Which of `count` partitions has a group or a transactional id.
std::size_t coordinator_partition(std::string_view key, std::size_t count, meta::Relocation stage);

class CoordinatorTopic {
 public:
  using Done = std::move_only_function<void(const wire::Error&)>;

  struct Shape {
    std::string name;
    std::int32_t partitions = 0;
    std::int16_t replication_factor = 0;  // at most: as many as there are brokers
    std::int32_t segment_bytes = 0;
    std::int32_t min_isr = 0;  // at most: as many as there are replicas. 0: the brokers' default
    std::int32_t message_bytes_max = 0;  // 0: the brokers' default
    bool is_compacted = true;  // Otherwise the coordinator deletes what it no longer needs.
  };
  CoordinatorTopic(Node& node, Shape shape);
  ~CoordinatorTopic();

  // Any thread. `done` on `back`, once the topic is there and its partitions are open, or with why
  // it is not: COORDINATOR_NOT_AVAILABLE, which clients retry.
  void ensure(io::Executor& back, Done done);
  // Home. Who waits is told.
  void stop();
  // Any thread. What the controller is asked for.
  proto::CreateTopicsRequest creation() const;

 private:
  struct Waiter {
    io::Executor* back;
    Done done;
  };
  static constexpr std::size_t kWaitersMax = 10'000;

  void enter(Waiter waiter);
  void create();
  void finish(const wire::Error& error);
  static void tell(Waiter waiter, const wire::Error& error);
  io::Executor& home() const;

  Node& node_;
  const Shape shape_;
  std::deque<Waiter> waiters_;
  bool creating_ = false;
  bool stopped_ = false;
  std::shared_ptr<bool> alive_;
};

}  // namespace broker
