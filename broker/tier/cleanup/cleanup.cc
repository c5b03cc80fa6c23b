#include "broker/tier/cleanup/cleanup.h"

#include <algorithm>
#include <coroutine>
#include <utility>

#include "broker/tier/cleanup/orphan_sweep.h"
#include "broker/tier/cleanup/topic_sweep.h"

namespace broker::tier {

// Runs each sweep in an endless task. Destroying the tasks destroys all their suspended frames.
class Cleanup::Sweeps {
 public:
  Sweeps(CleanupSetup setup, CleanupStats& stats)
      : context_(std::move(setup), stats),
        topics_(context_),
        orphans_(context_),
        topic_task_(repeat([this] { return topics_.run(); }, context_.config.cleanup_interval_ms)),
        orphan_task_(
            repeat([this] { return orphans_.run(); }, context_.config.orphan_interval_ms)) {
    topic_task_.await_suspend(std::noop_coroutine());
    orphan_task_.await_suspend(std::noop_coroutine());
  }

 private:
  // The first pass begins soon after the start, so that frequent restarts do not prevent it.
  io::Task<void> repeat(std::function<io::Task<Swept<>>()> sweep, std::int64_t interval_ms) {
    const std::int64_t retry_ms = std::min(interval_ms, context_.config.retry_backoff_max_ms);
    for (std::int64_t pause_ms = retry_ms;;) {
      co_await context_.wait_until(context_.executor.now() + span_of(pause_ms));
      if (context_.is_in_charge()) {
        pause_ms = is_interrupted(co_await sweep()) ? retry_ms : interval_ms;
      } else {
        context_.stats.deleted_topics = 0;
        context_.stats.unknown_topics = 0;
        pause_ms = retry_ms;
      }
    }
  }

  SweepContext context_;
  TopicSweep topics_;
  OrphanSweep orphans_;
  io::Task<void> topic_task_;
  io::Task<void> orphan_task_;
};

Cleanup::Cleanup() = default;
Cleanup::~Cleanup() = default;

void Cleanup::start(CleanupSetup setup) {
  sweeps_ = std::make_unique<Sweeps>(std::move(setup), stats_);
}

void Cleanup::stop() { sweeps_ = nullptr; }

}  // namespace broker::tier
