// Hands the Archiving records of one window to the dead-letter writer, one order at a time, and
// archives them once they are copied. It retries for as long as that takes. It belongs to the
// share partition's reactor.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/dead_letter/dead_letter_writer.h"
#include "broker/share/core/window.h"
#include "common/base/backoff.h"
#include "common/io/task_scope.h"

namespace broker::share {

class DeadLetterFeed {
 public:
  // `wake` asks the owner to call run() again.
  DeadLetterFeed(Node& node, io::Executor& home, Stats& stats, std::function<void()> wake)
      : node_(node), home_(home), stats_(stats), wake_(std::move(wake)) {}

  // Applies the result of the last order, and sends the next one if it is due.
  void run(Window& window, const std::string& group, const std::shared_ptr<Partition>& source);
  // Returns when run() has something to retry, or the maximum.
  base::Instant retry_at() const { return retry_at_; }
  // Says why the last order failed. It is empty after a success.
  const std::string& error() const { return error_; }

 private:
  void finish(Window& window, const std::string& group, const Partition& source);

  Node& node_;
  io::Executor& home_;
  Stats& stats_;
  const std::function<void()> wake_;
  std::vector<Span> ordered_;  // It is empty unless an order is under way.
  std::optional<DeadLetterResult> result_;
  base::Backoff backoff_{std::chrono::milliseconds(100), std::chrono::seconds(5)};
  base::Instant retry_at_ = base::Instant::max();
  std::string error_;
  io::TaskScope scope_;
};

}  // namespace broker::share
