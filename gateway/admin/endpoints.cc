#include "gateway/admin/endpoints.h"

#include "gateway/admin/charts/zone_route.h"

namespace gateway::console_api {
namespace {

constexpr std::string_view kAlterCluster = "Describe and Alter on the cluster";
constexpr std::string_view kDescribeTopic = "Describe on the topic";
constexpr std::string_view kDescribeGroup = "Describe on the group";
constexpr std::string_view kPreviewReset = "Describe on the group and its topics";
constexpr std::string_view kRedrive =
    "Describe and DescribeConfigs on the group, Read on its dead-letter topic and on the group "
    "whose name adds .redrive, and Read and Write on its topics";

constexpr Access kWrite = Access::kWrite;

constexpr Endpoint kEndpoints[] = {
    {"GET", "/overview", get_overview, kDescribeCluster},
    {"GET", "/brokers", list_brokers, kDescribeCluster},
    {"GET", "/brokers/{broker}", get_broker, kDescribeCluster},
    {"GET", "/brokers/{broker}/configs", get_broker_configs, "DescribeConfigs on the cluster"},
    {"PATCH", "/brokers/{broker}/configs", edit_broker_configs, "AlterConfigs on the cluster",
     kWrite},
    {"GET", "/quorum", get_quorum, kDescribeCluster},
    {"GET", "/zones", get_zone_traffic, kDescribeCluster},

    {"GET", "/overview/chart", get_cluster_chart, kDescribeCluster},
    {"GET", "/brokers/{broker}/chart", get_broker_chart, kDescribeCluster},
    {"GET", "/topics/{topic}/chart", get_topic_chart, kDescribeTopic},
    {"GET", "/groups/{group}/chart", get_group_chart, kDescribeGroup},

    {"GET", "/topics", list_topics, kDescribeTopic},
    {"POST", "/topics", create_topic, "Create on the topic or the cluster", kWrite, 201},
    {"GET", "/topics/{topic}", get_topic, kDescribeTopic},
    {"DELETE", "/topics/{topic}", delete_topic, "Delete on the topic", kWrite},
    {"GET", "/topics/{topic}/partitions", list_partitions, kDescribeTopic},
    {"POST", "/topics/{topic}/partitions", add_partitions, "Alter on the topic", kWrite},
    {"POST", "/topics/{topic}/delete-records", delete_records, "Delete on the topic", kWrite},
    {"GET", "/topics/{topic}/configs", get_topic_configs, "DescribeConfigs on the topic"},
    {"PATCH", "/topics/{topic}/configs", edit_topic_configs, "AlterConfigs on the topic", kWrite},
    {"GET", "/topics/{topic}/groups", list_groups_of_topic, kDescribeTopic},

    {"GET", "/groups", list_groups, kDescribeGroup},
    {"GET", "/groups/{group}", get_group, kDescribeGroup},
    {"DELETE", "/groups/{group}", delete_group, "Delete on the group", kWrite},
    {"GET", "/groups/{group}/offsets", list_group_offsets, kDescribeGroup},
    {"POST", "/groups/{group}/reset-preview", preview_reset, kPreviewReset},
    {"POST", "/groups/{group}/reset", reset_offsets, "Read on the group and its topics", kWrite},
    {"GET", "/groups/{group}/configs", get_group_configs, "DescribeConfigs on the group"},
    {"PATCH", "/groups/{group}/configs", edit_group_configs, "AlterConfigs on the group", kWrite},
    {"GET", "/groups/{group}/in-flight", list_in_flight, kDescribeGroup},
    {"POST", "/groups/{group}/redrive", redrive_dead_letters, kRedrive, kWrite},

    {"GET", "/reassignments", list_reassignments, kDescribeCluster},
    {"POST", "/reassignments", start_reassignments, kAlterCluster, kWrite},
    {"POST", "/reassignments/cancel", cancel_reassignments, kAlterCluster, kWrite},

    {"GET", "/links", list_links, kDescribeCluster},
    {"GET", "/links/{link}", get_link, kDescribeCluster},
    {"GET", "/links/{link}/topics", list_link_topics, kDescribeCluster},

    {"GET", "/connect", list_connect_clusters, kDescribeTopic},
    {"GET", "/connect/{topic}/connectors", list_connectors, "Read on the topic"},
    {"GET", "/connect/{topic}/connectors/{connector}", list_connector_tasks, "Read on the topic"},
    {"POST", "/connect/{topic}/connectors/{connector}/{action}", control_connector,
     "Read on the status topic and Write on the config topic", kWrite},

    {"GET", "/users", list_users, kDescribeCluster},
    {"POST", "/users", create_user, kAlterCluster, kWrite, 201},
    {"PUT", "/users/{user}/password", change_password, kAlterCluster, kWrite},
    {"DELETE", "/users/{user}", delete_user, kAlterCluster, kWrite},
    {"GET", "/acls", list_acls, kDescribeCluster},
    {"POST", "/acls", create_acls, kAlterCluster, kWrite, 201},
    {"POST", "/acls/delete", delete_acls, kAlterCluster, kWrite},
    {"GET", "/quotas", list_quotas, "DescribeConfigs on the cluster"},
    {"PATCH", "/quotas", edit_quotas, "AlterConfigs on the cluster", kWrite},
    {"GET", "/transactions", list_transactions, "Describe on the transactional IDs"},
    {"GET", "/actions", list_actions, kDescribeCluster},
};

}  // namespace

std::span<const Endpoint> endpoints() { return kEndpoints; }

}  // namespace gateway::console_api
