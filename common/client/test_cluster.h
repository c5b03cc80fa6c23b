// A fixture with a Client and scripted brokers on the simulator's network.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/client/client.h"
#include "common/wire/frame.h"
#include "common/wire/msg/api_versions_request.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/metadata_request.h"
#include "tests/sim/sim_net.h"

namespace client {

// It answers each API as a test has scripted it, and ignores the others.
class TestBroker {
 public:
  TestBroker(sim::World& world, sim::SimNetwork& network, const std::string& host)
      : executor_(world, host), net_(network.join(host, executor_)) {
    EXPECT_TRUE(net_->listen({host, 9092}, [this](std::shared_ptr<io::Connection> made) {
      ++connection_count;
      return std::make_shared<Handler>(*this, std::move(made));
    }));
    serve<wire::ApiVersionsRequest>([this](const auto&) { return capabilities; });
  }
  ~TestBroker() { executor_.kill(); }

  // Advertises the API, and answers its requests with what `respond` returns.
  template <class Request, class Respond>
  void serve(Respond respond) {
    if (!scripts.contains(Request::kApiKey))
      capabilities.api_keys.push_back(
          {Request::kApiKey, Request::kVersionMin, Request::kVersionMax});
    scripts[Request::kApiKey] = [respond](std::int16_t version, wire::Reader& in,
                                          wire::Writer& out) mutable {
      Request request;
      EXPECT_TRUE(request.decode(in, version));
      respond(request).encode(out, version);
    };
  }

  enum class Fault : std::uint8_t { kNone, kSilence, kClose, kTlsAlert };
  Fault fault = Fault::kNone;  // It replaces the next response. A script may set it.
  std::map<std::int16_t, std::function<void(std::int16_t, wire::Reader&, wire::Writer&)>> scripts;
  wire::ApiVersionsResponse capabilities;
  std::vector<int> received;  // The API key of each request.
  int connection_count = 0;

 private:
  class Handler final : public io::ConnectionHandler {
   public:
    Handler(TestBroker& broker, std::shared_ptr<io::Connection> connection)
        : broker_(broker), connection_(std::move(connection)) {}
    std::size_t on_data(base::MutableBytes in) override {
      for (std::size_t used = 0;;) {
        const auto frame = wire::parse_frame(in.subspan(used), 1 << 20);
        if (frame.state != wire::FrameState::kComplete) return used;
        used += frame.frame_size;
        broker_.answer(frame.payload, *connection_);
      }
    }
    void on_closed(const std::string&) override { connection_ = nullptr; }

   private:
    TestBroker& broker_;
    std::shared_ptr<io::Connection> connection_;
  };

  void answer(base::BytesView payload, io::Connection& connection) {
    wire::Reader in(payload);
    wire::RequestHeader header;
    ASSERT_EQ(wire::decode_request_header(in, header), wire::HeaderResult::kOk);
    received.push_back(header.api_key);
    wire::Writer out;
    const std::size_t frame = wire::begin_frame(out);
    wire::encode_response_header(out, header.api_key, header.api_version, header.correlation_id);
    scripts.at(header.api_key)(header.api_version, in, out);
    ASSERT_TRUE(wire::end_frame(out, frame));
    const Fault now = std::exchange(fault, Fault::kNone);
    if (now == Fault::kTlsAlert) out.patch_int32(0, 0x15030300);
    if (now == Fault::kClose) connection.close();
    if (now != Fault::kSilence) connection.send(out.take());
  }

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
