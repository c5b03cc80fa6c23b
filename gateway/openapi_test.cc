#include "gateway/records/openapi.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "gateway/gateway.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_net.h"

namespace gateway {
namespace {

using testing::IsEmpty;

std::set<std::string> routes_of_a_gateway() {
  sim::World world(1);
  sim::SimNetwork network(world);
  sim::SimExecutor executor(world, "gateway");
  const auto net = network.join("gateway", executor);
  const sim::SimClock clock(world);
  base::SilentDiag diag;
  Gateway::Options options;
  options.callers.entropy = [] { return std::string(32, 'x'); };
  std::set<std::string> routes;
  {
    const Gateway gateway(executor, *net, clock, diag, base::Random(1), options);
    for (const Router::Entry& entry : gateway.router().entries())
      routes.insert(base::to_lower(entry.route.method) + " " + entry.route.path);
  }
  executor.kill();
  return routes;
}

void collect_references(const Json& json, std::set<std::string>& references) {
  if (const auto target = string_member(json, "$ref")) references.emplace(*target);
  if (!json.is_structured()) return;
  for (const Json& child : json) collect_references(child, references);
}

// Goal: the document has every route of the gateway, and no other.
TEST(OpenApi, DescribesExactlyTheRoutes) {
  const auto document = merge_openapi(openapi_parts());
  ASSERT_TRUE(document) << document.error();
  std::set<std::string> undocumented = routes_of_a_gateway();
  std::vector<std::string> unserved;
  std::set<std::string> ids;
  for (const auto& [path, item] : document->at("paths").items()) {
    for (const auto& [method, operation] : item.items()) {
      if (!operation.is_object()) continue;
      if (undocumented.erase(method + " " + path) == 0) unserved.push_back(method + " " + path);
      EXPECT_TRUE(string_member(operation, "summary")) << method << " " << path;
      EXPECT_TRUE(ids.insert(operation.at("operationId")).second) << method << " " << path;
    }
  }
  EXPECT_THAT(undocumented, IsEmpty());
  EXPECT_THAT(unserved, IsEmpty());
}

// Goal: every reference leads to a component.
TEST(OpenApi, ReferencesResolve) {
  const Json document = merge_openapi(openapi_parts()).value();
  std::set<std::string> references;
  collect_references(document, references);
  EXPECT_TRUE(references.contains("#/components/schemas/Record"));
  for (const std::string& reference : references)
    EXPECT_TRUE(document.contains(Json::json_pointer(reference.substr(1)))) << reference;
}

// Goal: a part may leave out what is obvious, but may not repeat another part.
TEST(OpenApi, CompletesOperationsAndRefusesRepetitions) {
  const OpenApiPart part{"a.json", R"({"tags":[{"name":"t"}],"paths":{"/a/{b}":{"get":{}}}})"};
  const Json operation = merge_openapi(std::vector{part}).value()["paths"]["/a/{b}"]["get"];
  EXPECT_EQ(operation["operationId"], "get_a_b");
  EXPECT_EQ(operation["tags"][0], "t");
  EXPECT_EQ(operation["parameters"][0]["name"], "b");
  EXPECT_EQ(operation["responses"].size(), 2U);
  EXPECT_EQ(merge_openapi(std::vector{part, part}).error(),
            "The OpenAPI file a.json repeats /a/{b} get.");
  EXPECT_FALSE(merge_openapi(std::vector{OpenApiPart{"b.json", "{"}}));
}

}  // namespace
}  // namespace gateway
