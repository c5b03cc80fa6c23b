// This test changes entries, namespaces and Users at random while tenants write topics.
// MOLDAU_SEEDS sets the number of seeds.
#include <array>
#include <cstdlib>

#include "operator/node/users/test_guests.h"

namespace kube {
namespace {

class RandomTenants : public GuestUsers, public testing::WithParamInterface<std::uint64_t> {
 protected:
  struct Written {
    std::size_t prefix_size = 0;    // The writer's prefix was at least that long.
    std::set<std::string> readers;  // They are the writer and those whom the owner has named.
  };

  void step() {
    const std::string ns = pick(namespaces);
    const std::uint64_t choice = random.below(12);
    if (choice < 4) return write(ns);
    if (choice < 7) return change_namespace(ns);
    if (choice < 11) return change_entries(ns);
    history += is_installed ? "stop the operator\n" : "start the operator\n";
    is_installed ? uninstall() : install();
    is_installed = !is_installed;
  }

  // Returns a read that nobody has allowed, or an empty text.
  std::string exposure() const {
    for (const auto& [topic, each] : written) {
      for (const std::string& ns : namespaces) {
        if (!each.readers.contains(ns) && may_read(ns + "_app", topic.c_str()))
          return ns + " reads " + topic;
      }
    }
    return "";
  }

  bool is_installed = true;
  std::map<std::string, Written> written;
  std::string history;

 private:
  std::string pick(const std::vector<std::string>& all) { return all[random.below(all.size())]; }

  void write(const std::string& ns) {
    for (const std::string& start : namespaces) {
      const std::string topic = start + pick(ends) + "t" + std::to_string(written.size());
      if (random.chance(1, 2) || !may_read(ns + "_app", topic.c_str())) continue;
      history += ns + " writes " + topic + "\n";
      create_topic(topic.c_str(), seconds(random.chance(1, 2) ? 0 : 600));
      written[topic] = {ns.size(), {ns}};
    }
    hand_over();
  }

  void change_namespace(const std::string& ns) {
    if (server.find(kNamespaces, "", ns) == nullptr) {
      history += "create the namespace " + ns + "\n";
      create_namespace(ns);
      if (random.chance(1, 3)) return;
    }
    if (server.find(kUsers, ns, "app") == nullptr) {
      history += "create a User in " + ns + "\n";
      return apply_guest(ns, "app", {{"acls", {{"consume", {ns + "*", ns + "-*", ns + ".*"}}}}});
    }
    if (!is_installed || random.chance(1, 2)) return;
    history += "delete the namespace " + ns + "\n";
    server.remove(kUsers, ns, "app");
    server.remove(kConfigMaps, ns, "kube-root-ca.crt");
    server.remove(kNamespaces, "", ns);
  }

  // topicNamespaces refuses the other separators after {namespace}.
  void change_entries(const std::string& ns) {
    const std::size_t list = random.chance(1, 4) ? 1 : 0;
    const std::string name = random.chance(1, 3) ? ns : "*";
    ends_by_name[list][name] = list == 1 ? "." : pick(ends);
    if (random.chance(1, name == "*" ? 6 : 2)) ends_by_name[list].erase(name);
    Json entries = Json::array();
    for (const auto& [each, end] : ends_by_name[list])
      entries.push_back({{"name", each}, {"prefix", "{namespace}" + end}});
    (list == 0 ? cluster["security"]["userNamespaces"] : cluster["topicNamespaces"]) = entries;
    history += (list == 0 ? "userNamespaces: " : "topicNamespaces: ") + entries.dump() + "\n";
    apply_cluster("demo", cluster);
    hand_over();
  }

  // A named entry takes the topics of shorter prefixes.
  void hand_over() {
    for (const auto& list : ends_by_name) {
      for (const auto& [ns, end] : list) {
        for (auto& [topic, each] : written) {
          if (ns.size() > each.prefix_size && topic.starts_with(ns + end)) each.readers.insert(ns);
        }
      }
    }
  }

  const std::vector<std::string> namespaces{"a", "a-b", "a-b-c", "ab"};
  const std::vector<std::string> ends{"", "-", "."};
  std::array<std::map<std::string, std::string>, 2> ends_by_name{{{{"*", "-"}}, {}}};
  base::Random random{GetParam()};
};

// Goal: no tenant ever reads a topic that another has written, unless a named entry hands it over.
TEST_P(RandomTenants, KeepTheirTopicsPrivate) {
  start_all();
  for (int i = 0; i < 60 || written.empty(); ++i) {
    ASSERT_LT(i, 300) << history << "No tenant could write.";
    step();
    ASSERT_THAT(object_at(*server.find(kClusters, "n", "demo"), {"status"}).dump(),
                testing::Not(testing::HasSubstr("InvalidSpec")));
    ASSERT_FALSE(until([&] { return !exposure().empty(); }, seconds(5))) << history << exposure();
  }
}

std::uint64_t tenant_seeds() {
  const char* given = std::getenv("MOLDAU_SEEDS");
  return given != nullptr ? std::stoull(given) : 3;
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomTenants, testing::Range<std::uint64_t>(0, tenant_seeds()));

}  // namespace
}  // namespace kube
