#include "broker/telemetry/client_table.h"

#include <gtest/gtest.h>

#include <chrono>

namespace broker::telemetry {
namespace {

using enum ClientTable::Admission;

base::Instant at_second(int second) { return base::Instant(std::chrono::seconds(second)); }

ClientTable::Push push_of(std::uint64_t client) {
  return {.instance_id = {1, client},
          .user = "alice",
          .interval = std::chrono::seconds(100),
          .connection = std::to_string(client)};
}

ClientSeries series_of(const std::string& client, std::vector<Series> series) {
  return {.labels = ",id=\"" + client + "\"", .series = std::move(series)};
}

// Goal: a client can push neither too often, nor after its last push, nor as another user's client.
TEST(ClientTable, AdmitsOnePushPerInterval) {
  ClientTable table({.clients = 1});
  ClientTable::Push push = push_of(1);
  EXPECT_EQ(table.admit(push, at_second(0)), kAdmitted);
  EXPECT_EQ(table.admit(push, at_second(49)), kTooEarly);
  EXPECT_EQ(table.admit(push, at_second(50)), kAdmitted);
  push.subscription_id = 2;
  EXPECT_EQ(table.admit(push, at_second(51)), kAdmitted);
  push.is_terminating = true;
  push.user = "bob";
  EXPECT_EQ(table.admit(push, at_second(52)), kOtherUser);
  push.user = "alice";
  EXPECT_EQ(table.admit(push, at_second(52)), kAdmitted);
  EXPECT_EQ(table.admit(push, at_second(53)), kTerminated);
  EXPECT_EQ(table.admit(push_of(2), at_second(111)), kTooManyClients);
  EXPECT_EQ(table.admit(push_of(2), at_second(112)), kAdmitted);
}

// Goal: a connection cannot push more often by using new or known instance IDs.
TEST(ClientTable, LimitsEachConnection) {
  ClientTable table({.clients = 9});
  ClientTable::Push other_id = push_of(2);
  other_id.connection = push_of(1).connection;
  EXPECT_EQ(table.admit(push_of(1), at_second(0)), kAdmitted);
  EXPECT_EQ(table.admit(other_id, at_second(49)), kTooEarly);
  EXPECT_EQ(table.admit(push_of(3), at_second(49)), kAdmitted);
  EXPECT_EQ(table.admit(other_id, at_second(50)), kAdmitted);
  EXPECT_EQ(table.admit(push_of(1), at_second(99)), kTooEarly);
  EXPECT_EQ(table.admit(push_of(1), at_second(100)), kAdmitted);
}

// Goal: the limits on series hold, and an expired client frees its share of them.
TEST(ClientTable, BoundsAndExpiresSeries) {
  ClientTable table({.clients = 9, .series = 3, .series_per_client = 2});
  const auto push_three = [&](std::uint64_t client, int second) {
    EXPECT_EQ(table.admit(push_of(client), at_second(second)), kAdmitted);
    return table.store({1, client}, series_of("", {{"a"}, {"b"}, {"c"}}));
  };
  EXPECT_EQ(push_three(1, 0), 1);
  EXPECT_EQ(push_three(2, 0), 2);
  EXPECT_EQ(push_three(2, 200), 2);
  EXPECT_EQ(table.series_count(), 3);
  EXPECT_EQ(table.snapshot(at_second(299)).size(), 2);
  EXPECT_EQ(push_three(2, 300), 1);
  EXPECT_EQ(table.client_count(), 1);
  EXPECT_TRUE(table.snapshot(at_second(600)).empty());
  EXPECT_EQ(table.series_count(), 0);
}

// Goal: a push replaces the client's series and adds up deltas, and each name has one block of
// text.
TEST(ClientTable, ShowsTheLatestPushOfEachClient) {
  ClientTable table({.clients = 9, .series = 9, .series_per_client = 9});
  table.admit(push_of(1), at_second(0));
  table.admit(push_of(2), at_second(0));
  table.store({1, 1}, series_of("1", {{"a_total", "", 2, true}, {"b", "", 1}, {"c", "", 1}}));
  table.store({1, 1}, series_of("1", {{"a_total", "", 3, true}, {"b", "", 0.5}}));
  table.store({1, 2}, series_of("2", {{"a_total", ",x=\"y\"", 7}, {"kafka_client_info", "", 9}}));
  EXPECT_EQ(exposition_text(table.snapshot(at_second(1))),
            R"(# HELP a_total Clients report this metric.
# TYPE a_total counter
a_total{id="1"} 5
a_total{id="2",x="y"} 7
# HELP b Clients report this metric.
# TYPE b gauge
b{id="1"} 0.5
# HELP kafka_client_info Clients report this metric.
# TYPE kafka_client_info gauge
kafka_client_info{id="1"} 1
kafka_client_info{id="2"} 1
)");
}

}  // namespace
}  // namespace broker::telemetry
