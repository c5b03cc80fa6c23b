// The bodies of Shard, for the .cc of each kind.
#pragma once

#include "broker/coordination/shard.h"
#include "broker/hosting/hosting.h"
#include "broker/membership/registrar.h"
#include "broker/partition/log_reader.h"
#include "common/base/mutant.h"

namespace broker {

template <class Kind>
Shard<Kind>::Shard(Node& node, io::Executor& executor, std::shared_ptr<Partition> partition,
                   base::LeaderEpoch leader_epoch)
    : node_(node),
      executor_(executor),
      partition_(std::move(partition)),
      leader_epoch_(leader_epoch) {
  timer_.on_fire([this] { on_timer(); });
}

// ---- loading

template <class Kind>
void Shard<Kind>::load() {
  if (state_ == State::kStopped) return;
  state_ = State::kLoading;
  ++incarnation_;
  publish();
  // What an earlier core appended counts once it is committed: before, it could be taken back.
  const base::Offset end = partition_->bounds().end;
  if (MUTANT("coordinator-loads-too-early") ||
      partition_->await_committed(end, executor_, this->shared_from_this(), tag(kLoading))) {
    read_log();
  }
}

template <class Kind>
void Shard<Kind>::read_log() {
  auto loaded = std::make_shared<Loaded>();
  loaded->core = make_core();
  loaded->incarnation = incarnation_;
  executor_.blocking(
      [loaded, partition = partition_] {
        loaded->result = load_batches(*partition, [&](const record::BatchView& batch) {
          LoadResult result = Kind::replay(*loaded->core, batch);
          if (loaded->core->later_records() > 0)
            result = std::unexpected("a record that a later release wrote");
          return result;
        });
      },
      [self = this->shared_from_this(), loaded] { self->on_loaded(*loaded); });
}

template <class Kind>
void Shard<Kind>::on_loaded(Loaded& loaded) {
  if (state_ != State::kLoading || loaded.incarnation != incarnation_) return;
  report_load(loaded.result);
  if (!loaded.result) {
    if (node_.hosting != nullptr) node_.hosting->check_for_damage(partition_->name());
    node_.diag.error(
        Kind::kSubject, about("could not be loaded; the broker will try again"),
        {{"partition", partition_->name().to_string()}, {"error", loaded.result.error()}});
    return executor_.timers().set(timer_, executor_.now() + reload_.next());
  }
  if (!may_begin(*loaded.core))
    return executor_.timers().set(timer_, executor_.now() + reload_.next());
  core_ = std::move(loaded.core);
  logged_waiting_ = false;
  state_ = State::kServing;
  if (core_->malformed_records() > 0) {
    node_.diag.warn(Kind::kSubject, "the coordinator skipped malformed records",
                    {{"partition", partition_->name().to_string()},
                     {"records", std::to_string(core_->malformed_records())}});
  }
  Output out;
  begin(out);
  take(std::move(out));
}

// The controller reports failures, and finalizes no feature version without knowing.
template <class Kind>
void Shard<Kind>::report_load(const LoadResult& result) {
  if (node_.registrar == nullptr) return;  // a shard without a broker around it has nobody to tell
  const auto before = last_load_.exchange(std::make_shared<const LoadResult>(result));
  const bool has_changed =
      before != nullptr ? *before != result
                        : !result || node_.image()->relocation() == meta::Relocation::kBefore;
  if (!has_changed) return;
  node_.reactors.front()->executor.post([&node = node_] { node.registrar->tell_soon(); });
}

// What it waits for is mended by others, who tell nobody: asked often, said once.
template <class Kind>
void Shard<Kind>::load_later(wire::ErrorCode error) {
  if (!std::exchange(logged_waiting_, true)) {
    node_.diag.warn(
        Kind::kSubject, about("cannot be loaded until its records are committed"),
        {{"partition", partition_->name().to_string()}, {"why", std::string(name(error))}});
  }
  executor_.timers().set(timer_, executor_.now() + kReloadDelayMin);
}

// ---- serving

template <class Kind>
typename Kind::Token Shard<Kind>::await_answer(io::Executor& back, Done done) {
  const auto token = next_token_;
  next_token_ = next_token_ + 1;
  waiting_.emplace(token, Waiting{&back, std::move(done)});
  return token;
}

template <class Kind>
void Shard<Kind>::take(Output out) {
  for (auto& append : out.append) pending_.push_back(std::move(append));
  if (!pending_.empty() && !append_posted_) {
    append_posted_ = true;
    post(&Shard::append_pending);
  }
  publish();
  arm();
  carry_out(out);
  deliver(std::move(out.reply));
}

template <class Kind>
void Shard<Kind>::deliver(std::vector<typename Kind::Reply> replies) {
  auto self = this->shared_from_this();
  for (auto& reply : replies) {
    auto waiting = waiting_.extract(reply.token);
    CHECK(!waiting.empty());
    give(*waiting.mapped().back, std::move(waiting.mapped().done),
         Answer(std::move(reply.response)));
  }
}

template <class Kind>
void Shard<Kind>::append_pending() {
  append_posted_ = false;
  if (state_ != State::kServing || pending_.empty()) return;
  const auto appends = std::exchange(pending_, {});
  std::vector<base::Bytes> bytes;
  std::vector<BatchAppend> batches(appends.size());
  std::vector<BatchAppend*> all;
  bytes.reserve(appends.size());
  for (std::size_t i = 0; i < appends.size(); ++i) {
    bytes.push_back(Kind::encode(appends[i], batches[i]));
    batches[i].batch = bytes.back();
    batches[i].acks_all = true;
    all.push_back(&batches[i]);
  }
  partition_->append(all, node_.clock.wall_ms(), AppendOrigin::kCoordinator);
  for (const BatchAppend& batch : batches) {
    if (batch.error != wire::ErrorCode::kNone) return fail(batch.error);
  }
  const AppendNumber newest = appends.back().number;
  if (partition_->await_committed(batches.back().end_offset, executor_, this->shared_from_this(),
                                  tag(newest))) {
    return on_committed(newest);
  }
  uncommitted_.push_back({.number = newest, .deadline = executor_.now() + commit_timeout()});
  arm();
}

template <class Kind>
void Shard<Kind>::on_partition_event(std::uint64_t about, wire::ErrorCode error) {
  if (about >> kNumberBits != incarnation_ || state_ == State::kStopped) return;
  const AppendNumber number{about & ((std::uint64_t{1} << kNumberBits) - 1)};
  if (is_end_of_leadership(error)) return end();
  if (number == kLoading) {
    if (state_ != State::kLoading) return;
    return may_load(*partition_, error) ? read_log() : load_later(error);
  }
  if (error != wire::ErrorCode::kNone) {
    fail(error);
  } else {
    on_committed(number);
  }
}

template <class Kind>
void Shard<Kind>::on_committed(AppendNumber number) {
  if (state_ != State::kServing) return;
  reload_.reset();
  while (!uncommitted_.empty() && uncommitted_.front().number <= number) {
    uncommitted_.pop_front();
  }
  Output out;
  committed(number, out);
  take(std::move(out));
}

// The core is ahead of the log and always will be: begin again from what the log has.
template <class Kind>
void Shard<Kind>::fail(wire::ErrorCode error) {
  if (state_ != State::kServing) return;
  if (is_end_of_leadership(error)) return end();
  node_.diag.warn(
      Kind::kSubject, about("are loaded again because a write failed"),
      {{"partition", partition_->name().to_string()}, {"error", std::string(name(error))}});
  state_ = State::kLoading;
  ++incarnation_;
  on_write_failed(error, reload_.failures());
  executor_.timers().set(timer_, executor_.now() + reload_.next());
  drop_core(error);
}

template <class Kind>
void Shard<Kind>::end() {
  if (state_ == State::kStopped) return;
  state_ = State::kStopped;
  timer_.cancel();
  drop_core(wire::ErrorCode::kNotLeaderOrFollower);
}

template <class Kind>
void Shard<Kind>::drop_core(wire::ErrorCode error) {
  Output out;
  if (core_ != nullptr) core_->fail(error, out);
  drop();
  core_.reset();
  pending_.clear();
  uncommitted_.clear();
  publish();
  deliver(std::move(out.reply));
}

template <class Kind>
void Shard<Kind>::publish() {
  loading_.store(state_ == State::kLoading, std::memory_order_relaxed);
  if (core_ == nullptr) return;
  const typename Kind::Stats& stats = core_->stats();
  for (std::size_t i = 0; i < counters_.size(); ++i) {
    counters_[i].store(stats.*Kind::kMetrics[i].field, std::memory_order_relaxed);
  }
  publish_core();
}

// ---- time

template <class Kind>
void Shard<Kind>::arm() {
  if (state_ != State::kServing) return;
  std::optional<base::Instant> at = core_->wake_at();
  if (!uncommitted_.empty()) {
    at = std::min(at.value_or(base::Instant::max()), uncommitted_.front().deadline);
  }
  if (!at) return timer_.cancel();
  if (timer_.is_set() && timer_.deadline() == *at) return;
  executor_.timers().set(timer_, *at);
}

template <class Kind>
void Shard<Kind>::on_timer() {
  if (state_ == State::kLoading) return load();
  if (state_ != State::kServing) return;
  const base::Instant now = executor_.now();
  Output out;
  for (; !uncommitted_.empty() && uncommitted_.front().deadline <= now; uncommitted_.pop_front()) {
    core_->give_up_waiting(uncommitted_.front().number, out);
  }
  step(out);
  take(std::move(out));
}

}  // namespace broker
