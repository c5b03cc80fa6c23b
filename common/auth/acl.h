// Kafka's ACLs: one rule, the filters that find rules, and what rules decide. The numbers are the
// protocol's, and stand in the metadata log.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace auth {

enum class Resource : std::int8_t {
  kUnknown,
  kAny,
  kTopic,
  kGroup,
  kCluster,
  kTransactionalId,
  kDelegationToken,
  kUser
};
enum class Pattern : std::int8_t { kUnknown, kAny, kMatch, kLiteral, kPrefixed };
enum class Permission : std::int8_t { kUnknown, kAny, kDeny, kAllow };
enum class Operation : std::int8_t {
  kUnknown,
  kAny,
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
  kCreateTokens,
  kDescribeTokens,
  kTwoPhaseCommit
};

inline constexpr std::string_view kClusterName = "kafka-cluster";
inline constexpr std::string_view kEveryUser = "User:*";
inline constexpr std::string_view kAnonymous = "ANONYMOUS";

// As Kafka's tools write them: "TransactionalId", "DescribeConfigs".
std::string_view name(Resource resource);
std::string_view name(Operation operation);

// A set, as in the fields AuthorizedOperations.
using Operations = std::uint16_t;
constexpr Operations bit(Operation operation) {
  return static_cast<Operations>(1U << static_cast<unsigned>(operation));
}

struct Acl {
  std::string principal;
  std::string host = "*";
  Resource resource = Resource::kUnknown;
  std::string name;
  Pattern pattern = Pattern::kLiteral;
  Operation operation = Operation::kUnknown;
  Permission permission = Permission::kAllow;
  friend auto operator<=>(const Acl&, const Acl&) = default;

  bool is_wildcard() const { return pattern == Pattern::kLiteral && name == "*"; }
  bool covers(std::string_view resource_name) const;
  // What it allows or denies, with what that implies.
  Operations operations() const;
  std::optional<std::string> why_invalid() const;
  // "allow User:alice Read on Topic orders-*"
  std::string to_string() const;
};

// Nothing and kAny match all.
struct AclFilter {
  std::optional<std::string> principal;
  std::optional<std::string> host;
  Resource resource = Resource::kAny;
  std::optional<std::string> name;
  Pattern pattern = Pattern::kAny;
  Operation operation = Operation::kAny;
  Permission permission = Permission::kAny;

  bool is_valid() const;
  bool matches(const Acl& acl) const;
};

// One spelling for each address, Java's: IPv6 with all eight groups, IPv4 without "::ffff:".
// Nothing when it is no address.
std::optional<std::string> canonical_address(std::string_view text);
inline std::string canonical_host(const std::string& text) {
  return canonical_address(text).value_or(text);
}

struct Action {
  std::string principal;
  std::string host;
  Resource resource = Resource::kUnknown;
  std::string name;
  Operation operation = Operation::kUnknown;
};

struct Explanation {
  const Acl* rule = nullptr;  // that decides; null: none applies
  bool has_rules = false;     // the resource has some, for whomever
};

// The slow way, rule by rule. Brokers go by rights.h.
Explanation explain(std::span<const Acl> acls, const Action& action);

}  // namespace auth
