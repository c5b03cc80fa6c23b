// The routes of version 3 for reading the cluster, its brokers, topics, partitions and configs.
#include <algorithm>

#include "common/admin/configs.h"
#include "common/wire/msg/list_partition_reassignments_request.h"
#include "common/wire/msg/list_partition_reassignments_response.h"
#include "gateway/proxy/routes.h"
#include "gateway/proxy/topic_metadata.h"
#include "gateway/proxy/v3_resource.h"

namespace gateway::proxy {
namespace {

using Listed = io::Task<Try<void>>;

Listed list_clusters(Listing& listing) {
  const Place place;
  Json cluster = listing.begin(place);
  if (listing.metadata.controller_id >= 0)
    cluster["controller"] = listing.link(broker_place(listing.metadata.controller_id));
  cluster["acls"] = listing.link(place.child("acls"));
  cluster["brokers"] = listing.link(place.child("brokers"));
  cluster["broker_configs"] = listing.link(place.child("broker-configs"));
  cluster["consumer_groups"] = listing.link(place.child("consumer-groups"));
  cluster["topics"] = listing.link(place.child("topics"));
  cluster["partition_reassignments"] =
      listing.link(place.child("topics/-/partitions/-/reassignment"));
  listing.add(cluster);
  co_return Try<void>();
}

Listed list_brokers(Listing& listing) {
  for (const auto& each : listing.metadata.brokers) {
    if (!listing.selects("broker_id", each.node_id)) continue;
    const Place place = broker_place(each.node_id);
    Json broker = listing.begin(place);
    broker["broker_id"] = each.node_id;
    broker["host"] = each.host;
    broker["port"] = each.port;
    if (each.rack) broker["rack"] = *each.rack;
    broker["configs"] = listing.link(place.child("configs"));
    broker["partition_replicas"] = listing.link(place.child("partition-replicas"));
    listing.add(broker);
  }
  co_return Try<void>();
}

Try<std::int32_t> broker_in_path(const Listing& listing) {
  for (const auto& broker : listing.metadata.brokers) {
    if (listing.selects("broker_id", broker.node_id)) return broker.node_id;
  }
  return fail(404, "The broker " + listing.call.path("broker_id") + " is down or does not exist.");
}

// --- topics

Listed list_topics(Listing& listing) {
  for (const TopicMetadata& each : listing.metadata.topics) {
    const Place place = topic_place(*each.name);
    Json topic = listing.begin(place);
    topic["topic_name"] = *each.name;
    topic["is_internal"] = each.is_internal;
    topic["replication_factor"] =
        each.partitions.empty() ? 0 : each.partitions.front().replica_nodes.size();
    topic["partitions_count"] = each.partitions.size();
    topic["partitions"] = listing.link(place.child("partitions"));
    topic["configs"] = listing.link(place.child("configs"));
    topic["partition_reassignments"] = listing.link(place.child("partitions/-/reassignment"));
    listing.add(topic);
  }
  co_return Try<void>();
}

Json begin_of_partition(const Listing& listing, const Place& place, const std::string& topic,
                        std::int32_t partition) {
  Json resource = listing.begin(place);
  resource["topic_name"] = topic;
  resource["partition_id"] = partition;
  return resource;
}

Listed list_partitions(Listing& listing) {
  const TopicMetadata& topic = listing.metadata.topics.front();
  for (const PartitionMetadata& each : topic.partitions) {
    if (!listing.selects("partition_id", each.partition_index)) continue;
    const Place place = partition_place(*topic.name, each.partition_index);
    Json partition = begin_of_partition(listing, place, *topic.name, each.partition_index);
    if (each.leader_id >= 0)
      partition["leader"] = listing.link(place.child("replicas", "replica", each.leader_id));
    partition["replicas"] = listing.link(place.child("replicas"));
    partition["reassignment"] = listing.link(place.child("reassignment"));
    listing.add(partition);
  }
  co_return Try<void>();
}

void add_replicas(Listing& listing, const std::string& topic, const PartitionMetadata& partition) {
  for (const std::int32_t broker : partition.replica_nodes) {
    if (!listing.selects("broker_id", broker)) continue;
    const Place place =
        partition_place(topic, partition.partition_index).child("replicas", "replica", broker);
    Json replica = begin_of_partition(listing, place, topic, partition.partition_index);
    replica["broker_id"] = broker;
    replica["is_leader"] = broker == partition.leader_id;
    replica["is_in_sync"] = std::ranges::count(partition.isr_nodes, broker) > 0;
    replica["broker"] = listing.link(broker_place(broker));
    listing.add(replica);
  }
}

Listed list_replicas(Listing& listing) {
  const TopicMetadata& topic = listing.metadata.topics.front();
  for (const PartitionMetadata& partition : topic.partitions) {
    if (!listing.selects("partition_id", partition.partition_index)) continue;
    add_replicas(listing, *topic.name, partition);
    co_return Try<void>();
  }
  co_return fail(404, "The topic " + *topic.name + " has no partition " +
                          listing.call.path("partition_id") + ".");
}

// A broker that is down is not in the metadata, but it still has its replicas.
Listed list_replicas_of_broker(Listing& listing) {
  for (const TopicMetadata& topic : listing.metadata.topics) {
    for (const PartitionMetadata& each : topic.partitions) add_replicas(listing, *topic.name, each);
  }
  const auto broker = broker_in_path(listing);
  if (!broker && listing.resources.empty()) co_return std::unexpected(broker.error());
  co_return Try<void>();
}

Listed list_reassignments(Listing& listing) {
  using Response = wire::ListPartitionReassignmentsResponse;
  wire::ListPartitionReassignmentsRequest request;
  request.timeout_ms = listing.client().timeout_ms();
  request.topics.reset();
  const auto response = co_await listing.client().call<Response>(
      client::Target::controller(), request, [](const Response& body) -> client::Try<void> {
        if (body.error_code == wire::ErrorCode::kNone) return {};
        return std::unexpected(client::refusal("cluster", body.error_code, body.error_message));
      });
  if (!response) co_return fail_as_v3(response.error());
  for (const auto& topic : response->topics) {
    for (const auto& each : topic.partitions) {
      if (!listing.selects("topic_name", topic.name) ||
          !listing.selects("partition_id", each.partition_index)) {
        continue;
      }
      const Place place = partition_place(topic.name, each.partition_index);
      Json reassignment = begin_of_partition(listing, place.child("reassignment"), topic.name,
                                             each.partition_index);
      reassignment["adding_replicas"] = each.adding_replicas;
      reassignment["removing_replicas"] = each.removing_replicas;
      reassignment["replicas"] = listing.link(place.child("replicas"));
      listing.add(reassignment);
    }
  }
  co_return Try<void>();
}

// --- configs

// What has configs, and how each of them names it.
struct ConfigOwner {
  admin::ConfigResource resource;
  Place place;
  const char* member = "";
  Json id;
};

Json text_or_null(const std::optional<std::string>& text) { return text ? Json(*text) : Json(); }

Listed list_configs(Listing& listing, ConfigOwner owner) {
  const auto configs = co_await admin::describe_configs(listing.client(), owner.resource);
  if (!configs) co_return fail_as_v3(configs.error());
  const bool is_cluster = owner.place.path.empty();
  for (const admin::Config& each : *configs) {
    if (!listing.selects("name", each.name)) continue;
    Json config =
        listing.begin(is_cluster ? owner.place.child("broker-configs", "broker-config", each.name)
                                 : owner.place.child("configs", "config", each.name));
    const std::string source = admin::config_source_name(each.config_source);
    config[owner.member] = owner.id;
    config["name"] = each.name;
    config["value"] = text_or_null(each.value);
    config["is_default"] = source == "DEFAULT_CONFIG";
    config["is_read_only"] = each.read_only;
    config["is_sensitive"] = each.is_sensitive;
    config["source"] = source;
    Json& synonyms = config["synonyms"] = Json::array();
    for (const auto& other : each.synonyms) {
      Json& synonym = synonyms.emplace_back(Json::object());
      synonym["name"] = other.name;
      synonym["value"] = text_or_null(other.value);
      synonym["source"] = admin::config_source_name(other.source);
    }
    listing.add(config);
  }
  co_return Try<void>();
}

Listed list_topic_configs(Listing& listing) {
  const std::string& topic = listing.call.path("topic_name");
  return list_configs(listing, {{.name = topic}, topic_place(topic), "topic_name", topic});
}

Listed list_broker_configs(Listing& listing) {
  const auto id = broker_in_path(listing);
  if (!id) co_return std::unexpected(id.error());
  const admin::ConfigResource broker{admin::ConfigResource::Kind::kBroker, std::to_string(*id)};
  co_return co_await list_configs(listing, {broker, broker_place(*id), "broker_id", *id});
}

Listed list_cluster_configs(Listing& listing) {
  const admin::ConfigResource all_brokers{.kind = admin::ConfigResource::Kind::kBroker};
  return list_configs(listing, {all_brokers, Place(), "config_type", "BROKER"});
}

}  // namespace

void add_v3_cluster_routes(Services& services, Router& router) {
  const auto add = [&](ResourceKind kind, const std::string& collection, const char* element) {
    add_resource_routes(services, router, kind, collection, collection + element);
  };
  const std::string cluster = "/{cluster_id}";
  const std::string broker = cluster + "/brokers/{broker_id}";
  const std::string topic = cluster + "/topics/{topic_name}";
  const std::string partition = topic + "/partitions/{partition_id}";
  add({"KafkaCluster", "cluster", list_clusters}, "", "/{cluster_id}");
  add({"KafkaBroker", "running broker", list_brokers}, cluster + "/brokers", "/{broker_id}");
  add({"KafkaTopic", "topic", list_topics, true}, cluster + "/topics", "/{topic_name}");
  add({"KafkaPartition", "partition", list_partitions}, topic + "/partitions", "/{partition_id}");
  add({"KafkaReplica", "replica", list_replicas}, partition + "/replicas", "/{broker_id}");
  add({"KafkaTopicConfig", "config", list_topic_configs}, topic + "/configs", "/{name}");
  add({"KafkaBrokerConfig", "config", list_broker_configs}, broker + "/configs", "/{name}");
  add({"KafkaClusterConfig", "config", list_cluster_configs}, cluster + "/broker-configs",
      "/{name}");
  add_resource_routes(services, router, {"KafkaReplica", "replica", list_replicas_of_broker, true},
                      broker + "/partition-replicas", std::nullopt);
  const ResourceKind reassignment{"KafkaReassignment", "reassignment", list_reassignments};
  add_resource_routes(services, router, reassignment, topic + "/partitions/-/reassignment",
                      partition + "/reassignment");
  add_resource_routes(services, router, reassignment,
                      cluster + "/topics/-/partitions/-/reassignment", std::nullopt);
}

}  // namespace gateway::proxy
