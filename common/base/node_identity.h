// A node's certificate identifies it by a URI among its alternative names:
// moldau://CLUSTER/broker/3, moldau://CLUSTER/controller/1 or moldau://CLUSTER/operator.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace base {

enum class NodeRole : std::uint8_t { kBroker, kController, kOperator };

struct NodeIdentity {
  std::string cluster;  // Nodes trust only nodes with the same name here.
  NodeRole role = NodeRole::kOperator;
  std::int32_t id = -1;  // An operator has no ID.

  std::string path() const {
    if (role == NodeRole::kOperator) return "operator";
    return (role == NodeRole::kBroker ? "broker/" : "controller/") + std::to_string(id);
  }
  std::string uri() const { return "moldau://" + cluster + "/" + path(); }

  static std::optional<NodeIdentity> parse(std::string_view uri) {
    constexpr std::string_view kScheme = "moldau://";
    if (!uri.starts_with(kScheme)) return std::nullopt;
    const std::string_view rest = uri.substr(kScheme.size());
    NodeIdentity found{.cluster = std::string(rest.substr(0, rest.find('/')))};
    if (found.uri() == uri) return found;
    std::from_chars(uri.data() + uri.rfind('/') + 1, uri.data() + uri.size(), found.id);
    found.role = rest.contains("/broker/") ? NodeRole::kBroker : NodeRole::kController;
    return found.id >= 0 && found.uri() == uri ? std::optional(found) : std::nullopt;
  }
};

}  // namespace base
