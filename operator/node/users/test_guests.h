// This fixture grants each namespace the prefix {namespace}-, so that tenants can overlap.
#pragma once

#include "common/base/timed_uuid.h"
#include "operator/node/test_users.h"

namespace kube {

class GuestUsers : public Users {
 protected:
  GuestUsers() {
    cluster["security"]["userNamespaces"] =
        Json::parse(R"([{"name": "*", "prefix": "{namespace}-"}])");
  }
  // Each User is younger than the one before.
  void apply_guest(const std::string& ns, const std::string& name, Json spec = Json::object()) {
    spec["clusterRef"] = {{"name", "demo"}, {"namespace", "n"}};
    if (!spec.contains("acls")) spec["acls"] = {{"consume", {ns + "-*"}}, {"produce", {ns + "-*"}}};
    server.create(kUsers, {{"metadata", {{"name", name}, {"namespace", ns}}}, {"spec", spec}});
    server.change(kUsers, ns, name, [&](Json& user) {
      user["metadata"]["creationTimestamp"] = timestamp(1'000 * ++created);
    });
  }
  // The test's API server has a clock that stands still.
  void create_namespace(const std::string& ns, std::chrono::seconds age = {}) {
    server.create(kNamespaces, {{"metadata", {{"name", ns}}}});
    server.change(kNamespaces, "", ns, [&](Json& object) {
      object["metadata"]["creationTimestamp"] =
          timestamp(parse_timestamp(text_at(object, {"metadata", "creationTimestamp"})).value() -
                    1'000 * age.count());
    });
    server.create(kConfigMaps, {{"metadata", {{"name", "kube-root-ca.crt"}, {"namespace", ns}}}});
  }
  void create_topic(const char* name) { nodes.cluster("n", "demo").topics[name] = {{1, 1}, {{1}}}; }
  // The controllers' clock stands still too, and is decades behind.
  void create_topic(const char* name, std::chrono::seconds age) {
    base::Random random(1);
    TestCluster& controllers = nodes.cluster("n", "demo");
    controllers.topics[name] = {base::timed_uuid(controllers.now_ms - 1'000 * age.count(), random),
                                {{1}}};
  }
  // Replaces the named entries of userNamespaces.
  void name_namespaces(const std::map<std::string, std::string>& prefixes) {
    Json& entries = cluster["security"]["userNamespaces"];
    entries.erase(entries.begin() + 1, entries.end());
    for (const auto& [ns, prefix] : prefixes) entries.push_back({{"name", ns}, {"prefix", prefix}});
    apply_cluster("demo", cluster);
    world.run_for(seconds(3));
  }
  std::string message_of(const std::string& ns) const {
    return text_at(*server.find(kUsers, ns, "app"), {"status", "message"});
  }
  bool may_read(const std::string& user, const char* name,
                auth::Resource resource = auth::Resource::kTopic) const {
    const std::vector<auth::Acl> all(access.acls.begin(), access.acls.end());
    const auth::Acl* rule =
        auth::explain(all, {"User:" + user, "", resource, name, auth::Operation::kRead}).rule;
    return rule != nullptr && rule->permission == auth::Permission::kAllow;
  }
  bool until_reason(const std::string& ns, const std::string& name, const char* reason) {
    return until(
        [&] {
          return text_at(condition_of(*server.find(kUsers, ns, name), "Ready"), {"reason"}) ==
                 reason;
        },
        seconds(5));
  }

  std::int64_t created = 0;
};

}  // namespace kube
