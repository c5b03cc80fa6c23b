// Checks the findings that a broker's metadata gives without the controller's help.
#include "gateway/admin/controller_queries.h"

#include <gtest/gtest.h>

namespace gateway::console_api {
namespace {

TEST(ControllerQueries, MetadataGivesFindingsWorstFirst) {
  wire::MetadataResponse metadata;
  const admin::PartitionMetadata behind{.replica_nodes = {1, 2}, .isr_nodes = {1}};
  metadata.topics = {{.name = "lax", .partitions = {behind, {.leader_id = -1}}},
                     {.name = "strict", .partitions = {behind}},
                     {.name = "small", .partitions = {{.replica_nodes = {1}, .isr_nodes = {1}}}}};
  const TopicConfigs configs{{"lax", {{"min.insync.replicas", "1"}}},
                             {"strict", {{"min.insync.replicas", "2"}}},
                             {"small", {{"min.insync.replicas", "2"}}}};
  const admin::Health health =
      health_from_metadata(metadata, {.brokers = {{1, {}}, {2, {.fenced = true}}}}, configs);
  std::string findings;
  for (const admin::Finding& each : health.findings) {
    findings += each.kind + " " + std::to_string(each.count) + ", ";
    EXPECT_NE(title_of(each.kind), title_of("other"));
  }
  EXPECT_EQ(findings, "offline 1, under-min-isr 1, under-replicated 2, broker-away 1, ");
  EXPECT_EQ(health.brokers_live, 1);
  EXPECT_FALSE(health.healthy);
  EXPECT_TRUE(health_from_metadata({}, {}, {}).healthy);
}

}  // namespace
}  // namespace gateway::console_api
