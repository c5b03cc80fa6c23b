// Keeps the shards that this broker leads of one coordinator topic, as the metadata says, and finds
// the coordinator of a key. It creates the topic when it is first needed. During the relocation
// (see relocator.h) there are no shards, and clients are told to retry.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordination/coordinator_topic.h"
#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/node/node.h"
#include "common/meta/apply.h"
#include "common/meta/delta.h"
#include "proto/controller.pb.h"

namespace broker {

// `OneShard` is a Shard (broker/coordination/shard.h).
template <class OneShard>
class ShardTable {
 public:
  // The index is the partition. An entry is null if this broker has no shard of it.
  using Shards = std::vector<std::shared_ptr<OneShard>>;
  using Make = std::function<std::shared_ptr<OneShard>(
      std::uint32_t index, std::shared_ptr<Partition> partition, base::LeaderEpoch leader_epoch)>;
  ShardTable(Node& node, CoordinatorTopic::Shape shape, Make make)
      : node_(node),
        name_(shape.name),
        make_(std::move(make)),
        table_(std::make_shared<const Table>()),
        topic_(node, std::move(shape)),
        alive_(std::make_shared<bool>(true)) {}
  ~ShardTable() { *alive_ = false; }
  ShardTable(const ShardTable&) = delete;
  ShardTable& operator=(const ShardTable&) = delete;

  // Call this on the home executor for each change in order, after hosting has seen it. Call it
  // also when hosting opens a partition late.
  void on_change(const meta::ImagePtr& before, const meta::ImagePtr& after,
                 const meta::Delta& delta) {
    const meta::Topic* old_topic = before->topic(name_);
    const meta::Topic* new_topic = after->topic(name_);
    if (old_topic == nullptr && new_topic == nullptr) return;
    const bool is_affected =
        old_topic == nullptr || new_topic == nullptr || old_topic->id != new_topic->id ||
        delta.topics.contains(new_topic->id) || before->relocation() != after->relocation();
    if (!is_affected) return;
    // A shard needs its partition to be open.
    node_.hosting->when_applied(after->offset(), home(), [this, alive = alive_, after] {
      if (*alive) update(after);
    });
  }
  // Fails every waiting request with NOT_COORDINATOR. Call it last, on the home executor.
  void stop() {
    *alive_ = false;
    topic_.stop();
    for (const auto& shard : *all()) {
      if (shard != nullptr) shard->stop();
    }
  }

  // Any thread may call this and the following public methods.
  std::shared_ptr<const Shards> all() const {
    const auto table = table_.load();
    return {table, &table->shards};
  }
  // Returns the shard of `key`, or the error for the client.
  std::expected<std::shared_ptr<OneShard>, wire::ErrorCode> shard_of(std::string_view key) const {
    const auto table = table_.load();
    const Shards* shards = &table->shards;
    const auto image = node_.image();
    const meta::Topic* topic = image->topic(name_);
    const std::size_t count = topic == nullptr ? shards->size() : topic->partitions.size();
    if (count == 0) return std::unexpected(wire::ErrorCode::kNotCoordinator);
    const std::size_t at = coordinator_partition(key, count, image->relocation());
    // The shards may belong to an image with another partition count or another rule for placing
    // keys.
    if (table->stage != image->relocation() || shards->size() != count ||
        (*shards)[at] == nullptr) {
      return std::unexpected(why_missing(topic, at));
    }
    return (*shards)[at];
  }
  // Returns the error for a partition without a shard: it is still to be created here, or another
  // broker leads it.
  wire::ErrorCode why_missing(const meta::Topic* topic, std::size_t partition) const {
    const bool is_ours = topic != nullptr && partition < topic->partitions.size() &&
                         topic->partitions[partition].leader == node_.broker_id;
    return is_ours ? wire::ErrorCode::kCoordinatorLoadInProgress : wire::ErrorCode::kNotCoordinator;
  }

  // Returns where the coordinator of `key` is. `topic` belongs to `image`.
  CoordinatorPlace place_of(std::string_view key, const meta::Topic& topic,
                            const meta::Image& image) const {
    const std::size_t index =
        coordinator_partition(key, topic.partitions.size(), image.relocation());
    const base::BrokerId leader = topic.partitions[index].leader;
    const meta::Broker* broker = image.broker(leader);
    if (broker == nullptr || broker->fenced) {
      return {.error = wire::ErrorCode::kCoordinatorNotAvailable,
              .message = name_ + "-" + std::to_string(index) + " has no leader"};
    }
    return {.broker = leader};
  }
  // Does the same with the current image, and creates the topic if it is missing. It calls `done`
  // once, on the executor `back`.
  void find(const std::string& key, io::Executor& back,
            std::move_only_function<void(CoordinatorPlace)> done) {
    const auto image = node_.image();
    if (const meta::Topic* topic = image->topic(name_)) return done(place_of(key, *topic, *image));
    topic_.ensure(back, [this, key, done = std::move(done)](const wire::Error& error) mutable {
      const auto now = node_.image();
      const meta::Topic* topic = now->topic(name_);
      if (topic != nullptr) return done(place_of(key, *topic, *now));
      done({.error = wire::ErrorCode::kCoordinatorNotAvailable, .message = error.message});
    });
  }

  // Adds the partitions that fail to load. Before the relocation, it also adds those that have
  // loaded.
  void describe(proto::HeartbeatRequest& request) const {
    const auto table = table_.load();
    for (const auto& shard : table->shards) {
      const auto loaded = shard == nullptr ? nullptr : shard->last_load();
      if (loaded == nullptr) continue;
      if (loaded->has_value() && table->stage != meta::Relocation::kBefore) continue;
      auto* reported = request.mutable_coordinators()->add_partitions();
      meta::to_proto(shard->partition()->topic_id(), reported->mutable_topic_id());
      reported->set_partition(shard->partition()->index());
      reported->set_leader_epoch(shard->leader_epoch().value());
      reported->set_error(loaded->has_value() ? std::string() : loaded->error());
    }
  }

  // Returns the request that creates the topic, for callers that need no coordinator.
  proto::CreateTopicsRequest creation() const { return topic_.creation(); }

 private:
  struct Table {
    meta::Relocation stage = meta::Relocation::kBefore;
    Shards shards;
  };

  io::Executor& home() const { return node_.reactors.front()->executor; }

  void update(const meta::ImagePtr& image) {
    const auto before = all();
    const auto table = node_.partitions->snapshot();
    const meta::Topic* topic = image->topic(name_);
    const auto next = std::make_shared<Table>(
        image->relocation(), Shards(topic == nullptr ? 0 : topic->partitions.size()));
    Shards* after = &next->shards;
    for (std::size_t i = 0; i < after->size(); ++i) {
      const meta::Partition& state = topic->partitions[i];
      if (state.leader != node_.broker_id || meta::is_under_way(next->stage)) continue;
      auto partition = table->find(topic->id, static_cast<std::int32_t>(i));
      // The partition is not open yet, as on a full disk. Hosting reports when it is.
      if (partition == nullptr) continue;
      const auto old = i < before->size() ? (*before)[i] : nullptr;
      const bool is_unchanged = old != nullptr && old->partition() == partition &&
                                old->leader_epoch() == state.leader_epoch;
      (*after)[i] = is_unchanged ? old
                                 : make_(static_cast<std::uint32_t>(i), std::move(partition),
                                         state.leader_epoch);
    }
    table_.store(next);
    for (std::size_t i = 0; i < before->size(); ++i) {
      const bool is_kept = i < after->size() && (*after)[i] == (*before)[i];
      if ((*before)[i] != nullptr && !is_kept) (*before)[i]->stop();
    }
    for (std::size_t i = 0; i < after->size(); ++i) {
      const bool is_old = i < before->size() && (*after)[i] == (*before)[i];
      if ((*after)[i] != nullptr && !is_old) (*after)[i]->start();
    }
  }

  Node& node_;
  const std::string name_;
  const Make make_;
  std::atomic<std::shared_ptr<const Table>> table_;
  CoordinatorTopic topic_;
  std::shared_ptr<bool> alive_;  // It is false after stop(). Only the home executor uses it.
};

}  // namespace broker
