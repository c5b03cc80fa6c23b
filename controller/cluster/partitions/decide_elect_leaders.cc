// Elections that somebody asks for (KIP-183, KIP-460), and those that the controller holds of its
// own accord so that preferred replicas lead again.
#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "controller/cluster/partitions/movement.h"
#include "controller/cluster/partitions/partition_change.h"
#include "controller/cluster/topics/preferred_rack.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

// The steps grow with the cluster, so that all leaders are back after about so many.
constexpr std::int64_t kBalanceStepsMax = 16;

using wire::ErrorCode;

enum class Kind { kPreferred = 0, kUnclean = 1 };

Verdict<void> elect(Kind kind, const meta::Topic* topic, std::int32_t index,
                    const meta::Image& image, const Settings& settings,
                    std::vector<proto::Record>& out) {
  if (!topic || index < 0 || static_cast<std::size_t>(index) >= topic->partitions.size()) {
    return refuse(ErrorCode::kUnknownTopicOrPartition, "There is no such topic or partition.");
  }
  const meta::Partition& partition = topic->partitions[static_cast<std::size_t>(index)];
  const std::string name = topic->name + "-" + std::to_string(index);
  const base::BrokerId preferred =
      preferred_leader(partition, preferred_rack(topic->configs), image);
  const bool done = kind == Kind::kPreferred ? partition.leader == preferred
                                             : partition.leader != meta::kNoBroker;
  if (done) {
    return refuse(ErrorCode::kElectionNotNeeded, "No election is needed for " + name + ".");
  }
  PartitionChange change(*topic, index);
  TopicRules rules = TopicRules::of(topic->configs, image, settings);
  if (kind == Kind::kPreferred) {
    change.wish = place::Wish::kPreferred;
  } else {
    rules.unclean = true;
  }
  auto record = change.decide(Roster(image), rules);
  const bool elected =
      kind == Kind::kPreferred ? change.leader() == preferred : change.leader() != meta::kNoBroker;
  if (elected && record) {
    out.push_back(std::move(*record));
    return {};
  }
  if (kind == Kind::kPreferred) {
    return refuse(ErrorCode::kPreferredLeaderNotAvailable,
                  "Broker " + std::to_string(preferred.value()) + " cannot lead " + name +
                      ": it is not in sync.");
  }
  return refuse(ErrorCode::kEligibleLeadersNotAvailable, "No replica of " + name + " is live.");
}

// Brokers that are not in sync in every partition that they hold.
std::set<base::BrokerId> unsettled(const meta::Image& image) {
  std::set<base::BrokerId> out;
  for (const auto& [name, topic] : image.topics()) {
    for (const meta::Partition& partition : topic->partitions) {
      for (base::BrokerId id : partition.replicas) {
        if (!contains(partition.isr, id) && !contains(partition.adding, id)) out.insert(id);
      }
    }
  }
  return out;
}

bool may_take_back(const meta::Partition& partition, std::string_view rack,
                   const std::set<base::BrokerId>& unsettled, const Roster& roster,
                   const meta::Image& image) {
  const base::BrokerId preferred = preferred_leader(partition, rack, image);
  return partition.leader != meta::kNoBroker && partition.leader != preferred &&
         !is_moving(partition) && contains(partition.isr, preferred) &&
         roster.can_write(preferred, partition.directories) && !unsettled.contains(preferred) &&
         !image.broker(preferred)->draining;
}

}  // namespace

Decision<proto::ElectLeadersReply> elect_leaders(const proto::ElectLeadersRequest& request,
                                                 const meta::Image& image,
                                                 const Settings& settings) {
  Decision<proto::ElectLeadersReply> out;
  if (request.election_type() != 0 && request.election_type() != 1) {
    set_error(out.reply.mutable_error(),
              {ErrorCode::kInvalidRequest,
               "Unknown election type " + std::to_string(request.election_type()) + "."});
    return out;
  }
  const Kind kind = request.election_type() == 0 ? Kind::kPreferred : Kind::kUnclean;
  // With a message for each of a million partitions, the reply would be too large to send.
  constexpr int kMessagesMax = 10'000;
  int error_count = 0;
  const auto answer = [&](auto* topic, std::int32_t index, const Verdict<void>& verdict) {
    auto* partition = topic->add_partitions();
    partition->set_partition(index);
    if (verdict) return;
    set_error(partition->mutable_error(), verdict.error());
    if (++error_count > kMessagesMax) partition->mutable_error()->clear_message();
  };
  if (request.all()) {
    for (const auto& [name, topic] : image.topics()) {
      proto::ElectLeadersReply::Topic answered;
      answered.set_name(name);
      const auto count = static_cast<std::int32_t>(topic->partitions.size());
      for (std::int32_t index = 0; index < count; ++index) {
        const auto verdict = elect(kind, topic.get(), index, image, settings, out.records);
        if (verdict || verdict.error().code != ErrorCode::kElectionNotNeeded) {
          answer(&answered, index, verdict);
        }
      }
      if (answered.partitions_size() > 0) *out.reply.add_topics() = std::move(answered);
    }
    return out;
  }
  std::map<std::string_view, std::set<std::int32_t>> seen;
  for (const auto& each : request.topics()) {
    auto* topic = out.reply.add_topics();
    topic->set_name(each.name());
    auto& seen_partitions = seen[each.name()];
    for (std::int32_t index : each.partitions()) {
      if (!seen_partitions.insert(index).second) continue;
      answer(topic, index,
             elect(kind, image.topic(each.name()), index, image, settings, out.records));
    }
  }
  return out;
}

std::vector<proto::Record> balance_step(const meta::Image& image, const Settings& settings) {
  std::vector<proto::Record> out;
  if (!settings.balance_leaders) return out;
  for (const auto& [id, broker] : image.brokers()) {
    // Its leaderships are on the move already.
    if (broker->shutting_down && !broker->fenced) return out;
  }
  const auto count_max =
      std::max<std::int64_t>(settings.leaders_at_once, image.partition_count() / kBalanceStepsMax);
  const auto behind = unsettled(image);
  const Roster roster(image);
  for (const auto& [name, topic] : image.topics()) {
    const std::string_view rack = preferred_rack(topic->configs);
    std::int32_t index = -1;
    for (const meta::Partition& partition : topic->partitions) {
      ++index;
      if (!may_take_back(partition, rack, behind, roster, image)) continue;
      PartitionChange change(*topic, index);
      change.wish = place::Wish::kPreferred;
      auto record = change.decide(roster, TopicRules::of(topic->configs, image, settings));
      if (record) out.push_back(std::move(*record));
      if (std::ssize(out) >= count_max) return out;
    }
  }
  return out;
}

}  // namespace controller::cluster
