#include "broker/telemetry/client_metrics.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/telemetry/test_payload.h"
#include "common/meta/apply.h"
#include "common/record/compress.h"
#include "common/wire/msg/get_telemetry_subscriptions_response.h"
#include "common/wire/msg/push_telemetry_request.h"

namespace broker::telemetry::test {
namespace {

using wire::ErrorCode;

class Telemetry : public testing::Test, public io::Clock, public base::Diag {
 protected:
  base::Instant now() const override { return time; }
  base::WallMs wall_ms() const override { return 0; }
  void write(Level, std::string_view, std::string_view, const Details&) override { ++warnings; }

  void subscribe(const std::string& name, const config::Overrides& configs) {
    meta::Builder builder(image, base::Offset(image->offset().value() + 1), 1);
    for (const auto& [key, value] : configs) {
      proto::Record record;
      record.mutable_config()->set_resource(proto::CONFIG_RESOURCE_CLIENT_METRICS);
      record.mutable_config()->set_name(name);
      record.mutable_config()->set_key(key);
      record.mutable_config()->set_value(value);
      ASSERT_TRUE(builder.apply(record));
    }
    const meta::Step step = builder.finish();
    image = step.image;
    metrics.on_change(*image, step.delta);
  }

  // Returns the next push of a client that follows its current subscription.
  wire::PushTelemetryRequest next_push(const std::string& bytes,
                                       record::Codec codec = record::Codec::kNone) {
    time += std::chrono::hours(1);
    wire::PushTelemetryRequest request;
    request.client_instance_id = {7, 7};
    request.subscription_id = metrics.subscription_of(sender, {7, 7}).subscription_id;
    request.compression_type = static_cast<std::int8_t>(codec);
    request.metrics = record::compress(codec, base::as_bytes(bytes));
    return request;
  }

  base::Instant time;
  int warnings = 0;
  const io::Address address{"10.0.0.1", 4711};
  const ClientMetrics::Sender sender{"alice", "app\"1", "java", "4.3", address};
  const config::BrokerConfig settings =
      config::BrokerConfig::from({{"telemetry.max.bytes", {"1000", "test"}}}).value();
  meta::ImagePtr image = std::make_shared<meta::Image>();
  ClientMetrics metrics{settings, *this, *this, base::Random(1)};
  const std::string one_gauge = payload(gauge("g", point(5)));
};

// Goal: a client is asked for the union of its subscriptions' metrics, at the shortest interval.
TEST_F(Telemetry, CombinesTheSubscriptionsThatMatch) {
  const auto first = metrics.subscription_of(sender, {});
  EXPECT_FALSE(first.client_instance_id.is_zero());
  EXPECT_TRUE(first.requested_metrics.empty());
  EXPECT_EQ(first.push_interval_ms, 300'000);

  subscribe("a", {{"metrics", "b.,a."}, {"interval.ms", "900000"}});
  subscribe("b", {{"metrics", "a.,c."}, {"interval.ms", "600000"}, {"match", "client_id=app.*"}});
  subscribe("c", {{"metrics", "*"}, {"interval.ms", "100"}, {"match", "client_source_port=1"}});
  const auto second = metrics.subscription_of(sender, first.client_instance_id);
  EXPECT_EQ(second.client_instance_id, first.client_instance_id);
  EXPECT_EQ(second.requested_metrics, (std::vector<std::string>{"a.", "b.", "c."}));
  EXPECT_EQ(second.push_interval_ms, 600'000);

  subscribe("c", {{"match", "client_source_port=4711"}});
  EXPECT_EQ(metrics.subscription_of(sender, {}).requested_metrics, std::vector<std::string>{"*"});
}

// Goal: what a client pushes in any codec is shown, but only while a subscription asks for it.
TEST_F(Telemetry, ShowsWhatSubscribedClientsPush) {
  const auto unasked = next_push(one_gauge);
  EXPECT_EQ(metrics.push(sender, unasked), ErrorCode::kNone);
  EXPECT_EQ(metrics.exposition_text(), "");
  subscribe("all", {{"metrics", "*"}});
  EXPECT_EQ(metrics.push(sender, unasked), ErrorCode::kUnknownSubscriptionId);
  for (int codec = 0; codec < record::kCodecCount; ++codec) {
    const auto request = next_push(one_gauge, static_cast<record::Codec>(codec));
    EXPECT_EQ(metrics.exposition_text(), "");
    EXPECT_EQ(metrics.push(sender, request), ErrorCode::kNone);
    EXPECT_TRUE(metrics.exposition_text().contains(
        R"(kafka_client_g{client_id="app\"1",client_instance_id="AAAAAAAAAAcAAAAAAAAABw"} 5)"));
    EXPECT_EQ(metrics.push(sender, request), ErrorCode::kThrottlingQuotaExceeded);
  }
  EXPECT_EQ(metrics.stats().pushes, record::kCodecCount);
  EXPECT_EQ(metrics.stats().series, 1);
}

// Goal: each kind of bad push gets the error on which Kafka's clients act, and stores nothing.
TEST_F(Telemetry, RefusesBadPushes) {
  subscribe("all", {{"metrics", "*"}});
  const std::string large = payload(gauge(std::string(1'000, 'g'), point(1)));
  EXPECT_EQ(metrics.push(sender, next_push(large)), ErrorCode::kTelemetryTooLarge);
  EXPECT_EQ(metrics.push(sender, next_push(large, record::Codec::kZstd)),
            ErrorCode::kTelemetryTooLarge);
  EXPECT_EQ(metrics.push(sender, next_push("\xFF")), ErrorCode::kInvalidRecord);
  auto request = next_push(one_gauge);
  request.compression_type = 1;
  EXPECT_EQ(metrics.push(sender, request), ErrorCode::kInvalidRecord);
  request.compression_type = 5;
  EXPECT_EQ(metrics.push(sender, request), ErrorCode::kUnsupportedCompressionType);
  request.client_instance_id = {};
  EXPECT_EQ(metrics.push(sender, request), ErrorCode::kInvalidRequest);
  EXPECT_EQ(metrics.exposition_text(), "");
  EXPECT_EQ(metrics.stats().pushes_refused, 4);
  EXPECT_EQ(warnings, 4);
}

// Goal: a failed first push takes no slot and still counts against its connection's rate. A later
// failure leaves the client's series.
TEST_F(Telemetry, FreesTheSlotOfAFailedFirstPush) {
  subscribe("all", {{"metrics", "*"}});
  const auto malformed = next_push("\xFF");
  EXPECT_EQ(metrics.push(sender, malformed), ErrorCode::kInvalidRecord);
  EXPECT_EQ(metrics.stats().clients, 0);
  EXPECT_EQ(metrics.push(sender, malformed), ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_EQ(metrics.push(sender, next_push(one_gauge)), ErrorCode::kNone);
  time += std::chrono::minutes(5);
  EXPECT_EQ(metrics.push(sender, malformed), ErrorCode::kInvalidRecord);
  EXPECT_EQ(metrics.stats().series, 1);
}

}  // namespace
}  // namespace broker::telemetry::test
