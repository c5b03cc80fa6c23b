// Closes the logs at the end of a process. Those of one log directory share a few syncs of its file
// system. The marker of a clean end comes last.
#include <algorithm>
#include <atomic>
#include <set>
#include <utility>

#include "broker/hosting/hosting_round.h"
#include "broker/membership/registrar.h"
#include "common/base/mutant.h"
#include "common/base/mutex.h"

namespace broker {

using wire::ErrorCode;

namespace {

constexpr std::size_t kClosersMax = 8;

// Closes the logs that a sync of the directory's file system covers. A log that fails stays open,
// and Hosting::close_each() reports why.
void close_together(io::Disk& disk, LogDirectory& directory,
                    const std::vector<std::shared_ptr<Partition>>& partitions) {
  std::vector<std::pair<Partition*, FlushBatch>> begun;
  std::vector<std::shared_ptr<Upkeep>> upkeeps;
  for (const auto& partition : partitions) {
    if (partition->directory() != &directory) continue;
    partition->with_log([&](Log& log) {
      if (!directory.sync_scope().covers(log.directory())) return;
      std::optional<FlushBatch> batch = log.begin_close().value_or(std::nullopt);
      if (!batch) return;
      // There may be more logs than file descriptors.
      for (FlushBatch::Data& data : batch->data) data.file = nullptr;
      upkeeps.push_back(batch->upkeep);
      begun.emplace_back(partition.get(), std::move(*batch));
    });
  }
  if (begun.empty()) return;
  auto written = directory.sync_scope().sync();
  if (written) written = Upkeep::run_together(disk, directory.path(), upkeeps);
  if (!written) {
    directory.health().fail(written.error());
    return;
  }
  for (const auto& each : begun) {
    each.first->with_log([&](Log& log) { (void)log.finish_close(each.second); });
  }
}

}  // namespace

void Hosting::stop(std::move_only_function<void()> done) {
  stopping_ = true;
  shared_->stopping = true;
  // Logs that are being opened must be in the table before it is closed.
  if (working_) {
    after_round_ = [this, done = std::move(done)]() mutable { stop(std::move(done)); };
    return;
  }
  inventory_timer_.cancel();
  checkpoint_timer_.cancel();
  retention_timer_.cancel();
  reopen_timer_.cancel();
  removals_.clear();
  for (const auto& directory : directories_.all()) directory->debt().on_limit({});
  wake_waiters();
  stop_cleaners([this, done = std::move(done)]() mutable {
    moves_.stop([this, done = std::move(done)]() mutable { close_logs(std::move(done)); });
  });
}

void Hosting::stop_cleaners(std::move_only_function<void()> done) {
  if (cleaners_.empty()) return done();
  auto left = std::make_shared<std::size_t>(cleaners_.size() + scrubbers_.size());
  auto shared = std::make_shared<std::move_only_function<void()>>(std::move(done));
  const auto stop = [&](auto& each) {
    each.stop([left, shared] {
      if (--*left == 0) (*shared)();
    });
  };
  for (const auto& cleaner : cleaners_) stop(*cleaner);
  for (const auto& scrubber : scrubbers_) stop(*scrubber);
}

struct Hosting::Closing {
  std::vector<std::shared_ptr<Partition>> partitions;
  std::atomic<std::size_t> next = 0;
  base::Mutex mutex;
  std::set<const LogDirectory*> unclean;
  std::size_t closers = 0;  // at work yet; home only
  std::move_only_function<void()> done;
};

void Hosting::close_logs(std::move_only_function<void()> done) {
  auto closing = std::make_shared<Closing>();
  closing->partitions = all_partitions();
  closing->done = std::move(done);
  for (const auto& partition : closing->partitions) {
    partition->close(ErrorCode::kNotLeaderOrFollower);
  }
  node_.diag.info("log", "closing the logs",
                  {{"partitions", std::to_string(closing->partitions.size())}});
  closing->closers = directories_.all().size();
  for (const auto& each : directories_.all()) {
    home_.blocking([this, closing,
                    &directory = *each] { close_together(disk_, directory, closing->partitions); },
                   [this, closing] {
                     if (--closing->closers == 0) close_each(closing);
                   });
  }
}

// Logs that are still open need syncs of their own, so several workers share the waiting.
void Hosting::close_each(const std::shared_ptr<Closing>& closing) {
  closing->closers = std::clamp<std::size_t>(closing->partitions.size() / 4, 1, kClosersMax);
  for (std::size_t i = 0, count = closing->closers; i < count; ++i) {
    home_.blocking(
        [this, closing] {
          for (std::size_t at; (at = closing->next++) < closing->partitions.size();) {
            if (close_log(*closing->partitions[at])) continue;
            base::Lock lock(closing->mutex);
            closing->unclean.insert(closing->partitions[at]->directory());
          }
        },
        [this, closing] {
          if (--closing->closers == 0) mark_clean(closing);
        });
  }
}

bool Hosting::close_log(Partition& partition) {
  if (auto closed = partition.close_log(); !closed) {
    node_.diag.error("log", "a log could not be closed",
                     {{"partition", partition.name().to_string()}, {"error", closed.error().what}});
    return false;
  }
  const auto end = partition.bounds();
  LogDirectory& directory = *partition.directory();
  directory.note_recovery_point(partition.name(), end.end);
  directory.note_start(partition.name(), end.start);
  directory.note_high_watermark(partition.name(), end.visible);
  return true;
}

// The marker tells the next start to trust every log in the directory. That holds for a log that
// this process closed, and for one that it never touched if the marker was there before.
bool Hosting::was_recovered(LogDirectory& directory, const Closing& closing) const {
  if (directory.was_clean() && pending_.empty()) return true;
  if (MUTANT("hosting-marks-unrecovered-logs-clean")) return true;
  std::set<PartitionName> closed;
  for (const auto& partition : closing.partitions) {
    if (partition->directory() == &directory) closed.insert(partition->name());
  }
  const auto found = directory.partitions();
  return found && std::ranges::all_of(*found, [&](const LogDirectory::Found& each) {
           return !each.topic_id || closed.contains(each.name);
         });
}

void Hosting::mark_clean(const std::shared_ptr<Closing>& closing) {
  home_.blocking(
      [this, closing] {
        inventory_.write();
        for (const auto& each : directories_.all()) {
          LogDirectory& directory = *each;
          if (directory.failed() || closing->unclean.contains(&directory)) continue;
          if (moves_.is_unclean(directory)) continue;
          if (!was_recovered(directory, *closing)) {
            node_.diag.info("log", "not all logs were recovered, so the next start checks them",
                            {{"directory", directory.path()}});
            if (directory.write_starts() && directory.write_recovery_points()) {
              (void)directory.write_high_watermarks();
            }
            continue;
          }
          if (auto closed = directory.close_clean(node_.registrar->epoch()); !closed) {
            node_.diag.error("log", "the clean-shutdown marker could not be written",
                             {{"directory", directory.path()}, {"error", closed.error().what}});
            if (!is_full_disk(closed.error())) directory.health().fail(closed.error());
          }
        }
      },
      [closing] { closing->done(); });
}

}  // namespace broker
