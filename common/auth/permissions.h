// Tells what one principal may do from one host. All ACLs are compiled once into trees of names, so
// the cost of a check depends on the length of the name and not on the number of ACLs. The objects
// are immutable, and any thread may use them.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/auth/acl.h"

namespace auth {

class CompiledAcls;
class NameTree;

// `open_without_rules` is allow.everyone.if.no.acl.found.
std::shared_ptr<const CompiledAcls> compile(std::span<const Acl* const> acls,
                                            bool open_without_rules);

class Permissions {
 public:
  Permissions() = default;  // allows nothing
  Permissions(std::shared_ptr<const CompiledAcls> acls, const std::string& principal,
              const std::string& host);
  static Permissions unlimited();

  bool is_unlimited() const { return is_unlimited_; }
  Operations on(Resource resource, std::string_view name) const {
    return is_unlimited_ ? Operations{UINT16_MAX} : look_up(resource, name);
  }
  bool allows(Operation operation, Resource resource, std::string_view name) const {
    return (on(resource, name) & bit(operation)) != 0;
  }
  // Returns true if a DENY ACL applies, as opposed to the lack of an ALLOW.
  bool is_denied(Operation operation, Resource resource, std::string_view name) const;
  // Permission to write to some topic is enough to get an idempotent producer's ID (KIP-679).
  bool writes_some_topic() const;

 private:
  Operations look_up(Resource resource, std::string_view name) const;

  std::shared_ptr<const CompiledAcls> acls_;
  // These are the trees that exist for the principal and for User:*, each from this host and from
  // any host.
  std::array<const NameTree*, 4> trees_{};
  std::uint8_t tree_count_ = 0;
  bool is_unlimited_ = false;
};

}  // namespace auth
