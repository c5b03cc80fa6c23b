// These tests run the whole operator with gateways and Schemas, against a small registry in memory.
#include <gmock/gmock.h>

#include "common/io/http_redirect.h"
#include "operator/node/test_operator.h"
#include "operator/plan/status.h"

namespace kube {
namespace {

// Every schema is compatible, and references are part of a schema's identity.
class TestRegistry {
 public:
  io::HttpResponse serve(const io::HttpRequest& request) {
    std::string path = io::HttpUrl::split(request.url).target;
    path = path.substr(0, path.find('?'));
    if (path.starts_with("/compatibility/")) return {200, {}, R"({"is_compatible": true})"};
    const std::size_t end = path.find('/', kSubjectStart);
    const std::string name = path.substr(kSubjectStart, end - kSubjectStart);
    const io::HttpResponse absent{404, {}, R"({"error_code": 40401})"};
    if (request.method == "DELETE") return subjects.erase(name) > 0 ? found(1) : absent;
    const Json body = Json::parse(request.body, nullptr, false);
    if (path.ends_with("/versions") && std::ranges::count(subjects[name], body) == 0)
      subjects[name].push_back(body);
    if (!subjects.contains(name)) return absent;
    const std::vector<Json>& versions = subjects[name];
    if (request.method == "GET") return found(std::ssize(versions));
    const auto same = std::ranges::find(versions, body);
    return same == versions.end() ? absent : found(same - versions.begin() + 1);
  }

  std::map<std::string, std::vector<Json>> subjects;

 private:
  static constexpr std::size_t kSubjectStart = std::string_view("/subjects/").size();
  static io::HttpResponse found(std::int64_t version) {
    return {200, {}, Json{{"id", 100 + version}, {"version", version}}.dump()};
  }
};

class Schemas : public testing::Test, protected Scene {
 protected:
  void TearDown() override { end(*instances.back()); }

  Instance& install() {
    Instance& it = start();
    it.send_http = [this, &it](const HttpTarget&, const io::HttpRequest& request,
                               std::function<void(io::HttpResult)> then) {
      const bool hangs = request.url.starts_with("http://slow-gateway.n.svc:8081/");
      hanging_max = std::max(hanging_max, hanging += hangs ? 1 : 0);
      io::HttpResult result = std::unexpected(io::HttpError{io::HttpError::Kind::kTimeout});
      if (!hangs) result = registry.serve(request);
      world.after(hangs ? *request.timeout : milliseconds(1), [=, this, &it] {
        hanging -= hangs ? 1 : 0;
        it.executor.post([=] { then(result); });
      });
    };
    return it;
  }

  void apply_with_gateway(const std::string& name, bool has_gateway = true) {
    Json spec = {{"brokers", {{"replicas", 1}}}, {"controllers", {{"replicas", 1}}}};
    if (has_gateway) spec["gateway"] = Json::object();
    apply_cluster(name, spec);
  }

  // Waits for the Deployment, and reports its Pod as ready.
  void start_gateway(const std::string& cluster) {
    const std::string name = cluster + "-gateway";
    ASSERT_TRUE(until([&] { return server.find(kDeployments, "n", name) != nullptr; })) << why();
    server.change(kDeployments, "n", name, [](Json& object) {
      object["status"] = {
          {"observedGeneration", 1}, {"replicas", 1}, {"updatedReplicas", 1}, {"readyReplicas", 1}};
    });
    ASSERT_TRUE(until([&] { return is(kClusters, cluster, "GatewayReady") && ready(cluster); }))
        << why();
  }

  void apply_schema(const std::string& name, const char* more = "{}") {
    Json spec = {{"clusterRef", {{"name", "demo"}}}, {"schema", "text of " + name}};
    spec.update(Json::parse(more));
    server.create(kSchemas, {{"metadata", {{"name", name}, {"namespace", "n"}}}, {"spec", spec}});
  }
  // The default limit is shorter than any interval at which a Schema is polled.
  bool until_reason(const std::string& name, const std::string& reason,
                    base::Duration limit = seconds(2)) {
    const auto has_it = [&] {
      return text_at(condition_of(*server.find(kSchemas, "n", name), "Ready"), {"reason"}) ==
             reason;
    };
    return until(has_it, limit);
  }
  void delete_schema(const std::string& name) {
    EXPECT_TRUE(server.serve({Verb::kDelete, &kSchemas, "n", name}));
    EXPECT_TRUE(until([&] { return server.find(kSchemas, "n", name) == nullptr; }, seconds(2)));
  }

  TestRegistry registry;
  int hanging = 0;
  int hanging_max = 0;
};

// Goal: Schemas that come before their gateway and their references are registered without a poll,
// follow the latest version, and come back after a deletion in the registry.
TEST_F(Schemas, AreRegisteredInAnyOrder) {
  apply_schema("order", R"({"references": [{"name": "Item", "subject": "item"}]})");
  apply_schema("item", R"({"references": [{"name": "Money", "subject": "money"}]})");
  apply_with_gateway("demo", false);
  install();
  ASSERT_TRUE(until_reason("order", "NoGateway")) << why(kSchemas, "order");
  apply_with_gateway("demo");
  start_gateway("demo");
  ASSERT_TRUE(until_reason("order", "WaitingForReference")) << why(kSchemas, "order");
  apply_schema("money");
  ASSERT_TRUE(until_reason("order", "Ready")) << why(kSchemas, "order");
  server.change(kSchemas, "n", "money", [](Json& object) { object["spec"]["schema"] = "more"; });
  ASSERT_TRUE(until([&] { return registry.subjects["order"].size() == 2; }, seconds(2)));
  EXPECT_EQ(registry.subjects["order"][1]["references"][0]["version"], 2);
  expect_quiet();
  registry.subjects.erase("order");
  EXPECT_TRUE(until([&] { return registry.subjects.contains("order"); }, seconds(62)));
}

// Goal: references that follow each other's latest version register nothing.
TEST_F(Schemas, RefuseACycleOfReferences) {
  registry.subjects = {{"a", {Json()}}, {"b", {Json()}}};
  apply_schema("a", R"({"references": [{"name": "B", "subject": "b"}]})");
  apply_schema("b", R"({"references": [{"name": "A", "subject": "a"}]})");
  apply_with_gateway("demo");
  install();
  start_gateway("demo");
  EXPECT_TRUE(until_reason("a", "InvalidSpec") && until_reason("b", "InvalidSpec"));
  EXPECT_EQ(registry.subjects["a"].size() + registry.subjects["b"].size(), 2U);
}

// Goal: the older of two resources manages a subject, the other takes over, and only the last one
// with the policy Delete deletes it.
TEST_F(Schemas, ShareASubjectOneAtATime) {
  apply_with_gateway("demo");
  install();
  start_gateway("demo");
  apply_schema("first", R"({"subject": "orders", "deletionPolicy": "Delete"})");
  apply_schema("second", R"({"subject": "orders", "deletionPolicy": "Delete"})");
  apply_schema("retained");
  server.change(kSchemas, "n", "second", [](Json& object) {
    object["metadata"]["creationTimestamp"] = "2026-01-02T00:00:00Z";
  });
  ASSERT_TRUE(until_reason("first", "Ready") && until_reason("second", "Conflict"));
  delete_schema("first");
  ASSERT_TRUE(until_reason("second", "Ready") && until_reason("retained", "Ready"));
  EXPECT_EQ(registry.subjects["orders"].size(), 2U);
  delete_schema("second");
  delete_schema("retained");
  EXPECT_THAT(registry.subjects, testing::ElementsAre(testing::Key("retained")));
}

// Goal: a gateway that never answers delays no other Cluster's Schemas, and not the shutdown.
TEST_F(Schemas, WaitOnlyForTheirOwnGateway) {
  apply_with_gateway("demo");
  apply_with_gateway("slow");
  install();
  start_gateway("demo");
  start_gateway("slow");
  for (int i = 0; i < 50; ++i)
    apply_schema("a" + std::to_string(i), R"({"clusterRef": {"name": "slow"}})");
  for (int i = 0; i < 10; ++i) apply_schema("b" + std::to_string(i));
  EXPECT_TRUE(until([&] { return registry.subjects.size() == 10; }, seconds(2)));
  EXPECT_TRUE(until_reason("a0", "GatewayUnreachable", seconds(11)));
  EXPECT_EQ(hanging_max, 2);
  const base::Instant stopped_at = world.now();
  end(*instances.back());
  EXPECT_LE(world.now() - stopped_at, seconds(11));
}

// Goal: an operator that starts after spec.gateway was removed still finds and removes its objects.
TEST_F(Schemas, LoseTheirGatewayWhileTheOperatorIsAway) {
  apply_with_gateway("demo");
  Instance& first = install();
  start_gateway("demo");
  end(first);
  apply_with_gateway("demo", false);
  install();
  EXPECT_TRUE(until([&] { return server.find(kServices, "n", "demo-gateway") == nullptr; }));
  EXPECT_EQ(server.find(kDeployments, "n", "demo-gateway"), nullptr);
}

// Goal: the operator removes the Deployment that an earlier release has left after a rollback.
TEST_F(Schemas, LoseTheirGatewayDuringARollback) {
  apply_with_gateway("demo");
  Instance& first = install();
  start_gateway("demo");
  end(first);
  apply_with_gateway("demo", false);
  server.change(kClusters, "n", "demo", [](Json& object) { object["status"].erase("gateway"); });
  EXPECT_TRUE(server.serve({Verb::kDelete, &kServices, "n", "demo-gateway"}));
  install();
  EXPECT_TRUE(until([&] { return server.find(kDeployments, "n", "demo-gateway") == nullptr; }));
}

// Goal: with the RBAC rules and CRDs of an earlier release, everything else is still reconciled,
// and the gateway starts once they are upgraded.
TEST_F(Schemas, AreOptionalForTheOperator) {
  server.unlistable = {
      {"schemas", 404}, {"deployments", 403}, {"ingresses", 403}, {"serviceaccounts", 403}};
  apply_with_gateway("demo");
  apply_topic("orders");
  const Instance& it = install();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "orders", "Ready"); })) << why();
  EXPECT_EQ(condition_of(*server.find(kClusters, "n", "demo"), "GatewayReady")["reason"],
            "PermissionMissing");
  EXPECT_EQ(it.loop->trouble(), "");
  server.unlistable.clear();
  apply_schema("orders-value");
  start_gateway("demo");
  EXPECT_TRUE(until_reason("orders-value", "Ready", seconds(30)));
}

}  // namespace
}  // namespace kube
