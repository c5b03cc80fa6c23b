// Deletes the objects that nobody needs any more (docs/internals/tiered-cleanup.md). Every broker
// with a bucket has one on its home executor, and only that of the live broker with the lowest ID
// sends requests. It needs no partition's leader, and keeps nothing that a restart must not lose.
#pragma once

#include <memory>

#include "broker/tier/cleanup/sweep_context.h"

namespace broker::tier {

class Cleanup {
 public:
  Cleanup();
  ~Cleanup();
  Cleanup(const Cleanup&) = delete;
  Cleanup& operator=(const Cleanup&) = delete;

  void start(CleanupSetup setup);
  // It sends no further request and ignores the answers.
  void stop();
  const CleanupStats& stats() const { return stats_; }

 private:
  class Sweeps;
  CleanupStats stats_;
  std::unique_ptr<Sweeps> sweeps_;
};

}  // namespace broker::tier
