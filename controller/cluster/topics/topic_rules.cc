#include "controller/cluster/topics/topic_rules.h"

#include <algorithm>
#include <set>

#include "common/meta/apply.h"
#include "common/meta/topic_name.h"
#include "controller/cluster/decide.h"
#include "controller/cluster/topics/preferred_rack.h"
#include "controller/place/spread.h"

namespace controller::cluster {
namespace {

// It can make a replica, too.
bool can_write(base::BrokerId id, const meta::Image& image) {
  return meta::storage_of(*image.broker(id), {}) == meta::Storage::kGood;
}

bool is_live(base::BrokerId id, const meta::Image& image) {
  const meta::Broker* broker = image.broker(id);
  return broker && broker->live();
}

std::unexpected<Refusal> bad_assignment(std::string why) {
  return refuse(wire::ErrorCode::kInvalidReplicaAssignment,
                "The manual partition assignment includes " + why);
}

}  // namespace

Verdict<void> check_topic_name(std::string_view name) {
  const auto why = meta::why_bad_topic_name(name);
  if (!why) return {};
  return refuse(wire::ErrorCode::kInvalidTopicException, "Topic name is invalid: " + *why);
}

Verdict<void> check_assignment(const Replicas& replicas, std::size_t expected_count,
                               const meta::Image& image) {
  if (replicas.empty()) return bad_assignment("an empty replica list.");
  std::set<base::BrokerId> seen;
  bool any_live = false;
  for (base::BrokerId id : replicas) {
    if (!image.broker(id)) {
      return bad_assignment("broker " + std::to_string(id.value()) +
                            ", but no such broker is registered.");
    }
    if (!seen.insert(id).second) {
      return bad_assignment("the broker " + std::to_string(id.value()) + " more than once.");
    }
    any_live = any_live || is_live(id, image);
  }
  if (expected_count > 0 && replicas.size() != expected_count) {
    return bad_assignment("a partition with " + std::to_string(replicas.size()) +
                          " replica(s), but this is not consistent with previous partitions, "
                          "which have " +
                          std::to_string(expected_count) + " replica(s).");
  }
  if (!any_live) return bad_assignment("only brokers that are fenced.");
  return {};
}

std::size_t default_replication_factor(const meta::Image& image, const Settings& settings) {
  return settings.default_replication_factor > 0
             ? static_cast<std::size_t>(settings.default_replication_factor)
             : std::clamp<std::size_t>(image.assignable_broker_count(), 1, 3);
}

Verdict<std::vector<Replicas>> place_replicas(std::size_t partitions,
                                              std::size_t replication_factor,
                                              const meta::Configs& configs,
                                              const meta::Image& image, base::Random& random) {
  std::vector<place::Candidate> candidates;
  std::vector<place::Candidate> away;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->draining) continue;
    (broker->live() ? candidates : away).push_back({id, broker->rack});
  }
  const std::size_t live = candidates.size();
  if (live == 0 || live + away.size() < replication_factor) {
    return refuse(
        wire::ErrorCode::kInvalidReplicationFactor,
        "A replication factor of " + std::to_string(replication_factor) +
            " needs at least that many brokers, but the number that are live and not draining is " +
            std::to_string(live) + ".");
  }
  // Use offline brokers only for replicas that live ones cannot hold. As in Kafka, topics can be
  // made while brokers are restarted.
  for (std::size_t i = 0; candidates.size() < replication_factor; ++i) {
    candidates.push_back(away[i]);
  }
  return place::spread(std::move(candidates), partitions, replication_factor, random.next() >> 1,
                       preferred_rack(configs));
}

proto::Record new_partition(base::Uuid topic, std::int32_t index, const Replicas& replicas,
                            const meta::Configs& configs, const meta::Image& image) {
  proto::Record record;
  auto* partition = record.mutable_partition();
  meta::to_proto(topic, partition->mutable_topic_id());
  partition->set_partition(index);
  partition->set_leader(meta::kNoBroker.value());
  const bool some_can = std::ranges::any_of(
      replicas, [&](base::BrokerId id) { return is_live(id, image) && can_write(id, image); });
  Replicas isr;
  for (base::BrokerId id : replicas) {
    partition->add_replicas(id.value());
    if (!is_live(id, image) || (some_can && !can_write(id, image))) continue;
    isr.push_back(id);
    partition->add_isr(id.value());
  }
  if (!isr.empty())
    partition->set_leader(by_preference(isr, isr, preferred_rack(configs), image).front().value());
  return record;
}

meta::Configs with_own_defaults(const std::string& topic, meta::Configs configs) {
  if (topic == "__transaction_state") configs.try_emplace("moldau.durability", "fsync");
  return configs;
}

void add_config_records(proto::ConfigResource kind, const std::string& name,
                        const meta::Configs& before, const meta::Configs& after,
                        std::vector<proto::Record>& out) {
  const auto add = [&](const std::string& key, const std::string* value) {
    auto* record = out.emplace_back().mutable_config();
    record->set_resource(kind);
    record->set_name(name);
    record->set_key(key);
    if (value) record->set_value(*value);
  };
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) add(key, nullptr);
  }
  for (const auto& [key, value] : after) {
    auto found = before.find(key);
    if (found == before.end() || found->second != value) add(key, &value);
  }
}

}  // namespace controller::cluster
