// How the cluster is, in sentences that say what to do; and whether a broker may be away for a
// while.
#include <algorithm>
#include <map>
#include <set>

#include "common/meta/tier/bucket.h"
#include "controller/cluster/health/partition_health.h"
#include "controller/cluster/health/rack_notices.h"
#include "controller/cluster/partitions/movement.h"
#include "controller/cluster/relocation.h"
#include "controller/cluster/topics/preferred_rack.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {
namespace {

constexpr int kNamedMax = 100;

std::string count_of(int count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

std::string ids_of(const std::set<base::BrokerId>& ids) {
  std::string text;
  for (base::BrokerId id : ids) {
    if (!text.empty()) text += ", ";
    text += std::to_string(id.value());
  }
  return text;
}

// Partitions with one thing wrong, and the brokers that it depends on.
struct Group {
  proto::ClusterHealthReply::Finding finding;
  std::set<base::BrokerId> brokers;

  void add(const std::string& topic, std::int32_t index) {
    finding.set_count(finding.count() + 1);
    if (finding.partitions_size() >= kNamedMax) return;
    auto* partition = finding.add_partitions();
    partition->set_topic(topic);
    partition->set_partition(index);
  }
};

std::string partitions_are(const Group& group) {
  const int count = group.finding.count();
  return count_of(count, "partition") + (count == 1 ? " is" : " are");
}

class Examination {
 public:
  Examination(const meta::Image& image, const Settings& settings, const CoordinatorLoads& loads)
      : image_(image), settings_(settings), unloaded_(loads.unloaded(image)) {
    std::erase_if(unloaded_, [](const auto& each) { return !each.error; });
    for (const auto& [id, broker] : image.brokers()) {
      if (broker->draining) draining_replicas_[id] = 0;
    }
  }

  proto::ClusterHealthReply examine() {
    for (const auto& [name, topic] : image_.topics()) {
      const TopicRules rules = TopicRules::of(topic->configs, image_, settings_);
      std::int32_t index = -1;
      for (const meta::Partition& partition : topic->partitions) {
        look_at(name, ++index, partition, rules);
      }
    }
    tell_partitions();
    report_coordinators();
    tell_brokers();
    tell_rest();
    add_rack_notices(reply_, image_);
    reply_.set_partitions(image_.partition_count());
    reply_.set_healthy(!sick_);
    return std::move(reply_);
  }

 private:
  void look_at(const std::string& topic, std::int32_t index, const meta::Partition& partition,
               const TopicRules& rules) {
    const Replicas wanted = without(partition.replicas, partition.adding);
    const Replicas missing = without(wanted, partition.isr);
    const PartitionHealth health = health_of(partition, rules);
    if (health == PartitionHealth::kOffline && partition.isr_lost) {
      lost_.add(topic, index);
      lost_.brokers.insert(partition.isr.begin(), partition.isr.end());
    } else if (health == PartitionHealth::kOffline) {
      offline_.add(topic, index);
      offline_.brokers.insert(partition.isr.begin(), partition.isr.end());
    } else if (health == PartitionHealth::kUnderMinIsr) {
      under_min_.add(topic, index);
      under_min_.brokers.insert(missing.begin(), missing.end());
    } else if (health == PartitionHealth::kUnderReplicated) {
      under_.add(topic, index);
      under_.brokers.insert(missing.begin(), missing.end());
    }
    for (const base::BrokerId id : partition.replicas) {
      if (const auto held = draining_replicas_.find(id); held != draining_replicas_.end())
        ++held->second;
    }
    if (is_moving(partition)) moving_.add(topic, index);
    const bool led = partition.leader != meta::kNoBroker;
    if (led && partition.leader != preferred_leader(partition, rules.rack, image_))
      strange_.add(topic, index);
  }

  void tell(Group& group, proto::FindingKind kind, std::string message) {
    if (group.finding.count() == 0) return;
    group.finding.set_kind(kind);
    group.finding.set_broker_id(-1);
    group.finding.set_message(std::move(message));
    *reply_.add_findings() = std::move(group.finding);
  }

  void tell_partitions() {
    sick_ = lost_.finding.count() + offline_.finding.count() + under_min_.finding.count() +
                under_.finding.count() >
            0;
    tell(
        lost_, proto::FINDING_KIND_OFFLINE,
        partitions_are(lost_) +
            " offline, because the last in-sync replica came back with another disk or an "
            "unreadable log on broker " +
            ids_of(lost_.brokers) +
            ". `moldau partition recover` accepts the loss: another replica leads with the records "
            "that it has, or the readable part of the last replica is served.");
    tell(offline_, proto::FINDING_KIND_OFFLINE,
         partitions_are(offline_) +
             " offline, because no replica with all acknowledged records is online. Start these "
             "brokers again: " +
             ids_of(offline_.brokers) +
             ". If their disks are lost, an unclean election gives up the records that only they "
             "had.");
    tell(under_min_, proto::FINDING_KIND_UNDER_MIN_ISR,
         partitions_are(under_min_) +
             " refusing writes with acks=all, because fewer replicas are in sync than "
             "min.insync.replicas. Check these brokers: " +
             ids_of(under_min_.brokers) + ".");
    tell(under_, proto::FINDING_KIND_UNDER_REPLICATED,
         partitions_are(under_) +
             " under-replicated. The replicas catch up automatically once these brokers run: " +
             ids_of(under_.brokers) + ".");
  }

  void report_coordinators() {
    if (unloaded_.empty()) return;
    sick_ = true;
    Group failed;
    for (const auto& each : unloaded_) failed.add(each.topic, each.partition);
    tell(failed, proto::FINDING_KIND_COORDINATOR_FAILED,
         "The groups or transactions of " + count_of(failed.finding.count(), "partition") +
             " have no coordinator: " + unloaded_.front().to_string() +
             ". The broker repairs a damaged batch if another replica has it intact. Otherwise, "
             "restore the segment from a backup, or truncate it at the position that the broker "
             "logs.");
  }

  void tell_broker(base::BrokerId id, proto::FindingKind kind, std::string message) {
    auto* finding = reply_.add_findings();
    finding->set_kind(kind);
    finding->set_count(1);
    finding->set_broker_id(id.value());
    finding->set_message(std::move(message));
  }

  void tell_brokers() {
    for (const auto& [id, broker] : image_.brokers()) {
      reply_.set_brokers(reply_.brokers() + 1);
      const std::string name = "Broker " + std::to_string(id.value());
      if (broker->fenced) {
        sick_ = true;
        tell_broker(id, proto::FINDING_KIND_BROKER_FENCED,
                    name +
                        " is fenced, because it sends no heartbeats. Start it, or check its disk "
                        "and its network. If it is gone permanently, drain it and unregister it.");
      } else {
        reply_.set_brokers_live(reply_.brokers_live() + 1);
      }
      tell_directories(*broker, name);
      if (!broker->draining) continue;
      const int held = draining_replicas_.at(id);
      tell_broker(id, proto::FINDING_KIND_BROKER_DRAINING,
                  held == 0 ? name + " is drained. You can stop and unregister it."
                            : name + " is being drained, with " + count_of(held, "replica") +
                                  " left. Wait, or resume it.");
    }
  }

  void tell_directories(const meta::Broker& broker, const std::string& name) {
    const auto count = [](const std::vector<base::Uuid>& ids) {
      return std::to_string(ids.size()) + (ids.size() == 1 ? " log directory" : " log directories");
    };
    if (!broker.failed_directories.empty()) {
      sick_ = true;
      tell_broker(
          broker.id, proto::FINDING_KIND_DIRECTORY_FAILED,
          name + " has " + count(broker.failed_directories) +
              " offline, because a write or a read failed. Other brokers serve the partitions of "
              "which they have replicas. Check the disk, then restart the broker.");
    }
    if (!broker.full_directories.empty()) {
      sick_ = true;
      tell_broker(broker.id, proto::FINDING_KIND_DIRECTORY_FULL,
                  name + " has " + count(broker.full_directories) +
                      " with a full disk. Other brokers lead its partitions where they can. Free "
                      "some space or lower the retention, and the broker resumes automatically.");
    }
  }

  void tell_rest() {
    if (meta::is_under_way(image_.relocation())) {
      sick_ = true;
      const std::optional<std::string> obstacle =
          unloaded_.empty() ? relocation_obstacle(image_) : unloaded_.front().to_string();
      tell_broker(
          meta::kNoBroker, proto::FINDING_KIND_RELOCATING,
          "Groups and transactions are moving to other partitions, and their clients wait. " +
              (obstacle ? "The move may be blocked: " + *obstacle + "." : "No action is needed."));
    }
    tell(moving_, proto::FINDING_KIND_REASSIGNING,
         partitions_are(moving_) +
             " being reassigned to other brokers. Wait, or cancel the reassignment.");
    tell(strange_, proto::FINDING_KIND_LEADER_NOT_PREFERRED,
         partitions_are(strange_) +
             " not led by the preferred replica. That replica is elected automatically once it is "
             "in sync.");
  }

  const meta::Image& image_;
  const Settings& settings_;
  std::vector<CoordinatorLoads::Unloaded> unloaded_;  // that have failed
  std::map<base::BrokerId, int> draining_replicas_;
  proto::ClusterHealthReply reply_;
  Group lost_;  // with the disk of the only one in sync
  Group offline_;
  Group under_min_;
  Group under_;
  Group moving_;
  Group strange_;
  bool sick_ = false;
};

// A replica on a failed or full disk does not recover by waiting, and its remedy often needs a
// restart. The last one in sync is kept for as long as another replica could still copy from it.
bool needs_repair(base::BrokerId away, const meta::Partition& partition, const Roster& roster) {
  const auto storage = [&](base::BrokerId id) { return roster.storage(id, partition.directories); };
  if (storage(away) != meta::Storage::kFull) return storage(away) == meta::Storage::kFailed;
  return !contains(partition.isr, away) ||
         std::ranges::none_of(partition.replicas, [&](base::BrokerId id) {
           return storage(id) == meta::Storage::kGood;
         });
}

// Why the partition would suffer; empty when it would not. One that has no more replicas than
// min.insync.replicas suffers from every restart: nothing is gained by waiting for a better time.
std::string suffering(base::BrokerId away, const meta::Partition& partition,
                      const TopicRules& rules) {
  const bool in_sync = contains(partition.isr, away);
  const std::size_t least = rules.min_isr_of(partition.replicas, partition.adding);
  if (in_sync && partition.isr.size() == 1 && partition.replicas.size() > 1) {
    return "it is the only replica in sync: the partition would be offline";
  }
  if (partition.leader == meta::kNoBroker && partition.replicas.size() > 1) {
    return "the partition is offline and may need this broker";
  }
  if (partition.replicas.size() <= least) {
    const bool whole = partition.isr.size() == partition.replicas.size();
    return whole || partition.replicas.size() == 1 ? "" : "another replica is not in sync yet";
  }
  if (partition.isr.size() < least) return "fewer than min.insync.replicas are in sync already";
  if (in_sync && partition.isr.size() == least) {
    return "exactly min.insync.replicas are in sync: writes with acks=all would fail";
  }
  return "";
}

}  // namespace

Decision<proto::MayRestartReply> may_restart(const proto::MayRestartRequest& request,
                                             const meta::Image& image, const Settings& settings) {
  Decision<proto::MayRestartReply> out;
  const base::BrokerId id(request.broker_id());
  if (!image.broker(id)) {
    set_error(out.reply.mutable_error(),
              {wire::ErrorCode::kBrokerIdNotRegistered,
               "Broker " + std::to_string(request.broker_id()) + " is not registered."});
    return out;
  }
  out.reply.set_yes(true);
  const Roster roster(image);
  // Partitions that would be offline come first: the list may be cut short.
  for (const bool offline : {true, false}) {
    each_partition_of(id, image,
                      [&](const meta::Topic& topic, std::int32_t index, const auto& now) {
                        const std::string why =
                            suffering(id, now, TopicRules::of(topic.configs, image, settings));
                        if (why.empty() || why.contains("offline") != offline) return;
                        if (needs_repair(id, now, roster)) return;
                        out.reply.set_yes(false);
                        if (out.reply.reasons_size() >= kNamedMax) return;
                        auto* reason = out.reply.add_reasons();
                        reason->set_topic(topic.name);
                        reason->set_partition(index);
                        reason->set_message(why);
                      });
  }
  return out;
}

Decision<proto::ClusterHealthReply> cluster_health(const proto::ClusterHealthRequest&,
                                                   const meta::Image& image,
                                                   const Settings& settings,
                                                   const CoordinatorLoads& loads) {
  Decision<proto::ClusterHealthReply> out{{}, Examination(image, settings, loads).examine()};
  if (image.bucket() != nullptr) *out.reply.mutable_bucket() = meta::record_of(*image.bucket());
  return out;
}

}  // namespace controller::cluster
