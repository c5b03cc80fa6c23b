// Keeps the window of one share partition in step with the share coordinator: it loads the window,
// writes its changes, and drops it when the coordinator has another state. At most one call is
// under way. It belongs to the share partition's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/node/node.h"
#include "broker/share/core/window.h"
#include "broker/share/log_source.h"
#include "common/base/backoff.h"
#include "common/io/task_scope.h"

namespace broker::share {

class StoredWindow {
 public:
  using Written = std::move_only_function<void(const wire::Error&)>;

  // `wake` asks the owner to call run() again. Its argument says whether is_busy(), problem() or
  // generation() may have changed.
  StoredWindow(Node& node, io::Executor& home, Stats& stats, Dropped& dropped, share_state::Key key,
               std::shared_ptr<LogSource> log, ConfigPtr config, std::function<void(bool)> wake);

  const share_state::Key& key() const { return key_; }
  const ConfigPtr& config() const { return config_; }
  void configure(ConfigPtr config);
  // It is null until the state is loaded and has a start offset.
  Window* window() { return window_ ? &*window_ : nullptr; }
  // It rises whenever the window is dropped or cut, which ends the acquisitions under way.
  std::uint64_t generation() const { return generation_; }
  bool is_loaded() const { return state_epoch_.has_value(); }
  bool is_closed() const { return scope_.is_cancelled(); }
  // Says why the state cannot be loaded or written, or why it is closed.
  const wire::Error& problem() const { return problem_; }
  // The answer to a load or a check, or the write of a new start offset, is still missing.
  bool is_busy() const;
  // Nothing is acquired while writes fail or the state is in doubt.
  bool may_acquire() const;
  bool has_unstored_changes() const;
  base::Instant confirmed_at() const { return confirmed_at_; }
  // Returns when run() has something to retry, or the maximum.
  base::Instant retry_at() const { return retry_at_; }

  // Makes the next call if one is due, and tells those whose write has ended.
  void run();
  // Asks whether the stored state is still ours, unless a write will show that anyway.
  void check();
  // Chooses the start offset by share.auto.offset.reset if there is none. It returns whether
  // run() has new work.
  bool want_start() { return !std::exchange(wants_start_, true); }
  // Returns once how many offsets of the log lie before the start that was chosen.
  std::int64_t take_skipped_count() { return std::exchange(skipped_count_, 0); }
  // `written` is called from run() once all changes so far are stored, or a write has failed.
  void await_write(Written written);
  // Cuts the window if the log has lost records that it describes, and notes the epoch of its last
  // record. It returns false if the log cannot be asked now. The window must exist.
  bool follow_log();
  // Drops the window for good, because this broker no longer leads the partition.
  void close(wire::Error why);

 private:
  enum class Call : std::uint8_t { kNone, kLoad, kCheck, kWrite, kSearch };
  struct WriteWaiter {
    std::uint64_t write = 0;
    Written written;
    std::optional<wire::Error> result;
  };
  using Handler = void (StoredWindow::*)(share_state::Result&);

  Now now() const { return {home_.now(), node_.clock.wall_ms()}; }
  void call(Call kind, share_state::Request request, Handler handler);
  void load();
  void on_summary(share_state::Result& result);
  void on_loaded(share_state::Result& result);
  void on_checked(share_state::Result& result);
  void on_written(share_state::Result& result);
  // Returns whether the error has closed or dropped the window.
  bool is_fenced_by(const wire::Error& error);
  // Returns false as follow_log() does.
  bool restore(const share_state::State& stored, base::LeaderEpoch previous_leader);
  void cut_to_log(base::LeaderEpoch previous);
  void truncate(base::Offset end);
  void choose_start();
  void start_by_config();
  void start_at(base::Offset start);
  void drop(const wire::Error& for_waiters);
  void end_waits(std::uint64_t last_write, const wire::Error& result);
  void fail(wire::Error problem);
  void succeed();

  Node& node_;
  io::Executor& home_;
  Stats& stats_;
  Dropped& dropped_;
  const share_state::Key key_;
  const std::shared_ptr<LogSource> log_;
  ConfigPtr config_;
  const std::function<void(bool)> wake_;

  std::optional<Window> window_;
  std::optional<std::int32_t> state_epoch_;
  // This is the epoch of the last leader that read the state before this one did, or -1.
  std::optional<base::LeaderEpoch> previous_leader_epoch_;
  // These are the window's end and the epoch of the record before it at the last follow_log().
  base::Offset followed_end_;
  base::LeaderEpoch last_record_epoch_ = share_state::kUnknownRecordEpoch;
  std::optional<base::Offset> checked_start_;
  std::int64_t skipped_count_ = 0;
  std::uint64_t generation_ = 0;
  std::uint64_t write_count_ = 0;
  std::vector<WriteWaiter> write_waiters_;
  Call call_ = Call::kNone;
  bool wants_start_ = false;
  bool is_start_unstored_ = false;
  wire::Error problem_;
  base::Backoff backoff_{std::chrono::milliseconds(50), std::chrono::seconds(1)};
  base::Instant retry_at_ = base::Instant::max();
  base::Instant confirmed_at_{};
  io::TaskScope scope_;
};

}  // namespace broker::share
