// What one principal may do from one host. All ACLs are compiled once into trees of names, so a
// check costs the length of the name, however many ACLs there are. Immutable; any thread.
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

class Rights {
 public:
  Rights() = default;  // none at all
  Rights(std::shared_ptr<const CompiledAcls> acls, const std::string& principal,
         const std::string& host);
  static Rights unlimited();

  bool is_unlimited() const { return is_unlimited_; }
  Operations on(Resource resource, std::string_view name) const {
    return is_unlimited_ ? Operations{UINT16_MAX} : look_up(resource, name);
  }
  bool allows(Operation operation, Resource resource, std::string_view name) const {
    return (on(resource, name) & bit(operation)) != 0;
  }
  // Enough for an idempotent producer's id (KIP-679).
  bool writes_some_topic() const;

 private:
  Operations look_up(Resource resource, std::string_view name) const;

  std::shared_ptr<const CompiledAcls> acls_;
  // Of the principal and of everybody, from this host and from any: those that there are.
  std::array<const NameTree*, 4> trees_{};
  std::uint8_t tree_count_ = 0;
  bool is_unlimited_ = false;
};

}  // namespace auth
