// Checks the share coordinator's client and the dead-letter writer in a whole simulated node, with
// its topics, its controller and restarts.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/coordination/share_state_client.h"
#include "broker/dead_letter/dead_letter_writer.h"
#include "broker/partition/log_reader.h"
#include "broker/test_node.h"
#include "common/record/builder.h"
#include "common/record/dead_letter.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"

namespace broker::test {
namespace {

class ShareNode : public NodeTest {
 protected:
  static constexpr std::int8_t kTopicResource = 2;
  static constexpr std::int8_t kBrokerResource = 4;
  static constexpr std::int8_t kGroupResource = 32;
  using Operation = share_state::Operation;
  using Letter = std::map<std::string, std::string, std::less<>>;

  ShareNode() {
    restart();
    create_topic("t", 3);
  }
  void restart() {
    start({{"share.coordinator.state.topic.num.partitions", {"1"}},
           {"share.coordinator.state.topic.prune.interval.ms", {"20000"}},
           {"errors.deadletterqueue.auto.create.topics.enable", {"true"}}});
  }
  Node& services() { return node.broker()->node(); }
  std::shared_ptr<Partition> partition(std::string_view topic, std::int32_t index) {
    return services().partitions->find(topic, index);
  }
  // Calls `begin` on the node's executor, and waits until it has set the result.
  template <class Result>
  Result await(const std::function<void(io::Executor&, std::optional<Result>&)>& begin) {
    std::optional<Result> result;
    io::Executor& executor = services().reactors[0]->executor;
    executor.post([&] { begin(executor, result); });
    EXPECT_TRUE(world.run_until([&] { return result.has_value(); }, std::chrono::seconds(60)));
    return result.value_or(Result());
  }
  share_state::Result ask(Operation operation, share_state::State state = {}) {
    const share_state::Key key{.group = "g", .topic_id = partition("t", 0)->topic_id()};
    return await<share_state::Result>([&](io::Executor& here, auto& result) {
      services().share_state->call(here, {operation, key, state},
                                   [&](share_state::Result got) { result = std::move(got); });
    });
  }

  void configure(std::int8_t resource, const std::string& name, const std::string& key,
                 const std::string& value, wire::ErrorCode expected = wire::ErrorCode::kNone) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = resource, .resource_name = name});
    request.resources[0].configs.push_back({.name = key, .value = value});
    const auto response = call<wire::IncrementalAlterConfigsResponse>(request, 1);
    ASSERT_EQ(response.responses.at(0).error_code, expected) << key;
  }
  void produce(const std::vector<std::string>& values) {
    record::BatchBuilder builder({.codec = record::Codec::kGzip});
    for (const std::string& value : values) {
      builder.add(services().clock.wall_ms(), base::as_bytes("k"), base::as_bytes(value));
    }
    base::Bytes bytes = builder.build();
    BatchAppend append{.batch = bytes};
    partition("t", 2)->append(append, services().clock.wall_ms());
    ASSERT_TRUE(
        world.run_until([&] { return partition("t", 2)->bounds().visible == append.end_offset; },
                        std::chrono::seconds(60)));
  }
  DeadLetterResult give_up(std::vector<DeadLetterOrder::Range> ranges) {
    return await<DeadLetterResult>([&](io::Executor& here, auto& result) {
      services().dead_letters->write(here, {"g", partition("t", 2), ranges},
                                     [&](DeadLetterResult got) { result = std::move(got); });
    });
  }
  std::vector<Letter> letters(std::string_view topic) {
    std::vector<Letter> found;
    const auto take = [&](const record::RecordView& each) {
      Letter& letter = found.emplace_back();
      letter["value"] = each.value ? base::as_text(*each.value) : "none";
      for (const auto& [name, value] : each.headers) {
        letter[std::string(name)] = base::as_text(*value);
      }
    };
    EXPECT_TRUE(read_batches(*partition(topic, 0), [&](const record::BatchView& batch) {
      return for_each_record(batch, take);
    }));
    return found;
  }
};

TEST_F(ShareNode, StateSurvivesPruningAndARestart) {
  EXPECT_EQ(ask(Operation::kSummarize).error, wire::Error());
  EXPECT_EQ(services().image()->topic(meta::kShareStateTopic), nullptr);
  EXPECT_EQ(ask(Operation::kInitialize, {.state_epoch = 2}).error, wire::Error());
  const share_state::State state{.state_epoch = 2,
                                 .leader_epoch = base::LeaderEpoch(0),
                                 .start = base::Offset(4),
                                 .batches = {{base::Offset(6), base::Offset(7),
                                              share_state::DeliveryState::kAvailable, 3, 99}}};
  ask(Operation::kRead, state);
  EXPECT_EQ(ask(Operation::kWrite, state).error, wire::Error());
  const auto is_pruned = [&] {
    const auto bounds = partition(meta::kShareStateTopic, 0)->bounds();
    return bounds.end - bounds.start == 1;
  };
  EXPECT_TRUE(world.run_until(is_pruned, std::chrono::seconds(60)));
  restart();
  EXPECT_EQ(ask(Operation::kRead, state).state, state);
}

TEST_F(ShareNode, LeaderEpochRisesAboveOneThatTheMetadataHasForgotten) {
  ask(Operation::kInitialize);
  ask(Operation::kRead, {.leader_epoch = base::LeaderEpoch(9)});
  const auto epoch = [&] { return partition("t", 0)->bounds().leader_epoch; };
  EXPECT_EQ(ask(Operation::kRead, {.leader_epoch = epoch()}).error.code,
            wire::ErrorCode::kFencedLeaderEpoch);
  EXPECT_TRUE(world.run_until([&] { return epoch().value() > 9; }, std::chrono::seconds(60)));
  EXPECT_EQ(ask(Operation::kRead, {.leader_epoch = epoch()}).error, wire::Error());
}

TEST_F(ShareNode, DeadLettersWaitForATopicThatAcceptsThem) {
  const std::vector<DeadLetterOrder::Range> one = {{base::Offset(1), base::Offset(1), 5}};
  EXPECT_EQ(give_up(one).end, base::Offset(2));
  create_topic("dlq.closed", 1);
  configure(kGroupResource, "g", "errors.deadletterqueue.topic.name", "t",
            wire::ErrorCode::kInvalidConfig);
  configure(kGroupResource, "g", "errors.deadletterqueue.topic.name", "dlq.closed");
  for (const auto& [prefix, remedy] :
       {std::pair("dead.", "errors.deadletterqueue.topic.name.prefix"),
        std::pair("dlq.", "errors.deadletterqueue.group.enable")}) {
    configure(kBrokerResource, "", "errors.deadletterqueue.topic.name.prefix", prefix);
    configure(kGroupResource, "g", "share.delivery.count.limit", "3");
    const DeadLetterResult result = give_up(one);
    EXPECT_EQ(result.end, base::Offset(1));
    EXPECT_TRUE(result.error.message.contains(remedy)) << result.error.message;
  }
  configure(kGroupResource, "g", "errors.deadletterqueue.topic.name", "dlq.new");
  produce({"a", "b"});
  ASSERT_EQ(give_up(one).error, wire::Error());
  const Letter expected = {{"value", "none"},
                           {"__dlq.errors.topic", "t"},
                           {"__dlq.errors.partition", "2"},
                           {"__dlq.errors.offset", "1"},
                           {"__dlq.errors.group", "g"},
                           {"__dlq.errors.delivery.count", "5"},
                           {"__dlq.errors.message", "A consumer rejected the record."},
                           {"__dlq.moldau.topic.id", partition("t", 2)->topic_id().to_string()},
                           {"__dlq.moldau.copied", "false"}};
  auto written = letters("dlq.new");
  EXPECT_EQ(written.at(0).erase("__dlq.moldau.fingerprint"), 1u);
  EXPECT_EQ(written, std::vector{expected});
}

TEST_F(ShareNode, DeadLettersHaveTheOriginalsThatExistAndFit) {
  create_topic("dlq.t", 2);
  configure(kTopicResource, "dlq.t", "errors.deadletterqueue.group.enable", "true");
  configure(kTopicResource, "dlq.t", "max.message.bytes", "1000");
  configure(kGroupResource, "g", "errors.deadletterqueue.topic.name", "dlq.t");
  configure(kGroupResource, "g", "errors.deadletterqueue.copy.record.enable", "true");
  std::string noise;
  for (base::Random random(1); noise.size() < 2000;)
    noise += base::Uuid::random(random).to_string();
  produce({"a", "b", noise, "d"});
  produce({std::string(2000, 'e'), "f", "g"});
  const DeadLetterResult result =
      give_up({{base::Offset(1), base::Offset(4)}, {base::Offset(6), base::Offset(7)}});
  EXPECT_EQ(result.error, wire::Error());
  EXPECT_EQ(result.end, base::Offset(8));
  std::string seen;
  for (const Letter& letter : letters("dlq.t")) {
    seen += letter.find(record::dead_letter::kOffset)->second + letter.at("value") + " ";
    EXPECT_EQ(letter.find(record::dead_letter::kCopied)->second == "false",
              letter.at("value") == "none");
  }
  EXPECT_EQ(seen, "1b 2none 3d 4" + std::string(2000, 'e') + " 6g 7none ");
}

// Goal: a deletion that is being repeated ends with its caller. Method: the coordinator's disk
// is full until the caller has gone.
TEST_F(ShareNode, AbandonedDeletionIsNotRepeated) {
  using Results = std::vector<share_state::Result>;
  ask(Operation::kInitialize, {.state_epoch = 2});
  node.disk.faults.capacity_bytes = 0;
  bool is_wanted = true;
  Results results;
  io::Executor& here = services().reactors[0]->executor;
  here.post([&] {
    services().share_state->call_all(
        here, {{Operation::kDelete, {.group = "g", .topic_id = partition("t", 0)->topic_id()}}},
        [&](Results got) { results = std::move(got); }, [&] { return is_wanted; });
  });
  world.run_for(std::chrono::milliseconds(300));
  EXPECT_TRUE(results.empty());
  is_wanted = false;
  node.disk.faults.capacity_bytes.reset();
  world.run_for(std::chrono::seconds(15));
  EXPECT_EQ(results.at(0).error.code, wire::ErrorCode::kNotCoordinator);
  EXPECT_EQ(ask(Operation::kSummarize).state.state_epoch, 2);
}

}  // namespace
}  // namespace broker::test
