// The cluster's metadata at one offset of the metadata log: an immutable value, shared as
// std::shared_ptr<const Image> between all reactors. Only apply.h makes new ones; an image of the
// next offset shares all that did not change. Pointers into an image live as long as it does.
// Iteration is sorted, so that what is derived from it is the same everywhere.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/uuid.h"
#include "common/meta/link.h"
#include "common/meta/persistent_map.h"
#include "common/meta/persistent_vector.h"

namespace meta {

inline constexpr base::BrokerId kNoBroker{-1};
// Ids that a broker gets at a time. Where the next id rises by more, what was got before is void.
inline constexpr std::int32_t kProducerIdBlock = 1000;
// Among the names of brokers in ConfigRecords: what controllers were started with.
inline constexpr std::string_view kControllers = "controllers";

struct Listener {
  std::string name;  // "PLAINTEXT", "INTERNAL", ...
  std::string host;
  std::uint16_t port = 0;
  friend bool operator==(const Listener&, const Listener&) = default;
};

struct Broker {
  base::BrokerId id;
  base::BrokerEpoch epoch;  // offset of its registration's entry
  base::Uuid incarnation;   // new with each start of the process
  std::vector<Listener> listeners;
  std::string rack;                     // empty: none
  bool fenced = false;                  // a fenced broker leads nothing and is not named to clients
  bool silent = false;                  // fenced as it was not heard; its process may yet live
  bool shutting_down = false;           // in controlled shutdown: leads nothing new, joins no ISR
  bool draining = false;                // its replicas move away; outlives a registration
  bool heartbeats = false;              // it sends them; without, it is never fenced
  bool has_served = false;              // this process has been unfenced at some time
  std::vector<base::Uuid> directories;  // ids of its log directories; empty: not told
  // Of those, sorted: out of service until another process registers; without space.
  std::vector<base::Uuid> failed_directories;
  std::vector<base::Uuid> full_directories;
  friend bool operator==(const Broker&, const Broker&) = default;

  // May lead and be in sync.
  bool live() const { return !fenced && !shutting_down; }
  // Null when it has no listener of that name.
  const Listener* listener(std::string_view wanted) const {
    for (const auto& each : listeners) {
      if (each.name == wanted) return &each;
    }
    return nullptr;
  }
};

// Which log directory of a broker holds a replica.
struct ReplicaDirectory {
  base::BrokerId broker;
  base::Uuid directory;
  friend bool operator==(const ReplicaDirectory&, const ReplicaDirectory&) = default;
};
using ReplicaDirectories = std::vector<ReplicaDirectory>;

// Whether a replica can be written.
enum class Storage : std::uint8_t {
  kGood,
  kFull,    // not now
  kFailed,  // not by this process of the broker
};

struct Partition {
  base::BrokerId leader = kNoBroker;
  base::LeaderEpoch leader_epoch;
  std::int32_t partition_epoch = 0;      // grows with every change of this struct
  std::vector<base::BrokerId> replicas;  // first is preferred
  std::vector<base::BrokerId> isr;
  std::vector<base::BrokerId> elr;  // eligible leader replicas (KIP-966)
  // The ISR's only member lost its disk, and nobody is in the ELR: no replica is known to hold what
  // was acknowledged, and only an unclean election gives the partition a leader.
  bool isr_lost = false;
  // A reassignment under way (KIP-455): both are among `replicas`.
  std::vector<base::BrokerId> adding;
  std::vector<base::BrokerId> removing;
  // As far as brokers have told, by broker: those with one log directory need not.
  ReplicaDirectories directories;
  // The leader epoch of the last unclean election, or 0. Committed records of earlier epochs may
  // have been given up.
  base::LeaderEpoch unclean_leader_epoch{0};
  friend bool operator==(const Partition&, const Partition&) = default;
};

// Overrides by name; defaults are common/config's business.
using Configs = std::map<std::string, std::string, std::less<>>;

// What the metadata says about a topic's objects in the bucket.
struct TopicTier {
  // A restore created this tiered topic, and its partitions began with this leader epoch. It is 0
  // for all other topics.
  base::LeaderEpoch restored_epoch{0};
  // This rises each time that tiering is turned off. Only then are remote records given up.
  std::int32_t epoch = 0;
  friend bool operator==(const TopicTier&, const TopicTier&) = default;
};

struct Topic {
  std::string name;
  base::Uuid id;
  bool is_internal = false;
  PersistentVector<Partition> partitions;  // by partition number, none missing
  Configs configs;
  std::optional<Mirror> mirror;  // It stays after the promotion.
  TopicTier tier;
  // These are the sources of its promoted mirrors, as topic_origins.h describes.
  std::vector<std::uint32_t> origins;
  friend bool operator==(const Topic&, const Topic&) = default;

  // Returns whether only a cluster link may write the topic.
  bool is_mirror() const { return mirror && !mirror->is_promoted(); }
  // Returns whether remote.storage.enable is true.
  bool is_tiered() const;
};
using TopicPtr = std::shared_ptr<const Topic>;
using BrokerPtr = std::shared_ptr<const Broker>;

// Finalized feature levels, e.g. "metadata.version". Level 0 is not stored.
using Features = std::map<std::string, std::int16_t, std::less<>>;

// The way of groups and transactional ids from the partitions in which the first release has them
// to those in which Kafka has them. The numbers are in the log. docs/decisions/0019-relocation.md.
enum class Relocation : std::uint8_t { kBefore = 0, kCopying = 1, kClearing = 2, kDone = 3 };
constexpr bool is_under_way(Relocation stage) {
  return stage == Relocation::kCopying || stage == Relocation::kClearing;
}
inline constexpr std::string_view kCoordinatorTopics[] = {"__consumer_offsets",
                                                          "__transaction_state"};
// The share coordinator's topic is younger than the relocation, so it is not among those.
inline constexpr std::string_view kShareStateTopic = "__share_group_state";

// Fields that this release does not know, as they came, by what they are about (later_fields.cc).
using LaterFields = PersistentMap<std::string, std::shared_ptr<const std::string>>;

// The bytes that the growing parts of an image may take in a snapshot. A partition counts as if
// each replica named its log directory, so that elections and heartbeats change none of these.
struct Footprint {
  std::int64_t topics = 0;  // with their partitions
  std::int64_t topic_configs = 0;
  std::int64_t group_configs = 0;
  std::int64_t other_configs = 0;  // of brokers and of subscriptions to client metrics
  std::int64_t access = 0;         // ACLs, users and quotas
  friend bool operator==(const Footprint&, const Footprint&) = default;

  std::int64_t total() const {
    return topics + topic_configs + group_configs + other_configs + access;
  }
};

struct Bucket;  // bucket.h
struct Loss;    // loss.h
struct Access;  // access.h
std::shared_ptr<const Access> no_access();

class Image {
 public:
  using Topics = PersistentMap<std::string, TopicPtr>;
  using TopicsById = PersistentMap<base::Uuid, TopicPtr>;
  using Brokers = PersistentMap<base::BrokerId, BrokerPtr>;
  using ConfigMap = PersistentMap<std::string, std::shared_ptr<const Configs>>;
  using DeletedTopics = PersistentMap<base::Uuid, base::Offset>;

  // Of the last entry applied; -1 when none.
  base::Offset offset() const { return offset_; }
  // Raft term of that entry.
  std::int64_t epoch() const { return epoch_; }
  base::Uuid cluster_id() const { return cluster_id_; }

  // Null when unknown.
  const Topic* topic(std::string_view name) const { return get(topics_.find(name)); }
  const Topic* topic(base::Uuid id) const { return get(topics_by_id_.find(id)); }
  TopicPtr topic_ptr(std::string_view name) const { return share(topics_.find(name)); }
  TopicPtr topic_ptr(base::Uuid id) const { return share(topics_by_id_.find(id)); }
  // The topic whose name is the same once '.' and '_' are not told apart (Kafka keeps metrics under
  // such names, so the two must not both exist); null when there is none.
  const std::string* colliding_topic(std::string_view name) const;
  // Null when the topic or the partition is unknown.
  const Partition* partition(std::string_view name, std::int32_t index) const;
  // for (const auto& [name, topic] : image.topics()): sorted by name.
  const Topics& topics() const { return topics_; }
  const TopicsById& topics_by_id() const { return topics_by_id_; }
  std::int64_t partition_count() const { return partition_count_; }

  // Null when unknown.
  const Broker* broker(base::BrokerId id) const;
  const Brokers& brokers() const { return brokers_; }  // sorted by id
  // Returns how many replicas a new partition can have. Brokers that are down count, because a
  // topic keeps its replication factor after they return, and draining ones do not. A restore
  // counts only live brokers: nobody is served, and nothing can be moved, until it has written.
  std::size_t assignable_broker_count() const;
  // The broker's replica serves nobody: it is not there, or its log directory has failed.
  bool is_offline(base::BrokerId id, const Partition& partition) const;

  // Overrides; empty when there are none. Topic overrides are in Topic::configs.
  const Configs& cluster_configs() const;  // dynamic defaults of all brokers
  const Configs& broker_configs(base::BrokerId id) const;
  // What the controller that leads was started with, of what brokers must judge alike.
  const Configs& controller_configs() const;
  const Configs& group_configs(std::string_view group) const;
  const ConfigMap& groups_with_configs() const { return group_configs_; }
  // The configs of each subscription to client metrics (KIP-714), by its name.
  const ConfigMap& client_metrics_subscriptions() const { return client_metrics_configs_; }
  const Configs& client_metrics_configs(std::string_view subscription) const;
  // Key: id, "" = all, kControllers.
  const ConfigMap& brokers_with_configs() const { return broker_configs_; }

  const Features& features() const { return *features_; }
  std::int16_t feature(std::string_view name) const;  // 0 when not finalized
  std::int16_t level() const;                         // of moldau.version
  // These return whether share.version or streams.version enables the feature.
  bool has_share_groups() const;
  bool has_dead_letters() const;
  bool has_streams_groups() const;

  // First id of the next block to hand out.
  std::int64_t next_producer_id() const { return next_producer_id_; }
  // This cluster has handed out the IDs below this one in the range that all clusters begin with.
  std::int64_t shared_range_end() const { return shared_range_end_; }
  // The controller evens out replicas and leaders over the brokers.
  bool balancing() const { return balancing_; }
  Relocation relocation() const { return relocation_; }
  // Never null. The same pointer for as long as none of it changes.
  const std::shared_ptr<const Access>& access() const { return access_; }
  // Never null. The same pointer for as long as no link's settings change.
  const std::shared_ptr<const Links>& links() const { return links_; }
  // Null when unknown.
  const Link* link(std::string_view name) const {
    const auto found = links_->find(name);
    return found == links_->end() ? nullptr : &found->second;
  }
  // It is null until a broker with a bucket has reported it.
  const Bucket* bucket() const { return bucket_.get(); }
  // The most recently deleted topics that were ever tiered, with the offsets of their deletion.
  const DeletedTopics& deleted_tiered_topics() const { return deleted_tiered_topics_; }
  using Losses =
      PersistentMap<std::int64_t, std::shared_ptr<const Loss>>;  // The keys are their IDs.
  const Losses& losses() const { return losses_; }
  std::int64_t last_loss_id() const { return last_loss_id_; }
  const LaterFields& later_fields() const { return later_fields_; }
  const Footprint& footprint() const { return footprint_; }

  // All that an image says, compared by value. What is derived from the rest counts too.
  friend bool operator==(const Image& a, const Image& b);

 private:
  friend class Builder;
  static const Topic* get(const TopicPtr* found) { return found ? found->get() : nullptr; }
  static TopicPtr share(const TopicPtr* found) { return found ? *found : nullptr; }

  base::Offset offset_{-1};
  std::int64_t epoch_ = 0;
  base::Uuid cluster_id_;
  Topics topics_;
  TopicsById topics_by_id_;
  PersistentMap<std::string, std::string> collisions_;  // see colliding_topic
  Brokers brokers_;
  ConfigMap broker_configs_;
  ConfigMap group_configs_;
  ConfigMap client_metrics_configs_;
  std::shared_ptr<const Features> features_ = std::make_shared<Features>();
  std::int64_t next_producer_id_ = 0;
  std::int64_t shared_range_end_ = 0;
  bool balancing_ = false;
  std::int64_t partition_count_ = 0;
  Relocation relocation_ = Relocation::kBefore;
  std::shared_ptr<const Access> access_ = no_access();
  std::shared_ptr<const Links> links_ = std::make_shared<Links>();
  std::shared_ptr<const Bucket> bucket_;
  DeletedTopics deleted_tiered_topics_;
  Losses losses_;
  std::int64_t last_loss_id_ = 0;
  LaterFields later_fields_;
  Footprint footprint_;
};
using ImagePtr = std::shared_ptr<const Image>;

// Null when not told.
const base::Uuid* directory_of(base::BrokerId broker, const ReplicaDirectories& directories);
// Of the broker's replica, of which `directories` are told. Where nothing is told it may be in any.
Storage storage_of(const Broker& broker, const ReplicaDirectories& directories);

// Returns whether a topic with these overrides is tiered. The key has no default on brokers.
bool enables_tiering(const Configs& topic_configs);

// The name with every '.' as '_', or empty when it has neither.
std::string collision_key(std::string_view name);
// Topics that only the broker itself writes: __consumer_offsets and its like.
bool is_internal_topic(std::string_view name);

}  // namespace meta
