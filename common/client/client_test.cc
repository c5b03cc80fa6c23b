#include "common/client/client.h"

#include "common/client/group_offsets.h"
#include "common/client/test_cluster.h"
#include "common/io/task_scope.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace client {
namespace {

using ClientTest = TestCluster;

// Goal: a frozen bootstrap server costs a second, not the timeout. Method: the first is silent.
TEST_F(ClientTest, SkipsASilentBootstrapServer) {
  options.bootstrap.push_back({"two", 9092});
  one.fault = Fault::kSilence;
  EXPECT_TRUE(topic());
  EXPECT_LT(world.lived(), std::chrono::milliseconds(1100));
  EXPECT_EQ(notices, std::vector{Notice::Kind::kSkippedAddress});
}

// Goal: a wrong address fails long before the timeout. Method: nobody listens on either port.
TEST_F(ClientTest, GivesUpSoonIfNoBrokerEverAnswered) {
  options.bootstrap = {{"one", 1}, {"two", 1}};
  const Error error = topic().error();
  EXPECT_EQ(error.kind, Error::Kind::kNoBrokerReachable);
  EXPECT_TRUE(error.what.starts_with("none of one:1, two:1 answers")) << error.what;
  EXPECT_LT(world.lived(), kBootstrapTimeout);
}

// Goal: an operation retries until its timeout, and then gives the broker's reason. Method: the
// topic never gets a leader.
TEST_F(ClientTest, RetriesUntilTheTimeout) {
  leader = -1;
  const Error error = topic().error();
  EXPECT_TRUE(error.what.ends_with("(LEADER_NOT_AVAILABLE); gave up after 10 s")) << error.what;
  EXPECT_EQ(notices, std::vector{Notice::Kind::kRetrying});
  EXPECT_LT(one.received.size(), 30u);
}

// Goal: a silent broker is reported, and the request ends at its deadline. Method: one silence.
TEST_F(ClientTest, ARequestTimesOut) {
  ASSERT_TRUE(topic());
  one.fault = Fault::kSilence;
  EXPECT_EQ(topic_once().error().kind, Error::Kind::kTimedOut);
  EXPECT_EQ(notices, std::vector{Notice::Kind::kSlowBroker});
}

// Goal: a coordinator that has moved is looked up again. Method: the first one refuses.
TEST_F(ClientTest, FollowsTheCoordinator) {
  one.serve<wire::OffsetFetchRequest>([this](const auto&) {
    leader = 2;
    return wire::OffsetFetchResponse{.groups = {{.error_code = Code::kNotCoordinator}}};
  });
  two.serve<wire::OffsetFetchRequest>([](const auto&) {
    return wire::OffsetFetchResponse{
        .groups = {{.topics = {{.name = "t", .partitions = {{.committed_offset = 7}}}}}}};
  });
  EXPECT_EQ(run(fetch_committed(kafka(), "g", false)).value().at({"t", 0}).offset, 7);
  EXPECT_EQ(kafka().known_coordinator("g"), 2);
}

// Goal: tasks that run at once share connections. Method: three tasks ask for one broker.
TEST_F(ClientTest, TasksShareAConnectionThatIsOpening) {
  const auto connect = [this] { return kafka().connect(Target::broker_id(2), kafka().deadline()); };
  const std::vector results{start(connect()), start(connect()), start(connect())};
  world.run_for(std::chrono::seconds(1));
  for (const auto& each : results) EXPECT_TRUE(each->value());
  EXPECT_EQ(one.connection_count, 1);
  EXPECT_EQ(two.connection_count, 1);
}

// Goal: cancel() ends a wait and leaves the client usable, and shut_down() ends everything. Method:
// tasks wait for a silent broker and in a pause.
TEST_F(ClientTest, CancelsAndShutsDown) {
  for (const bool is_final : {false, true}) {
    ASSERT_TRUE(topic());
    one.fault = Fault::kSilence;
    const auto asking = start(kafka().topic("t"));
    const auto pausing = start(kafka().pause(std::chrono::seconds(5)));
    world.run_for(std::chrono::seconds(1));
    is_final ? kafka().shut_down() : kafka().cancel();
    EXPECT_EQ(asking->value().error().kind, Error::Kind::kCancelled);
    EXPECT_EQ(pausing->value().error().kind, Error::Kind::kCancelled);
  }
  EXPECT_EQ(topic().error().kind, Error::Kind::kCancelled);
}

io::Task<void> find_topic(Client& client, bool& is_found) {
  is_found = (co_await client.topic("t")).has_value();
}

// Goal: a task may be destroyed at any of its waits, and the client goes on working. Method: each
// task lives a little longer than the one before, until one finishes.
TEST_F(ClientTest, OutlivesCancelledTasks) {
  int count = 0;
  for (bool is_found = false; !is_found; ++count) {
    ASSERT_LT(count, 1000);
    Client own(executor, *net, base::Random(1), options);
    io::TaskScope scope;
    scope.spawn(find_topic(own, is_found));
    world.run_for(std::chrono::microseconds(100 * count));
    scope.cancel();
    const bool was_found = is_found;
    EXPECT_TRUE(run(own.topic("t")));
    own.shut_down();
    EXPECT_EQ(is_found, was_found);
  }
  EXPECT_GT(count, 3);
}

}  // namespace
}  // namespace client
