// Runs the routes against scripted brokers in simulated time, to check how long pages take with a
// silent broker, how much they ask for, and that a shutdown ends them.
#include "gateway/admin/admin_api.h"

#include <gmock/gmock.h>

#include "common/admin/test_partitions.h"
#include "common/wire/msg/describe_user_scram_credentials_request.h"
#include "common/wire/msg/describe_user_scram_credentials_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "gateway/admin/limits.h"
#include "tests/sim/sim_clock.h"

namespace gateway {
namespace {

using console_api::kBrokerTimeout;

// The routes use only the request, whose body is complete.
class CompleteExchange final : public http::Exchange {
 public:
  http::Request& request() override { return request_; }
  io::Task<std::expected<void, http::Rejection>> read_body() override {
    co_return std::expected<void, http::Rejection>();
  }
  io::Task<std::expected<std::string, http::Rejection>> read_part() override { co_return ""; }
  void begin_stream(http::Response /*head*/) override {}
  io::Task<bool> write(std::string_view /*bytes*/) override { co_return false; }
  bool is_closed() const override { return false; }
  void on_close(std::function<void()> /*closed*/) override {}

 private:
  http::Request request_;
};

class AdminRoutes : public admin::TestPartitions {
 protected:
  // Each broker coordinates 1,500 groups.
  AdminRoutes() {
    for (client::TestBroker* broker : {&one, &two}) {
      broker->serve<wire::ListGroupsRequest>([prefix = broker == &one ? "a" : "b"](const auto&) {
        wire::ListGroupsResponse response;
        for (int i = 0; i < 1500; ++i) response.groups.push_back({prefix + std::to_string(i)});
        return response;
      });
    }
    one.serve<wire::DescribeUserScramCredentialsRequest>(
        [](const auto&) { return wire::DescribeUserScramCredentialsResponse(); });
  }

  io::Task<Answer> ask(std::string method, std::string target, std::string body = "") {
    CompleteExchange exchange;
    http::Request& request = exchange.request() = {.method = method, .body = std::move(body)};
    EXPECT_TRUE(http::parse_target("/console/api" + target, request));
    const Router::Match match = router.match(method, request.segments);
    Call call{exchange, request, caller, match.parameters};
    co_return co_await match.entry->handler(call);
  }
  Json get(std::string target) {
    return parse_json(run(ask("GET", std::move(target))).value().body).value();
  }
  void silence_second_broker() {
    two.serve<wire::ApiVersionsRequest>([this](const auto&) {
      two.fault = Fault::kSilence;
      return two.capabilities;
    });
  }

  sim::SimClock clock{world};
  base::SilentDiag diag;
  base::Random random{1};
  Settings settings;
  std::vector<Metric> metrics;
  std::shared_ptr<Caller> caller =
      std::make_shared<Caller>(executor, *net, random, options, "", "");
  Services services{executor, clock, diag, random, settings, *caller, metrics};
  Router router;
  AdminApi api{services, router};
};

TEST_F(AdminRoutes, OnlyVisibleGroupsGetTheirOffsets) {
  const Json page = get("/groups?offset=1490&limit=30");
  EXPECT_EQ(page.at("total"), 3000);
  EXPECT_EQ(page.at("items").at(29).at("lag"), kEnd - committed);
  EXPECT_THAT(fetched_group_counts, testing::UnorderedElementsAre(10, 20));
}

TEST_F(AdminRoutes, SilentBrokerCostsOneWaitAndLeavesWarning) {
  silence_second_broker();
  leader = 2;
  for (const char* target : {"/topics", "/topics/t/partitions", "/overview", "/brokers"}) {
    const base::Instant began = world.now();
    EXPECT_THAT(to_text(get(target).at("warnings")), testing::ContainsRegex("timed out|Sizes"));
    EXPECT_LT(world.now() - began, kBrokerTimeout * 3 / 2) << target;
  }
  const Json groups = get("/groups");
  EXPECT_EQ(groups.at("total"), 1500);
  EXPECT_TRUE(groups.at("items").at(0).at("lag").is_null());
  EXPECT_THAT(to_text(groups.at("warnings")), testing::HasSubstr("Groups may be missing"));
}

TEST_F(AdminRoutes, ShutdownEndsRequestsAtEveryStage) {
  silence_second_broker();
  executor.blocking_min = std::chrono::minutes(1);
  executor.blocking_max = std::chrono::minutes(2);
  std::vector<std::shared_ptr<std::optional<Answer>>> answers{
      start(ask("POST", "/users", R"({"name":"a","password":"b"})"))};
  for (int delay_ms = 1024; delay_ms > 0; delay_ms /= 4) {
    for (const char* target : {"/topics", "/groups?sort=lag", "/overview", "/topics/t/groups"})
      answers.push_back(start(ask("GET", target)));
    world.run_until([] { return false; }, std::chrono::milliseconds(delay_ms));
  }
  ASSERT_FALSE(answers.front()->has_value());
  ASSERT_FALSE(answers.back()->has_value());
  api.shut_down();
  for (const auto& answer : answers) EXPECT_TRUE(answer->has_value());
  EXPECT_EQ(answers.front()->value().error().code, 503);
  EXPECT_EQ(run(ask("GET", "/topics")).error().code, 503);
}

}  // namespace
}  // namespace gateway
