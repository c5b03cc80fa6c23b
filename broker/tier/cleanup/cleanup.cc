#include "broker/tier/cleanup/cleanup.h"

#include <algorithm>
#include <utility>

#include "broker/tier/cleanup/orphan_sweep.h"
#include "broker/tier/cleanup/topic_sweep.h"
#include "common/io/task_scope.h"

namespace broker::tier {

// Runs each sweep in an endless task.
class Cleanup::Sweeps {
 public:
  Sweeps(CleanupSetup setup, CleanupStats& stats)
      : context_(std::move(setup), stats), topics_(context_), orphans_(context_) {
    scope_.spawn(repeat([this] { return topics_.run(); }, context_.config.cleanup_interval_ms));
    scope_.spawn(repeat([this] { return orphans_.run(); }, context_.config.orphan_interval_ms));
  }

 private:
  // The first pass begins soon after the start, so that frequent restarts do not prevent it.
  io::Task<void> repeat(std::function<io::Task<Swept<>>()> sweep, std::int64_t interval_ms) {
    const std::int64_t retry_ms = std::min(interval_ms, context_.config.retry_backoff_max_ms);
    for (std::int64_t pause_ms = retry_ms;;) {
      co_await io::pause_for(context_.executor, span_of(pause_ms));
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
  io::TaskScope scope_;
};

Cleanup::Cleanup() = default;
Cleanup::~Cleanup() = default;

void Cleanup::start(CleanupSetup setup) {
  sweeps_ = std::make_unique<Sweeps>(std::move(setup), stats_);
}

void Cleanup::stop() { sweeps_ = nullptr; }

}  // namespace broker::tier
