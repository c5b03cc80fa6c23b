// The controller's services: a request is decided against the log's end, its records are appended,
// and the reply leaves once they are committed.
#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/features.h"
#include "controller/cluster/health/decide_losses.h"
#include "controller/cluster/health/link_health.h"
#include "controller/cluster/health/metadata_usage.h"
#include "controller/cluster/links/decide_links.h"
#include "controller/cluster/partitions/partition_change.h"
#include "controller/cluster/security/access_secret.h"
#include "controller/cluster/tier/decide_alter_bucket.h"
#include "controller/cluster/tier/decide_topic_restore.h"
#include "controller/cluster/verdict.h"
#include "controller/core.h"
#include "controller/serve_method.h"
#include "proto/loss_methods.h"
#include "proto/tier_methods.h"
#include "proto/topic_restore_methods.h"

namespace controller {
namespace {

constexpr base::Duration kChoresEvery = std::chrono::seconds(1);

// Elections that may have lost what was acknowledged: of a leader that was neither in sync nor
// known to hold it all (KIP-966).
std::uint64_t unclean_elections(const std::vector<proto::Record>& records,
                                const meta::Image& before) {
  std::uint64_t found = 0;
  for (const auto& record : records) {
    if (!record.has_partition_change() || !record.partition_change().has_leader()) continue;
    const auto& change = record.partition_change();
    const base::BrokerId leader(change.leader());
    const meta::Topic* topic = before.topic(meta::from_proto(change.topic_id()));
    const auto index = static_cast<std::size_t>(change.partition());
    if (leader == meta::kNoBroker || topic == nullptr || index >= topic->partitions.size())
      continue;
    const meta::Partition& was = topic->partitions[index];
    if (was.leader == leader || cluster::contains(was.isr, leader)) continue;
    if (!cluster::contains(was.elr, leader)) ++found;
  }
  return found;
}

}  // namespace

raft::Index Controller::Core::append(const std::vector<proto::Record>& records) {
  CHECK(cluster::fit_feature_version(records, *state_.head()));
  unclean_elections_ += unclean_elections(records, *state_.head());
  raft::Index index;
  for (const auto& entry : cluster::split_change(records, config_.split_after_bytes))
    index = append_entry(entry);
  for (const proto::Record& record : records) {
    const proto::BrokerChangeRecord& change = record.broker_change();
    if (change.shutting_down())
      liveness_.shutting_down(base::BrokerId(change.broker_id()), index.value());
  }
  return index;
}

raft::Index Controller::Core::append_entry(const cluster::EntryRecords& records) {
  proto::RecordBatch batch;
  for (const proto::Record* each : records) *batch.add_records() = *each;
  const raft::Index index =
      member_->propose(std::make_shared<const std::string>(batch.SerializeAsString()));
  ++entries_;
  // What was decided fits the image that it was decided against. Before it there may be entries of
  // the quorum's own, which say nothing here.
  for (raft::Index each = state_.head()->offset() + 1; each <= index; each = each + 1) {
    const auto done = state_.appended(member_->raft().log().at(each));
    CHECK(done.has_value());
  }
  return index;
}

cluster::Refusal Controller::Core::not_ready() const {
  if (disk_error_.empty()) {
    return {wire::ErrorCode::kNotController, "this controller is not the active controller"};
  }
  // Another one leads, or will: whoever asks must look there.
  const auto code =
      solitary() ? wire::ErrorCode::kKafkaStorageError : wire::ErrorCode::kNotController;
  return {code, "the metadata log cannot be written: " + disk_error_};
}

// It may be committed yet, by whoever leads next: nobody may repeat it unseen.
cluster::Refusal Controller::Core::lost() const {
  if (!disk_error_.empty() && solitary()) return not_ready();
  return {wire::ErrorCode::kRequestTimedOut,
          "the controller lost its leadership before the change was committed, so the change may "
          "or may not take effect"};
}

void Controller::Core::serve() {
  // Handlers run only while this object lives.
  serve_admin();
  serve_movement();
  serve_brokers();
  serve_links();
  serve_quorum();
  seams_.rpc.serve_stream(
      proto::methods::kMetadata,
      [weak = weak_from_this()](std::string request, std::shared_ptr<io::RpcSink> sink) {
        proto::MetadataRequest parsed;
        auto self = weak.lock();
        if (self && parsed.ParseFromString(request)) self->subscribe(parsed, std::move(sink));
      });
}

void Controller::Core::serve_admin() {
  serve_method(proto::methods::kDescribeUser, [this](const auto& request) {
    return cluster::describe_user(request, *state_.head());
  });
  serve_method(proto::methods::kAlterAccess, [this](const auto& request) {
    auto decision = cluster::alter_access(request, *state_.head());
    if (std::ranges::any_of(decision.records, &proto::Record::has_credential)) {
      for (auto& each : cluster::add_cluster_secret(config_.secret, *state_.head()))
        decision.records.push_back(std::move(each));
    }
    return decision;
  });
  serve_method(proto::methods::kCreateTopics, [this](const auto& request) {
    return cluster::create_topics(request, *state_.head(), settings_, random_,
                                  topic_clock_.at(seams_.executor.now()));
  });
  serve_method(proto::methods::kDeleteTopics, [this](const auto& request) {
    return cluster::delete_topics(request, *state_.head());
  });
  serve_method(proto::methods::kRestoreTopic, [this](const auto& request) {
    return cluster::begin_topic_restore(request, *state_.head(), settings_, random_,
                                        topic_clock_.at(seams_.executor.now()));
  });
  serve_method(proto::methods::kCancelTopicRestore, [this](const auto& request) {
    return cluster::cancel_topic_restore(request, *state_.head());
  });
  serve_method(proto::methods::kListTopicRestores,
               [this](const auto&) { return cluster::list_topic_restores(*state_.head()); });
  serve_method(proto::methods::kCreatePartitions, [this](const auto& request) {
    return cluster::create_partitions(request, *state_.head(), random_);
  });
  serve_method(proto::methods::kIncrementalAlterConfigs, [this](const auto& request) {
    return cluster::incremental_alter_configs(request, *state_.head(), settings_);
  });
  serve_method(proto::methods::kAlterConfigs, [this](const auto& request) {
    return cluster::alter_configs(request, *state_.head(), settings_);
  });
  serve_method(proto::methods::kUpdateFeatures, [this](const auto& request) {
    return cluster::update_features(request, *state_.head(), levels(), settings_,
                                    relocation_.loads);
  });
}

void Controller::Core::serve_movement() {
  serve_method(proto::methods::kElectLeaders, [this](const auto& request) {
    return cluster::elect_leaders(request, *state_.head(), settings_);
  });
  serve_method(proto::methods::kAlterPartitionReassignments, [this](const auto& request) {
    return cluster::alter_partition_reassignments(request, *state_.head(), settings_);
  });
  serve_method(proto::methods::kListPartitionReassignments, [this](const auto& request) {
    return cluster::list_partition_reassignments(request, *state_.head());
  });
  serve_method(proto::methods::kUnregisterBroker, [this](const auto& request) {
    return cluster::unregister_broker(request, *state_.head());
  });
  serve_method(proto::methods::kDrainBroker, [this](const auto& request) {
    sizes_.advance(seams_.executor.now());
    return cluster::drain_broker(request, *state_.head(), settings_, sizes_);
  });
  serve_method(proto::methods::kResumeBroker, [this](const auto& request) {
    return cluster::resume_broker(request, *state_.head());
  });
  serve_method(proto::methods::kMayRestart, [this](const auto& request) {
    return cluster::may_restart(request, *state_.head(), settings_);
  });
  serve_method(proto::methods::kClusterHealth, [this](const auto& request) {
    auto decision = cluster::cluster_health(request, *state_.head(), settings_, relocation_.loads);
    cluster::add_losses(decision.reply, *state_.head());
    cluster::add_metadata_usage(decision.reply, *state_.head());
    alerts_.add_to(decision.reply, *state_.head());
    proto::DescribeLinksRequest all;
    all.set_all_partitions(true);
    const auto links =
        cluster::describe_links(all, *state_.head(), link_reports_, seams_.executor.now());
    cluster::add_link_health(decision.reply, links.reply);
    return decision;
  });
  serve_method(proto::methods::kListLosses,
               [this](const auto&) { return cluster::list_losses(*state_.head()); });
  serve_method(proto::methods::kAcknowledgeLosses, [this](const auto& request) {
    return cluster::acknowledge_losses(request, *state_.head());
  });
  serve_method(proto::methods::kDescribeTopics, [this](const auto& request) {
    auto decision = cluster::describe_topics(request, *state_.head());
    decision.reply.set_now_ms(topic_clock_.at(seams_.executor.now()));
    return decision;
  });
  serve_method(proto::methods::kDescribeCluster, [this](const auto& request) {
    auto decision = cluster::describe_cluster(request, *state_.head());
    decision.reply.set_level_known(cluster::supported_by_all(*state_.head(), levels()));
    return decision;
  });
  serve_method(proto::methods::kRebalance, [this](const auto& request) {
    sizes_.advance(seams_.executor.now());
    return cluster::rebalance(request, *state_.head(), settings_, sizes_);
  });
}

void Controller::Core::serve_brokers() {
  serve_method(proto::methods::kAlterBucket, [this](const auto& request) {
    return cluster::alter_bucket(request, *state_.head(), random_);
  });
  serve_method(proto::methods::kReportTopicRestore, [this](const auto& request) {
    return cluster::report_topic_restore(request, *state_.head(), settings_, random_);
  });
  serve_method(proto::methods::kReportLosses, [this](const auto& request) {
    return cluster::report_losses(request, *state_.head());
  });
  serve_method(proto::methods::kAllocateProducerIds, [this](const auto& request) {
    return cluster::allocate_producer_ids(request, *state_.head());
  });
  serve_method(proto::methods::kRegisterBroker,
               [this](const auto& request) { return register_broker(request); });
  serve_method(proto::methods::kHeartbeat,
               [this](const auto& request) { return heartbeat(request); });
  serve_method(proto::methods::kAlterPartition, [this](const auto& request) {
    return cluster::alter_partition(request, *state_.head(), settings_);
  });
}

cluster::Sessions Controller::Core::sessions() const {
  return {.alive = [this](base::BrokerId id) { return liveness_.alive(id); },
          .applied = [this](base::BrokerId id) { return liveness_.applied(id); },
          .shutdown_offset = [this](base::BrokerId id) { return liveness_.shutdown_offset(id); },
          .overdue = [this](base::BrokerId id) { return liveness_.overdue(id); }};
}

cluster::MemberVersions Controller::Core::levels() const {
  cluster::MemberVersions levels;
  levels.broker = [this](base::BrokerId id) -> cluster::MemberVersions::Level {
    const meta::Broker* broker = state_.head()->broker(id);
    // One that sends no heartbeats is part of this process.
    return broker != nullptr && !broker->heartbeats ? config_.level_max : liveness_.level(id);
  };
  for (const raft::Member& each : member_->raft().members().members) {
    const bool is_self = each.id == raft::NodeId(config_.node_id);
    levels.controllers[each.id.value()] =
        is_self || !transport_ ? config_.level_max : transport_->level_of(each.id);
  }
  return levels;
}

cluster::Decision<proto::RegisterBrokerReply> Controller::Core::register_broker(
    const proto::RegisterBrokerRequest& request) {
  auto decision = cluster::register_broker(request, *state_.head(), settings_, sessions());
  if (decision.reply.has_error()) return decision;
  const base::BrokerId id(request.broker_id());
  if (request.heartbeats()) liveness_.registered(id);
  settings_.has_bucket[id] = request.has_bucket();
  return decision;
}

cluster::Decision<proto::HeartbeatReply> Controller::Core::heartbeat(
    const proto::HeartbeatRequest& request) {
  const base::BrokerId id(request.broker_id());
  auto decision = cluster::heartbeat(request, *state_.head(), settings_, sessions());
  if (decision.reply.has_error()) return decision;
  // One that owes no heartbeats had news.
  if (state_.head()->broker(id)->heartbeats) {
    liveness_.heard(id, request.metadata_offset(), state_.committed()->offset().value());
    liveness_.told_level(id, meta::level_told(request.level()));
  }
  settings_.has_bucket[id] = request.has_bucket();
  alerts_.take(request);
  decision.reply.set_sizes_wanted(sizes_.take(request, *state_.head(), seams_.executor.now()));
  relocation_.loads.take(request);
  if (decision.records.empty()) relocation_.take(request, *state_.head(), decision.records);
  return decision;
}

void Controller::Core::fence(base::BrokerId broker, Liveness::End how) {
  // It cannot be decided now: it has until the next time.
  if (!ready()) return liveness_.registered(broker);
  const bool silent = how == Liveness::End::kSilent;
  const char* why = silent                          ? "its heartbeats timed out"
                    : how == Liveness::End::kBehind ? "it does not apply the metadata; one of "
                                                      "its disks may be hanging"
                                                    : "its metadata connection was closed";
  const auto records = cluster::fence_broker(broker, silent, *state_.head(), settings_);
  if (records.empty()) return;
  seams_.diag.warn("controller", "broker fenced",
                   {{"broker", std::to_string(broker.value())},
                    {"why", why},
                    {"partitions_changed", std::to_string(records.size() - 1)}});
  ++brokers_fenced_;
  append(records);
}

void Controller::Core::repair_leaders() {
  const auto records = cluster::repair_leaders(*state_.head(), settings_);
  if (records.empty()) return;
  seams_.diag.info("controller", "leaders were elected after an interrupted change",
                   {{"partitions", std::to_string(records.size())}});
  append(records);
}

// A little at a time, and only when nothing of the last time is still on its way.
void Controller::Core::chores() {
  seams_.executor.timers().set(chores_, seams_.executor.now() + kChoresEvery);
  if (ready()) arrivals_.observe(*state_.head(), seams_.executor.now());
  // Writes are paused during a promotion, so its time limit does not wait for a quiet moment.
  if (ready()) end_overdue_mirror_attempts();
  if (!ready() || state_.head() != state_.committed()) return;
  // For the first user, and for users from before the feature version that has the secret.
  if (const auto secret = cluster::add_cluster_secret(config_.secret, *state_.head());
      !secret.empty() && !state_.head()->access()->credentials.empty()) {
    append(secret);
    return;
  }
  if (const auto moves = cluster::drain_step(*state_.head(), settings_); !moves.empty()) {
    append(moves);
    return;
  }
  sizes_.advance(seams_.executor.now());
  if (const auto moves = cluster::rebalance_step(*state_.head(), settings_, sizes_);
      !moves.empty()) {
    if (moves.back().has_balancing()) seams_.diag.info("controller", "the brokers are balanced");
    append(moves);
    return;
  }
  if (seams_.executor.now() < balance_at_) return;
  balance_at_ = seams_.executor.now() + config_.leader_balance_interval;
  auto leaders = cluster::balance_step(*state_.head(), settings_);
  balance_at_ = arrivals_.hold_back(leaders, config_.leader_balance_interval, seams_.executor.now())
                    .value_or(balance_at_);
  if (!leaders.empty()) {
    seams_.diag.info("controller", "preferred leaders were elected",
                     {{"partitions", std::to_string(leaders.size())}});
    append(leaders);
  }
}

void Controller::Core::subscribe(const proto::MetadataRequest& request,
                                 std::shared_ptr<io::RpcSink> sink) {
  if (stopping_) return;
  if (ready() && publisher_.prepare(request, state_.committed(), member_->raft().log())) {
    const base::BrokerId id(request.broker_id());
    liveness_.stream_up(id);
    return publisher_.subscribe(request, std::move(sink), *state_.committed(),
                                member_->raft().log(), [weak = weak_from_this(), id] {
                                  auto self = weak.lock();
                                  if (!self) return;
                                  const meta::Broker* broker = self->state_.head()->broker(id);
                                  self->liveness_.stream_down(id, broker && broker->shutting_down);
                                });
  }
  // In a quorum another one may lead: whoever asks must look there.
  const bool leads = member_ && member_->running() && member_->raft().leading();
  if (!solitary() && !leads) return;
  sink->on_gone = [weak = weak_from_this(), raw = sink.get()] {
    if (auto self = weak.lock()) {
      std::erase_if(self->waiting_subscriptions_,
                    [&](const auto& each) { return each.sink.get() == raw; });
    }
  };
  waiting_subscriptions_.push_back({request, std::move(sink)});
}

void Controller::Core::serve_waiting_subscriptions() {
  if (waiting_subscriptions_.empty() || !ready()) return;
  for (auto& each : std::exchange(waiting_subscriptions_, {})) {
    subscribe(each.request, std::move(each.sink));
  }
}

}  // namespace controller
