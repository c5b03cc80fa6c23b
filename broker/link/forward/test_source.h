// A fixture with a Forwarder, the real partitions of a mirror "t", and a source of two scripted
// brokers that check sequences as Apache Kafka does. The test copies the source's batches by hand.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/link/forward/forwarder.h"
#include "broker/membership/metadata_follower.h"
#include "broker/partition/test_replicas.h"
#include "common/base/level.h"
#include "common/client/test_cluster.h"
#include "common/meta/apply.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"

namespace broker::test {

// Describes the metadata of the link "old", whose mirror "t" has the ID {1, 1}.
struct MirrorMetadata {
  meta::Link link{.name = "old", .source = {"one:9092"}, .forward_writes = true};
  meta::Mirror mirror{.link = "old"};
  std::string topic = "t";
  std::int32_t partition_count = 1;
  std::int32_t leader = 1;
  std::vector<std::int32_t> replicas{1};
  std::int64_t shared_range_end = 0;
  std::int16_t level = base::kLossLevel;
  base::Uuid cluster_id{1, 1};

  meta::ImagePtr image() const {
    meta::Builder builder(std::make_shared<meta::Image>(), base::Offset(0), 1);
    const auto apply = [&](const auto& fill) {
      proto::Record record;
      fill(record);
      EXPECT_TRUE(builder.apply(record));
    };
    apply([&](proto::Record& out) {
      meta::to_proto(cluster_id, out.mutable_cluster()->mutable_cluster_id());
    });
    apply([&](proto::Record& out) { *out.mutable_link() = meta::record_of(link); });
    apply([&](proto::Record& out) {
      out.mutable_topic()->set_name(topic);
      meta::to_proto({1, 1}, out.mutable_topic()->mutable_topic_id());
    });
    for (std::int32_t index = 0; index < partition_count; ++index) {
      apply([&](proto::Record& out) {
        proto::PartitionRecord& partition = *out.mutable_partition();
        meta::to_proto({1, 1}, partition.mutable_topic_id());
        partition.set_partition(index);
        partition.mutable_replicas()->Assign(replicas.begin(), replicas.end());
        partition.add_isr(leader);
        partition.set_leader(leader);
      });
    }
    apply([&](proto::Record& out) { *out.mutable_mirror() = meta::record_of({1, 1}, mirror); });
    apply([&](proto::Record& out) {
      out.mutable_producer_ids()->set_next_id(std::int64_t{1} << 41);
      out.mutable_producer_ids()->set_shared_range_end(shared_range_end);
    });
    apply([&](proto::Record& out) {
      out.mutable_feature()->set_name("moldau.version");
      out.mutable_feature()->set_level(level);
    });
    return builder.finish().image;
  }
};

// It stands for controllers that never answer.
class SilentControllers final : public io::RpcClient {
 public:
  void call(const std::string&, std::string, base::Duration, io::RpcReply) override {}
  std::unique_ptr<io::RpcStream> subscribe(const std::string&, std::string,
                                           io::RpcStreamHandler) override {
    return nullptr;
  }
};

class ForwardingFixture : public testing::Test {
 protected:
  using Code = wire::ErrorCode;
  using Values = std::vector<std::string>;
  using Result = std::shared_ptr<std::optional<ForwardResult>>;
  struct SourcePartition {
    std::int32_t leader = 1;
    std::int32_t listed_epoch = 1;     // The batches have the epoch 1.
    std::vector<base::Bytes> batches;  // Each has one record.
    std::map<std::int64_t, std::map<std::int32_t, std::int64_t>> offsets_by_sequence;
    std::deque<Code>
        refusals;  // The next batches get these, and are not stored unless it is kNone.
  };
  static constexpr std::int32_t kPartitionCount = 3;

  ForwardingFixture() {
    for (const auto& [id, broker] : {std::pair(1, &one), std::pair(2, &two)}) {
      broker->serve<wire::MetadataRequest>([this](const auto&) { return source_metadata(); });
      broker->serve<wire::ProduceRequest>(
          [this, at = id](const auto& request) { return produce(at, request); });
    }
    partitions.push_back(replica.partition);
    for (std::int32_t index = 1; index < kPartitionCount; ++index) {
      auto log = replica.directory->create_partition({"t", index}, {1, 1}, log_config(*config), 0);
      partitions.push_back(std::make_shared<Partition>(
          Partition::Identity{"t", {1, 1}, index}, std::move(*log), config,
          ReplicaServices{.self = base::BrokerId(1),
                          .flusher = *replica.flusher,
                          .directory = replica.directory,
                          .clock = &replica.clock,
                          .diag = &replica.diag},
          base::Offset(0)));
    }
    node.metadata = &follower;
    node.reactors.push_back(
        std::make_unique<Reactor>(0, *replica.executor, *net, base::Random(1), 1));
    const auto security = std::make_shared<SourceSecurity>(SourceSecurity{.nets = {net}});
    forwarder = std::make_shared<Forwarder>(
        node, "old",
        std::make_shared<LinkClients>(node, metadata.link, security, base::Random(1), 10s));
    publish();
  }
  ~ForwardingFixture() override {
    forwarder->stop();
    world.run_for(100ms);
  }

  // Gives the partitions their roles, and the forwarder the image.
  void publish() {
    const bool is_promoted = metadata.mirror.is_promoted();
    const std::vector<base::BrokerId> ids{base::BrokerId(metadata.leader)};
    const base::LeaderEpoch epoch(is_promoted ? 1000 : 100 + metadata.leader);
    for (const auto& partition : partitions) {
      partition->become({.leader = ids[0],
                         .set = {.leader_epoch = epoch, .replicas = ids, .isr = ids},
                         .live = std::make_shared<const LiveBrokers>(),
                         .is_mirror = !is_promoted,
                         .promoted_epoch = is_promoted ? std::optional(epoch) : std::nullopt},
                        replica.clock.now());
    }
    forwarder->on_image(*metadata.image());
  }
  void enter(meta::MirrorState state) {
    metadata.mirror.state = state;
    publish();
  }

  // With a sequence, the batch is one of the idempotent producer 7.
  static base::Bytes batch_of(const std::string& value, std::int32_t sequence = -1) {
    record::BatchBuilder builder({.producer_id = base::ProducerId(sequence < 0 ? -1 : 7),
                                  .producer_epoch = base::ProducerEpoch(sequence < 0 ? -1 : 0),
                                  .base_sequence = sequence});
    builder.add(value.front(), std::nullopt, base::as_bytes(value));
    return builder.build();
  }
  Result write(const std::string& value, std::int32_t sequence = -1, std::size_t index = 0) {
    auto result = std::make_shared<std::optional<ForwardResult>>();
    forwarder->forward({.partition = partitions[index],
                        .batch = batch_of(value, sequence),
                        .timeout = 20s,
                        .done = [result](ForwardResult outcome) {
                          EXPECT_FALSE(result->has_value());
                          *result = std::move(outcome);
                        }});
    return result;
  }
  // Runs, and keeps the mirror up to date, until the write has its result.
  ForwardResult finish(const Result& result) {
    for (int step = 0; step < 3000 && !result->has_value(); ++step) {
      world.run_for(10ms);
      if (is_mirroring) mirror();
    }
    return result->value();
  }
  void mirror() {
    for (std::size_t index = 0; index < partitions.size(); ++index) {
      const FollowState state = partitions[index]->mirror.state();
      const auto& batches = source[index].batches;
      for (auto at = static_cast<std::size_t>(state.end.value()); at < batches.size(); ++at) {
        partitions[index]->mirror.take_from_source(
            {.leader_epoch = state.leader_epoch, .records = batches[at]});
      }
    }
  }
  void store_at_source(base::Bytes batch, std::size_t index = 0) {
    record::set_base_offset(batch, base::Offset(std::ssize(source[index].batches)));
    record::set_leader_epoch(batch, base::LeaderEpoch(1));
    source[index].batches.push_back(std::move(batch));
  }
  Values source_values() const {
    std::map<std::int64_t, std::string> content;
    for (const base::Bytes& batch : source[0].batches) collect(batch, content);
    return values_in(content);
  }
  Values local_values() { return values_in(replica.content()); }
  Forwarder::Activity observe_source() {
    forwarder->on_source_end(*partitions[0], base::Offset(std::ssize(source[0].batches)),
                             replica.executor->now());
    return forwarder->activity(*partitions[0]);
  }

  sim::World world{5};
  sim::SimNetwork network{world};
  client::TestBroker one{world, network, "one"};
  client::TestBroker two{world, network, "two"};
  std::shared_ptr<config::TopicConfig> config = std::make_shared<config::TopicConfig>();
  Replica replica{world, 1, config};
  std::shared_ptr<io::Net> net = network.join("mirror", *replica.executor);
  SilentControllers controllers;
  MetadataFollower follower{*replica.executor, controllers, replica.diag, base::Random(1)};
  config::BrokerConfig broker_config;
  Node node{broker_config, replica.disk, replica.clock, replica.diag, base::BrokerId(1)};
  std::vector<std::shared_ptr<Partition>> partitions;
  std::shared_ptr<Forwarder> forwarder;
  MirrorMetadata metadata{.partition_count = kPartitionCount};
  std::vector<SourcePartition> source{kPartitionCount};
  base::Uuid source_topic_id{9, 9};
  std::string source_cluster_id = "source";
  std::vector<std::size_t> request_sizes;  // Each Produce request had so many batches.
  bool is_mirroring = true;

 private:
  static Values values_in(const std::map<std::int64_t, std::string>& content) {
    Values values;
    values.reserve(content.size());
    for (const auto& [offset, value] : content) values.push_back(value);
    return values;
  }

  wire::MetadataResponse source_metadata() const {
    wire::MetadataResponse response;
    response.cluster_id = source_cluster_id;
    response.brokers = {{.node_id = 1, .host = "one", .port = 9092},
                        {.node_id = 2, .host = "two", .port = 9092}};
    response.topics = {{.name = "t", .topic_id = source_topic_id}};
    for (std::int32_t index = kPartitionCount - 1; index >= 0; --index) {
      response.topics[0].partitions.push_back(
          {.partition_index = index,
           .leader_id = source[static_cast<std::size_t>(index)].leader,
           .leader_epoch = source[static_cast<std::size_t>(index)].listed_epoch});
    }
    return response;
  }

  wire::ProduceResponse produce(std::int32_t broker, const wire::ProduceRequest& request) {
    EXPECT_EQ(request.acks, -1);
    const auto& topic = request.topic_data.at(0);
    request_sizes.push_back(topic.partition_data.size());
    wire::ProduceResponse response{.responses = {{.name = topic.name, .topic_id = topic.topic_id}}};
    for (const auto& data : topic.partition_data) {
      auto& out = response.responses[0].partition_responses.emplace_back();
      out.index = data.index;
      out.error_code =
          append(broker, static_cast<std::size_t>(data.index), data.records.bytes, out.base_offset);
    }
    return response;
  }

  Code append(std::int32_t broker, std::size_t index, base::BytesView bytes, std::int64_t& offset) {
    SourcePartition& partition = source.at(index);
    if (partition.leader != broker) return Code::kNotLeaderOrFollower;
    if (!partition.refusals.empty()) {
      const Code code = partition.refusals.front();
      partition.refusals.pop_front();
      if (code != Code::kNone) return code;
    }
    const record::BatchView batch = *record::BatchView::parse(bytes);
    offset = std::ssize(partition.batches);
    if (batch.has_producer_id()) {
      auto& known = partition.offsets_by_sequence[batch.producer_id().value()];
      if (const auto found = known.find(batch.base_sequence()); found != known.end()) {
        offset = found->second;
        return Code::kNone;
      }
      if (!known.empty() && known.rbegin()->first + 1 != batch.base_sequence())
        return Code::kOutOfOrderSequenceNumber;
      known[batch.base_sequence()] = offset;
    }
    store_at_source({bytes.begin(), bytes.end()}, index);
    return Code::kNone;
  }
};

}  // namespace broker::test
