// A fixture with a Client and scripted brokers on the simulator's network.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/client/test_broker.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/metadata_request.h"
#include "tests/sim/sim_net.h"

namespace client {

class TestBroker : public ScriptedBroker {
 public:
  TestBroker(sim::World& world, sim::SimNetwork& network, const std::string& host)
      : executor_(world, host), net_(network.join(host, executor_)) {
    EXPECT_TRUE(net_->listen({host, 9092}, acceptor()));
  }
  ~TestBroker() { executor_.kill(); }

 private:
  sim::SimExecutor executor_;
  std::unique_ptr<io::Net> net_;
};

// Broker 1 lives on host "one" and broker 2 on "two". The topic "t" has one partition.
class TestCluster : public testing::Test {
 protected:
  using Code = wire::ErrorCode;
  using Fault = TestBroker::Fault;

  TestCluster() {
    options.notify = [this](const Notice& notice) { notices.push_back(notice.kind); };
    for (TestBroker* broker : {&one, &two}) {
      broker->serve<wire::MetadataRequest>([this](const auto&) {
        wire::MetadataResponse response;
        response.brokers = {{.node_id = 1, .host = "one", .port = 9092},
                            {.node_id = 2, .host = "two", .port = 9092}};
        response.topics = {{.name = "t", .partitions = {{.leader_id = leader}}}};
        return response;
      });
      broker->serve<wire::FindCoordinatorRequest>([this](const auto&) {
        return wire::FindCoordinatorResponse{
            .coordinators = {
                {.node_id = leader, .host = leader == 1 ? "one" : "two", .port = 9092}}};
      });
    }
  }
  ~TestCluster() override { executor.kill(); }

  // The first call creates the client from `options`.
  Client& kafka() {
    if (!client_) client_.emplace(executor, *net, base::Random(1), options);
    return *client_;
  }
  // Starts the task. The returned value is set once the task has finished.
  template <class T>
  std::shared_ptr<std::optional<T>> start(io::Task<T> task) {
    auto result = std::make_shared<std::optional<T>>();
    io::spawn(keep(std::move(task), result));
    return result;
  }
  template <class T>
  T run(io::Task<T> task) {
    const auto result = start(std::move(task));
    world.run_until([&] { return result->has_value(); }, std::chrono::minutes(5));
    return std::move(result->value());
  }
  Try<TopicInfo> topic() { return run(kafka().topic("t")); }
  Try<TopicInfo> topic_once() { return run(kafka().try_topic("t", false, kafka().deadline())); }

  sim::World world{3};
  sim::SimNetwork network{world};
  TestBroker one{world, network, "one"};
  TestBroker two{world, network, "two"};
  sim::SimExecutor executor{world, "client"};
  std::unique_ptr<io::Net> net = network.join("client", executor);
  Client::Options options{.bootstrap = {{"one", 9092}}, .timeout = std::chrono::seconds(10)};
  std::int32_t leader = 1;  // It leads the partition and coordinates every group.
  std::vector<Notice::Kind> notices;

 private:
  template <class T>
  static io::Task<void> keep(io::Task<T> task, std::shared_ptr<std::optional<T>> result) {
    result->emplace(co_await std::move(task));
  }
  std::optional<Client> client_;
};

}  // namespace client
