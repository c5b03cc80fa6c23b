// What the reads of version 3 share. One function lists the resources of a kind that match the
// path's parameters. The route of a collection returns them all, and another route returns the one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/api/router.h"
#include "gateway/api/services.h"

namespace gateway::proxy {

// Where a resource is, below its cluster.
struct Place {
  std::string path;  // An example is /topics/orders.
  std::string name;  // An example is /topic=orders.

  // Returns the place of an element of a collection, as in child("topics", "topic", "orders").
  Place child(std::string_view collection, std::string_view element, std::string_view id) const;
  Place child(std::string_view collection, std::string_view element, std::int32_t id) const;
  // Returns the place of something that exists once, or of a collection.
  Place child(std::string_view segment) const;
};

Place broker_place(std::int32_t broker);
Place topic_place(std::string_view topic);
Place partition_place(std::string_view topic, std::int32_t partition);

// One request. It lives until its answer is complete.
struct Listing {
  Call& call;
  std::string kind;  // An example is KafkaTopic.
  std::string cluster_id;
  std::string cluster_url;
  // It has the brokers, and the topic that the path names or the topics that the route asks for.
  wire::MetadataResponse metadata;
  std::vector<std::string> resources;  // They are printed at once, because a Json is much larger.

  client::Client& client() const { return call.caller->client(); }
  std::optional<std::string> parameter(std::string_view name) const;
  // Returns true if the path lacks the parameter, or has this value for it.
  bool selects(std::string_view name, std::string_view value) const;
  bool selects(std::string_view name, std::int32_t value) const;

  // Returns an object with the members kind, metadata and cluster_id.
  Json begin(const Place& place) const;
  Json link(const Place& place) const;
  void add(const Json& resource) { resources.push_back(to_text(resource)); }
};

struct ResourceKind {
  const char* name;         // An example is KafkaTopic.
  const char* description;  // An example is "topic", for the message of a 404.
  io::Task<Try<void>> (*list)(Listing&);
  bool needs_all_topics = false;
};

// The paths follow /v3/clusters, and either can be missing.
void add_resource_routes(Services& services, Router& router, ResourceKind kind,
                         const std::optional<std::string>& collection_path,
                         const std::optional<std::string>& element_path);

// An unknown topic is 40403 in this version.
std::unexpected<Failure> fail_as_v3(const client::Error& error);

}  // namespace gateway::proxy
