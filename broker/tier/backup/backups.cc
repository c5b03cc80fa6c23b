#include "broker/tier/backup/backups.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/membership/registrar.h"
#include "broker/tier/backup/backup_writer.h"
#include "broker/tier/backup/prefix_keeper.h"
#include "broker/tier/backup/restore_gate.h"
#include "broker/tier/backup/restorer.h"
#include "common/base/backoff.h"
#include "common/base/level.h"

namespace broker::tier {
namespace {

constexpr std::chrono::milliseconds kBackupRetryFirst{50};
// Clients are kept out while a restore pauses.
constexpr std::chrono::milliseconds kRestoreRetryMax{500};
// A problem that lasts is logged again after this time.
constexpr std::chrono::seconds kProblemLoggedEvery{30};
// The permissions are checked again after this many owner timeouts, if the broker has written
// meanwhile, and otherwise after the larger number.
constexpr int kTimeoutsPerBusyProbe = 10;
constexpr int kTimeoutsPerIdleProbe = 120;

// The pause of a task that works in steps.
class StepPause {
 public:
  // Ends the present pause, or else the next one.
  void wake() {
    is_woken_ = true;
    signal_->notify();
  }
  io::Task<void> wait(client::Client& client, base::Duration span) {
    if (is_woken_) span = {};
    std::ignore = co_await client.wait(signal_, client.now() + span);
    is_woken_ = false;
  }

 private:
  std::shared_ptr<client::Signal> signal_ = std::make_shared<client::Signal>();
  bool is_woken_ = false;
};

// Limits how often one task logs its problems.
class ProblemRation {
 public:
  bool allows(const client::Error& error, base::Instant now) {
    // Another broker was faster with the same change.
    if (error.code == wire::ErrorCode::kInvalidUpdateVersion) return false;
    const bool is_news = (!error.retriable && error.what != last_) ||
                         (error.code == kBucketRequestFailed && last_code_ != error.code);
    if (!is_news && next_at_ && now < *next_at_) return false;
    last_ = error.what;
    last_code_ = error.code;
    next_at_ = now + kProblemLoggedEvery;
    return true;
  }

 private:
  std::string last_;
  wire::ErrorCode last_code_ = wire::ErrorCode::kNone;
  std::optional<base::Instant> next_at_;
};

void warn_of_restore_config(const meta::Image& image, Node& node) {
  const config::TierConfig& config = *node.config.tier;
  if (!config.restore) return;
  const meta::Bucket* bucket = image.bucket();
  if (!node.restoring &&
      (bucket == nullptr || bucket->restore_stage != meta::RestoreStage::kDone)) {
    node.diag.warn("restore", "moldau.s3.restore is ignored, because this cluster is not new",
                   {{"hint", "a restore needs empty data directories on all nodes"}});
  }
  if ((config.restore->time_ms || config.restore_force) && !config.restore_read_only) {
    node.diag.warn("restore",
                   "remove the time of moldau.s3.restore and moldau.s3.restore.force once the "
                   "restore has finished",
                   {{"why", "they would apply again to any empty cluster with this config"}});
  }
}

}  // namespace

struct Backups::Running {
  Running(Node& node, GuardedStore& store, base::Random random, Ownership& ownership)
      : calls(node, store, random),
        keeper(calls, ownership, store, session, [this] { keeper_pause.wake(); }),
        writer(calls, ownership) {}

  BucketCalls calls;
  PrefixSession session{calls};
  PrefixKeeper keeper;
  BackupWriter writer;
  Restorer restorer{calls, writer};
  StepPause keeper_pause;
  StepPause work_pause;
  StepPause session_pause;
  StepPause probe_pause;
  ProblemRation work_problems;
  std::int64_t backup_generation = 0;
  std::uint32_t work_failures = 0;
  std::optional<base::Instant> backup_due;  // It is absent while another broker makes the backup.
};

Backups::Backups(Node& node, io::ObjectStore& store, base::Random random)
    : node_(node),
      random_(random),
      ownership_(node.clock),
      store_(store, ownership_, node.clock, node.config.tier->prefix, [this] {
        node_.reactors[0]->executor.post(scope_.guard([this] { running_->keeper_pause.wake(); }));
      }) {
  ownership_.set_read_only(node.config.tier->restore_read_only);
  ownership_.hold_deletions(true);
  ownership_.on_granted([this] {
    if (running_ == nullptr) return;
    running_->probe_pause.wake();
    running_->work_pause.wake();
  });
}

Backups::~Backups() { stop(); }

void Backups::stop() {
  if (scope_.is_cancelled()) return;
  scope_.cancel();
  store_.stop();
  if (running_ != nullptr) running_->calls.client().shut_down();
  ownership_.revoke("The broker is stopping.");
}

void Backups::set_place(std::string place) {
  place_ = std::move(place);
  if (running_ == nullptr || scope_.is_cancelled()) return;
  running_->session.set_place(place_);
  running_->keeper_pause.wake();
}

void Backups::when_restored(Restored done) {
  if (!node_.restoring) return done({});
  restored_ = std::move(done);
  if (refusal_) tell_restored();
}

// Whoever is told may stop this object, which must not happen within one of its tasks.
void Backups::tell_restored() {
  if (restored_ == nullptr) return;
  std::expected<void, std::string> outcome;
  if (node_.restoring) outcome = std::unexpected(refusal_.value_or(""));
  node_.reactors[0]->executor.post(
      [done = std::exchange(restored_, nullptr), outcome]() mutable { done(outcome); });
}

BackupStatus Backups::status() const {
  const base::Lock lock(mutex_);
  return status_;
}

void Backups::on_change(const meta::Delta& delta) {
  if (scope_.is_cancelled()) return;
  const meta::ImagePtr image = node_.image();
  const meta::Image& after = *image;
  if (running_ == nullptr) {
    const meta::Broker* self = after.broker(node_.broker_id);
    if (self == nullptr || self->epoch != node_.registrar->epoch()) return;
    running_ = std::make_unique<Running>(node_, store_, random_, ownership_);
    running_->session.set_place(place_);
    follow_record(after);
    warn_of_restore_config(after, node_);
    scope_.spawn(keep_probing());
    scope_.spawn(keep_prefix());
    scope_.spawn(running_->keeper.keep_beating());
    scope_.spawn(keep_admitting());
    scope_.spawn(restore_and_back_up());
    return;
  }
  const bool has_news = delta.bucket_changed || delta.features_changed;
  if (has_news || node_.restoring) follow_record(after);
  running_->keeper.update_hold();
  if (has_news) running_->keeper_pause.wake();
  if (has_news) running_->session_pause.wake();
  if (has_news || !delta.brokers.empty()) running_->work_pause.wake();
}

void Backups::follow_record(const meta::Image& image) {
  const config::TierConfig& config = *node_.config.tier;
  const meta::Bucket* bucket = image.bucket();
  const auto access = bucket != nullptr ? bucket->access : meta::BucketAccess::kOwner;
  ownership_.set_read_only(config.restore_read_only || access != meta::BucketAccess::kOwner);
  if (bucket != nullptr) running_->session.follow(*bucket);
  {
    const base::Lock lock(mutex_);
    status_.is_drill = access == meta::BucketAccess::kReadOnly;
  }
  if (is_configured_location(bucket, config) && bucket->generation > 0) {
    if (!running_->keeper.is_member(image) || ownership_.generation() != bucket->generation)
      ownership_.shorten(base::Instant::min());
    ownership_.locate(bucket->generation);
  } else {
    ownership_.dislocate();
  }
  const bool is_restoring =
      (bucket != nullptr && bucket->is_restoring()) || should_begin_restore(image, config);
  if (node_.restoring.exchange(is_restoring) == is_restoring) return;
  if (is_restoring) {
    return node_.diag.info("restore", "clients are not served during the restore");
  }
  if (bucket != nullptr && bucket->restore_stage == meta::RestoreStage::kDone) {
    node_.diag.info("restore", "the cluster is restored",
                    {{"topics", std::to_string(image.topics().size())},
                     {"partitions", std::to_string(image.partition_count())}});
  } else {
    node_.diag.warn("restore", "the cluster starts without a restore");
  }
  tell_restored();
}

io::Task<void> Backups::keep_prefix() {
  Running& running = *running_;
  client::Client& client = running.calls.client();
  const base::Duration pause_max = running.calls.owner_timeout() / 6;
  base::Backoff backoff(kBackupRetryFirst, pause_max);
  ProblemRation problems;
  while (true) {
    const auto pause = co_await running.keeper.step();
    {
      const base::Lock lock(mutex_);
      status_.is_waiting = running.keeper.is_waiting();
    }
    if (pause) backoff.reset();
    if (!pause && problems.allows(pause.error(), client.now())) {
      node_.diag.write(
          pause.error().retriable ? base::Diag::Level::kWarn : base::Diag::Level::kError, "tier",
          "the ownership of the bucket's prefix is not confirmed", {{"why", pause.error().what}});
    }
    // Only a person can end these states, by restarting a broker.
    const auto image = node_.image();
    const bool is_settled = !pause && !pause.error().retriable &&
                            running.calls.config().take_over_generation == 0 &&
                            is_configured_location(image->bucket(), running.calls.config()) &&
                            (image->bucket()->superseded || ownership_.is_read_only());
    const base::Duration retry =
        is_settled ? 2 * running.calls.owner_timeout() : backoff.next(random_);
    co_await running.keeper_pause.wait(client, pause.value_or(retry));
  }
}

// This has a task of its own, so that no lease waits for the controllers.
io::Task<void> Backups::keep_admitting() {
  Running& running = *running_;
  while (true) {
    const meta::ImagePtr image = node_.image();
    base::Duration pause = running.calls.owner_timeout() / 3;
    if (image->level() >= base::kLossLevel && running.keeper.is_member(*image)) {
      const auto good = co_await running.session.admit_others(*image->bucket());
      if (!good) pause = std::min<base::Duration>(pause, kRestoreRetryMax);
    }
    co_await running.session_pause.wait(running.calls.client(), pause);
  }
}

io::Task<void> Backups::keep_probing() {
  Running& running = *running_;
  client::Client& client = running.calls.client();
  const base::Duration timeout = running.calls.owner_timeout();
  BucketProbe probe(
      store_, running.calls.home(), ownership_,
      running.calls.config().prefix + "moldau/probes/" + std::to_string(node_.broker_id.value()));
  base::Backoff backoff(kBackupRetryFirst, timeout);
  base::Instant due = base::Instant::min();
  for (std::uint64_t change_count = 0;;) {
    base::Duration pause = kTimeoutsPerBusyProbe * timeout;
    if (ownership_.may_write() && (client.now() >= due || store_.change_count() != change_count)) {
      const bool is_good = co_await probe.run();
      change_count = store_.change_count();
      due = client.now() + (is_good ? kTimeoutsPerIdleProbe : 0) * timeout;
      if (is_good) backoff.reset();
      if (!is_good) pause = backoff.next(random_);
      const base::Lock lock(mutex_);
      for (std::size_t i = 0; i < kProbedOperations.size(); ++i) {
        if (!status_.denials[i].empty() || probe.denials()[i].empty()) continue;
        node_.diag.error("tier", "a permission for the bucket is missing",
                         {{"operation", kProbedOperations[i]}, {"why", probe.denials()[i]}});
      }
      status_.denials = probe.denials();
    }
    co_await running.probe_pause.wait(client, pause);
  }
}

io::Task<void> Backups::restore_and_back_up() {
  Running& running = *running_;
  while (true) {
    const meta::ImagePtr image = node_.image();
    base::Duration pause = running.calls.owner_timeout();
    const bool is_here = is_configured_location(image->bucket(), running.calls.config());
    if (is_here && image->bucket()->is_restoring()) {
      pause = co_await restore(*image->bucket());
    } else if (is_here && !ownership_.is_read_only() &&
               meta::backup_broker(*image) == node_.broker_id) {
      pause = co_await back_up(*image->bucket());
    } else {
      running.writer.forget();
      running.backup_due.reset();
      const base::Lock lock(mutex_);
      status_.current_at_ms.reset();
      status_.has_succeeded = false;
      status_.error.clear();
    }
    co_await running.work_pause.wait(running.calls.client(), pause);
  }
}

io::Task<base::Duration> Backups::restore(meta::Bucket bucket) {
  Running& running = *running_;
  if (refusal_) co_return running.calls.owner_timeout();
  const Try<void> good =
      co_await restore_if_allowed(running.calls, running.restorer, std::move(bucket));
  {
    const base::Lock lock(mutex_);
    status_.restore_progress = good ? "" : good.error().what;
    status_.is_refused = !good && !good.error().retriable;
  }
  if (good) {
    running.work_failures = 0;
    co_return kRestoreRetryMax;
  }
  if (!good.error().retriable) {
    refusal_ = "The restore is refused. " + good.error().what;
    node_.diag.error("restore", "the restore is refused", {{"why", good.error().what}});
    tell_restored();
    co_return running.calls.owner_timeout();
  }
  if (running.work_problems.allows(good.error(), running.calls.client().now()))
    node_.diag.info("restore", "the restore is not finished", {{"why", good.error().what}});
  co_return base::doubled(kBackupRetryFirst, running.work_failures++, kRestoreRetryMax);
}

io::Task<base::Duration> Backups::back_up(meta::Bucket bucket) {
  Running& running = *running_;
  client::Client& client = running.calls.client();
  const base::Duration interval =
      std::chrono::milliseconds(running.calls.config().backup_interval_ms);
  const base::Instant began = client.now();
  const base::WallMs began_ms = node_.clock.wall_ms();
  // A generation needs a backup of its own, even if nothing has changed.
  if (std::exchange(running.backup_generation, bucket.generation) != bucket.generation &&
      running.backup_due) {
    running.writer.forget();
    running.backup_due = began;
  }
  if (!running.backup_due) {
    running.backup_due = began;
    const base::Lock lock(mutex_);
    status_.current_at_ms = began_ms;
  }
  if (began < *running.backup_due) co_return *running.backup_due - began;
  // The other task reports why the broker may not write, and wakes this one when it may.
  if (!ownership_.may_write()) co_return interval;
  const auto outcome = co_await running.writer.back_up(std::move(bucket));
  // The record changes whenever a broker starts.
  if (!outcome && outcome.error().code == wire::ErrorCode::kInvalidUpdateVersion)
    co_return kBackupRetryFirst;
  const Try<void> good = outcome ? outcome->completeness : std::unexpected(outcome.error());
  if (!good && running.work_problems.allows(good.error(), client.now())) {
    node_.diag.warn("backup",
                    outcome ? "a part of the backup is outdated" : "the backup has failed",
                    {{"why", good.error().what}});
  }
  if (good) running.work_failures = 0;
  const base::Duration pause =
      good ? interval : base::doubled(std::chrono::seconds(1), running.work_failures++, interval);
  // What was written counts against the interval, even if a part of it is outdated.
  running.backup_due = began + (outcome && outcome->written_size ? interval : pause);
  const base::Lock lock(mutex_);
  status_.error = good ? "" : good.error().what;
  if (good) {
    status_.current_at_ms = began_ms;
    status_.has_succeeded = true;
  } else {
    ++status_.error_count;
  }
  if (outcome && outcome->written_size) status_.size = *outcome->written_size;
  co_return std::max(*running.backup_due - client.now(), base::Duration::zero());
}

}  // namespace broker::tier
