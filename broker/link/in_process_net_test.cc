// Connects a Kafka client to a scripted broker without a network.
#include "broker/link/in_process_net.h"

#include "common/client/test_cluster.h"

namespace broker {
namespace {

using InProcessNetTest = client::TestCluster;

// Goal: requests are answered whatever the address, also after the broker has closed a connection,
// and none is after the network has stopped.
TEST_F(InProcessNetTest, LeadsEveryAddressToTheBroker) {
  InProcessNet own(executor, {.role = base::NodeRole::kBroker, .id = 1}, one.acceptor());
  client::Client inside(executor, own, base::Random(1), {.bootstrap = {{"nowhere", 1}}});
  EXPECT_TRUE(run(inside.topic("t")));
  one.fault = Fault::kClose;
  EXPECT_TRUE(run(inside.topic("t")));
  EXPECT_EQ(one.connection_count, 2);
  own.stop_listening();
  EXPECT_FALSE(run(inside.topic("t")));
  EXPECT_EQ(one.connection_count, 2);
  inside.shut_down();
}

}  // namespace
}  // namespace broker
