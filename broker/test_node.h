// A whole simulated node, and connections to it without a network in between: frames may have any
// size, and all memory that a request takes is the node's own.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "tests/sim/node/node_process.h"
#include "tests/sim/node/raw_peer.h"
#include "tests/sim/sim_object_store.h"

namespace broker::test {

// The broker's end of a connection. The test plays the client through its public members.
class DirectConnection final : public io::Connection,
                               public std::enable_shared_from_this<DirectConnection> {
 public:
  explicit DirectConnection(io::Executor& executor) : executor_(executor) {}

  void write(base::Bytes bytes) {
    if (input_.empty()) {
      input_ = std::move(bytes);
    } else {
      input_.insert(input_.end(), bytes.begin(), bytes.end());
    }
    deliver_soon();
  }

  void send(base::Bytes bytes) override {
    if (!reads) unread_bytes_ += bytes.size();
    received.push_back(std::move(bytes));
  }
  void send(io::FileSlice slice) override {
    if (!keeps_records) return;
    EXPECT_TRUE(slice.file->read_at(received.emplace_back(slice.length), slice.position));
  }
  void flush() override {}
  std::uint64_t queued_bytes() const override { return unread_bytes_; }
  void pause_reading() override { is_paused_ = true; }
  void resume_reading() override {
    if (std::exchange(is_paused_, false)) deliver_soon();
  }
  void close(bool /*after_flush*/) override {
    if (std::exchange(is_closed, true)) return;
    executor_.post([self = shared_from_this()] {
      self->input_ = base::Bytes();
      std::exchange(self->handler, nullptr)->on_closed("");
    });
  }
  const io::Address& peer() const override { return address_; }
  const io::Address& local() const override { return address_; }

  std::shared_ptr<io::ConnectionHandler> handler;
  std::vector<base::Bytes> received;  // a response without records is one piece
  bool reads = true;
  bool keeps_records = false;
  bool is_closed = false;

 private:
  void deliver_soon() {
    executor_.post([self = shared_from_this()] {
      base::Bytes& input = self->input_;
      if (self->is_closed || self->is_paused_ || input.empty()) return;
      input.erase(input.begin(),
                  input.begin() + static_cast<std::ptrdiff_t>(self->handler->on_data(input)));
    });
  }

  io::Executor& executor_;
  const io::Address address_{"client", 1};
  base::Bytes input_;
  std::uint64_t unread_bytes_ = 0;
  bool is_paused_ = false;
};

class NodeTest : public ::testing::Test {
 protected:
  using Client = std::shared_ptr<DirectConnection>;

  ~NodeTest() override {
    disconnect_all();
    EXPECT_FALSE(world.failed()) << world.why();
  }

  // Starts the node, or restarts it on the same disk.
  void start(config::GivenValues given) {
    disconnect_all();
    node.crash(false);
    node.given = std::move(given);
    node.start();
    ASSERT_TRUE(world.run_until([&] { return node.serving(); }, std::chrono::seconds(30)));
  }

  Client connect() {
    std::erase_if(clients_, [](const Client& client) { return client->is_closed; });
    auto client = std::make_shared<DirectConnection>(node.broker()->node().reactors[0]->executor);
    client->handler = node.broker()->accept_on(0, "PLAINTEXT")(client);
    return clients_.emplace_back(std::move(client));
  }

  void disconnect_all() {
    for (const Client& client : std::exchange(clients_, {})) client->close(false);
    world.run_for(std::chrono::milliseconds(1));
  }

  // Whether a response comes, as opposed to nothing or the end of the connection.
  bool is_answered(const Client& client, base::Duration within = std::chrono::seconds(60)) {
    world.run_until([&] { return client->is_closed || !client->received.empty(); }, within);
    return !client->received.empty();
  }

  template <class Response, class Request>
  Response call(const Request& request, std::int16_t version) {
    const Client client = connect();
    client->write(sim::framed(request, version, 1));
    Response response;
    if (is_answered(client)) {
      wire::Reader in(base::BytesView(client->received.front()).subspan(wire::kFrameSizeBytes));
      wire::decode_response_header(in, Request::kApiKey, version);
      EXPECT_TRUE(response.decode(in, version)) << in.error();
    } else {
      ADD_FAILURE() << "no response to API " << Request::kApiKey;
    }
    client->close(false);
    return response;
  }

  void create_topic(const std::string& name, std::int32_t partitions) {
    wire::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = 1});
    const auto error = call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code;
    EXPECT_TRUE(error == wire::ErrorCode::kNone || error == wire::ErrorCode::kTopicAlreadyExists)
        << wire::name(error);
  }

  sim::World world{32};
  sim::SimNetwork network{world};
  sim::SimRpc rpc{world};
  sim::SimBucket bucket{world};  // The node uses it only if a test sets `node.bucket`.
  sim::NodeProcess node{world, network, rpc};

 private:
  std::vector<Client> clients_;
};

}  // namespace broker::test
