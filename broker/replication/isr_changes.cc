#include "broker/replication/isr_changes.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/hosting/partition_table.h"
#include "broker/membership/registrar.h"
#include "common/base/mutant.h"
#include "common/meta/apply.h"

namespace broker {
namespace {

using wire::ErrorCode;

// Partitions in one call; more go with the next.
constexpr std::size_t kPartitionsMax = 2000;
constexpr base::Duration kTimeout = std::chrono::seconds(2);
// A follower that may not join now (it is fenced, it registers again) may do so in a moment.
constexpr base::Duration kAskAgainAfter = std::chrono::milliseconds(200);

IsrAnswer::Kind kind_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNone:
      return IsrAnswer::Kind::kDone;
    case ErrorCode::kInvalidUpdateVersion:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kNewLeaderElected:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kUnknownTopicOrPartition:
      return IsrAnswer::Kind::kOutdated;
    default:
      return IsrAnswer::Kind::kRefused;
  }
}

}  // namespace

bool IsrChanges::ByName::operator()(const std::shared_ptr<Partition>& a,
                                    const std::shared_ptr<Partition>& b) const {
  const auto key = [](const Partition& each) {
    return std::tuple(std::string_view(each.topic()), each.index(), each.topic_id());
  };
  return key(*a) < key(*b);
}

IsrChanges::IsrChanges(io::Executor& home, ControllerClient& controller, Registrar& registrar,
                       PartitionTable& partitions, base::Diag& diag, base::Random random,
                       Options options)
    : home_(home),
      controller_(controller),
      registrar_(registrar),
      partitions_(partitions),
      diag_(diag),
      random_(random),
      options_(options),
      retry_([this] { send(); }),
      delay_timer_([this] {
        wanted_.merge(delayed_);
        delayed_.clear();
        send_soon();
      }),
      lag_timer_([this] { check_lag(); }),
      alive_(std::make_shared<bool>(true)) {}

IsrChanges::~IsrChanges() { *alive_ = false; }

void IsrChanges::start() { home_.timers().set(lag_timer_, home_.now() + options_.lag_max / 2); }

void IsrChanges::stop() {
  *alive_ = false;
  retry_.cancel();
  delay_timer_.cancel();
  lag_timer_.cancel();
  wanted_.clear();
  delayed_.clear();
}

void IsrChanges::wanted(std::shared_ptr<Partition> partition) {
  home_.post([this, alive = alive_, partition = std::move(partition)]() mutable {
    if (*alive) add(std::move(partition));
  });
}

void IsrChanges::add(std::shared_ptr<Partition> partition) {
  if (delayed_.contains(partition)) return;
  wanted_.insert(std::move(partition));
  send_soon();
}

// Behind what else was posted: a follower that comes back makes all its partitions ask at once.
void IsrChanges::send_soon() {
  if (sending_ || send_posted_ || retry_.is_set() || wanted_.empty()) return;
  send_posted_ = true;
  home_.post([this, alive = alive_] {
    if (!*alive) return;
    send_posted_ = false;
    send();
  });
}

void IsrChanges::ask_later(std::shared_ptr<Partition> partition) {
  delayed_.insert(std::move(partition));
  if (!delay_timer_.is_set() && !MUTANT("isr-rests-for-ever")) {
    home_.timers().set(delay_timer_, home_.now() + kAskAgainAfter);
  }
}

// A partition has no timer, so it is asked until its wait has ended.
void IsrChanges::await_comparison(std::shared_ptr<Partition> partition) {
  if (home_.now() >= next_warning_at_) {
    next_warning_at_ = home_.now() + std::chrono::minutes(1);
    diag_.warn("isr",
               "partitions serve no clients until another eligible replica is back, or "
               "moldau.handover.wait.ms has passed, because their leader has restarted",
               {{"example", partition->name().to_string()}});
  }
  ask_later(std::move(partition));
}

void IsrChanges::send() {
  if (sending_) return;
  std::vector<Asked> asked;
  proto::AlterPartitionRequest request;
  request.set_broker_id(options_.self.value());
  request.set_broker_epoch(registrar_.epoch().value());
  while (!wanted_.empty() && asked.size() < kPartitionsMax) {
    std::shared_ptr<Partition> partition = *wanted_.begin();
    wanted_.erase(wanted_.begin());
    auto proposal = partition->isr.take_proposal(home_.now());
    if (!proposal) {
      if (partition->bounds().awaits_comparison) await_comparison(std::move(partition));
      continue;
    }
    auto* out = request.add_partitions();
    meta::to_proto(partition->topic_id(), out->mutable_topic_id());
    out->set_partition(partition->index());
    out->set_leader_epoch(proposal->leader_epoch.value());
    out->set_partition_epoch(proposal->partition_epoch);
    out->set_leaves_elr(proposal->leaves_elr);
    for (const IsrMember& member : proposal->isr) {
      auto* each = out->add_isr();
      each->set_broker_id(member.id.value());
      // Ours is not told by any fetch.
      const bool is_ours = member.id == options_.self || MUTANT("isr-names-its-own-epoch-for-all");
      each->set_broker_epoch(is_ours ? registrar_.epoch().value() : member.epoch.value());
    }
    if (std::ranges::count(proposal->isr, options_.self, &IsrMember::id) == 0) {
      diag_.warn("isr",
                 "a follower has records or deletions that this restarted leader lacks, so the "
                 "controller is asked to elect it",
                 {{"partition", partition->name().to_string()},
                  {"follower", std::to_string(proposal->isr.front().id.value())}});
    }
    asked.push_back({std::move(partition), *std::move(proposal)});
  }
  if (asked.empty()) return;
  sending_ = true;
  controller_.call(proto::methods::kAlterPartition, request, kTimeout, home_,
                   [this, alive = alive_, asked = std::move(asked)](
                       std::expected<proto::AlterPartitionReply, CallError> reply) mutable {
                     if (!*alive) return;
                     sending_ = false;
                     on_reply(std::move(asked), reply);
                   });
}

void IsrChanges::on_reply(std::vector<Asked> asked,
                          const std::expected<proto::AlterPartitionReply, CallError>& reply) {
  if (!reply) return fail_all(asked, reply.error());
  if (static_cast<std::size_t>(reply->partitions_size()) != asked.size()) {
    return fail_all(
        asked, {ErrorCode::kUnknownServerError, "the reply has the wrong number of partitions"});
  }
  backoff_.reset();
  for (std::size_t i = 0; i < asked.size(); ++i) {
    on_one(asked[i], reply->partitions(static_cast<int>(i)));
  }
  send_soon();
}

void IsrChanges::on_one(const Asked& asked, const proto::AlterPartitionReply::Partition& answer) {
  const auto code = static_cast<ErrorCode>(answer.error().code());
  IsrAnswer out{.kind = kind_of(code), .partition_epoch = answer.partition_epoch(), .isr = {}};
  if (MUTANT("isr-takes-refusals-for-outdated") && out.kind == IsrAnswer::Kind::kRefused) {
    out.kind = IsrAnswer::Kind::kOutdated;
  }
  for (const auto id : answer.isr()) out.isr.push_back(base::BrokerId(id));
  if (out.kind == IsrAnswer::Kind::kRefused) {
    diag_.info(
        "isr", "the controller refuses a change of in-sync replicas",
        {{"partition", asked.partition->name().to_string()}, {"error", answer.error().message()}});
    ask_later(asked.partition);
  }
  asked.partition->isr.on_answer(asked.proposal, out);
}

// Nothing is known of what was asked: the same is asked again, after a rest.
void IsrChanges::fail_all(const std::vector<Asked>& asked, const CallError& error) {
  const base::Duration delay = backoff_.next(random_);
  diag_.write(backoff_.failures() > 6 ? base::Diag::Level::kWarn : base::Diag::Level::kDebug, "isr",
              "the controller could not be asked for a change of in-sync replicas",
              {{"error", error.message}});
  home_.timers().set(retry_, home_.now() + delay);
  for (const Asked& each : asked) {
    if (MUTANT("isr-forgets-what-was-not-answered")) continue;
    if (MUTANT("isr-takes-silence-for-consent")) {
      IsrAnswer agreed{.kind = IsrAnswer::Kind::kDone,
                       .partition_epoch = each.proposal.partition_epoch + 1,
                       .isr = {}};
      for (const IsrMember& member : each.proposal.isr) agreed.isr.push_back(member.id);
      each.partition->isr.on_answer(each.proposal, agreed);
      continue;
    }
    wanted_.insert(each.partition);
    each.partition->isr.on_answer(each.proposal, {.kind = IsrAnswer::Kind::kUnknown, .isr = {}});
  }
}

void IsrChanges::count(const meta::Delta& delta) {
  for (const auto& [id, topic] : delta.topics) {
    if (topic.before == nullptr || topic.after == nullptr) continue;
    for (const std::int32_t index : topic.partitions) {
      const auto at = static_cast<std::size_t>(index);
      if (at >= topic.before->partitions.size()) continue;
      const meta::Partition& before = topic.before->partitions[at];
      const meta::Partition& after = topic.after->partitions[at];
      if (after.leader != options_.self) continue;
      if (after.isr.size() < before.isr.size()) stats_.shrinks.add(1);
      if (after.isr.size() > before.isr.size()) stats_.expands.add(1);
    }
  }
}

void IsrChanges::check_lag() {
  const auto table = partitions_.snapshot();
  for (const auto& [id, topic] : table->by_id) {
    for (const auto& partition : topic->partitions) {
      if (partition != nullptr) partition->on_time(home_.now());
    }
  }
  home_.timers().set(lag_timer_, home_.now() + options_.lag_max / 2);
}

}  // namespace broker
