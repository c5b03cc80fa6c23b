// The limits on connections, and on those that have not authenticated.
#include "broker/access/connection_limits.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/access/client_traffic.h"
#include "broker/access/pending_authentications.h"

namespace broker {
namespace {

constexpr auth::QuotaWindow kWindow{11, 1};

// Goal: as in Kafka, the inter-broker listener is exempt from the broker's limits but not from
// those of an address. Method: fill each limit.
TEST(ConnectionLimits, SpareNoAddress) {
  const config::GivenValues given{{"max.connections", {"2", ""}},
                                  {"max.connections.per.ip", {"1", ""}},
                                  {"max.connections.per.ip.overrides", {"10.0.0.9:3", ""}}};
  ConnectionLimits limits(kWindow);
  limits.set({.given = &given});
  const auto exceeded = [&](const std::string& address, bool is_exempt) {
    return limits.admit(address, {}, {}, is_exempt).exceeded.value_or("");
  };
  EXPECT_EQ(exceeded("10.0.0.1", false), "");
  EXPECT_EQ(exceeded("10.0.0.1", false), "max.connections.per.ip");
  EXPECT_EQ(exceeded("10.0.0.1", true), "max.connections.per.ip");
  EXPECT_EQ(exceeded("10.0.0.9", false), "");
  EXPECT_EQ(exceeded("10.0.0.9", false), "max.connections");
  EXPECT_EQ(exceeded("10.0.0.9", true), "");
  limits.leave("10.0.0.1");
  EXPECT_EQ(exceeded("10.0.0.1", true), "");
}

// Goal: the broker's rate delays, and the rate of an address refuses. Method: a burst at one
// instant.
TEST(ConnectionLimits, BoundTheRates) {
  const config::GivenValues given{{"max.connection.creation.rate", {"1", ""}}};
  ConnectionLimits limits(kWindow);
  limits.set({.given = &given});
  const Quota of_address{std::make_shared<QuotaBucket>(kWindow), 1};
  for (int i = 0; i < 50; ++i) {
    limits.admit("10.0.0.1", {}, {});
    limits.admit("10.0.0.2", of_address, {}, true);
  }
  EXPECT_GT(limits.admit("10.0.0.1", {}, {}).wait, base::Duration());
  EXPECT_EQ(limits.admit("10.0.0.1", {}, {}, true).wait, base::Duration());
  EXPECT_EQ(limits.admit("10.0.0.2", of_address, {}, true).exceeded, "connection_creation_rate");
}

// Goal: the oldest gives way, and its memory is free again. Method: three for two places.
TEST(PendingAuthentications, CloseTheOldest) {
  PendingAuthentications pending(2);
  std::vector<PendingAuthentications::Place> places;
  std::vector<std::size_t> closed;
  const auto add = [&] {
    places.push_back(pending.add([&, index = places.size()] {
      closed.push_back(index);
      pending.remove(places[index]);
    }));
  };
  add();
  add();
  EXPECT_TRUE(pending.hold(places[0], PendingAuthentications::kBytesMax));
  EXPECT_TRUE(pending.hold(places[1], PendingAuthentications::kUncountedBytes));
  EXPECT_FALSE(pending.hold(places[1], PendingAuthentications::kUncountedBytes + 1));
  add();
  EXPECT_EQ(closed, std::vector<std::size_t>{0});
  EXPECT_TRUE(pending.hold(places[1], PendingAuthentications::kBytesMax));
}

// Goal: the connections of a client share its counts, which end with the last. Method: two of them.
TEST(ClientTraffic, LastsAsLongAsAConnection) {
  ClientTraffic traffic;
  auto first = traffic.of({"alice", "app", "host"});
  EXPECT_EQ(traffic.of({"alice", "app", "host"}), first);
  EXPECT_NE(traffic.of({"bob", "app", "host"}), first);
  EXPECT_EQ(traffic.all().size(), 1U);
  first.reset();
  EXPECT_TRUE(traffic.all().empty());
}

}  // namespace
}  // namespace broker
