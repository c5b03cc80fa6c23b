// Decides which names belong to which namespace, for Users, Topics and Schemas alike. A name
// belongs to the namespaces with the longest prefix that it starts with, whether userNamespaces or
// topicNamespaces grants that prefix. This code is pure.
//
// An entry * stands for namespaces that the spec does not name. If its prefixes can overlap others,
// the cluster stores three facts about each. A namespace is reserved when it is first seen, and
// then owns the topics under its prefix. It is recorded before it gets any right, and then owns all
// names there. Both last as long as the namespace or its topics. It is declined if topics or other
// names under its prefix were in use at first (docs/decisions/0026-user-markers.md).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "operator/plan/action.h"
#include "operator/types/json.h"

namespace kube {

// What was observed about the tenants for the plan of one resource.
struct TenantsSeen {
  std::set<std::string> recorded;
  // The Cluster's own namespace is among them once all namespaces have been examined.
  std::set<std::string> reserved;
  // A namespace that is also reserved is in dispute: nobody gets the topics under its prefix.
  std::set<std::string> declined;
  // These namespaces get nothing, for the reason in the value.
  std::map<std::string, std::string> refused;
};

class Tenants {
 public:
  // `spec` is the valid spec of a Cluster in the namespace `home`.
  Tenants(const Json& spec, std::string home, TenantsSeen seen = {});

  // These return the entry that applies to the namespace, for TopicGrant::read(), or null.
  Json user_grant(const std::string& name_space) const { return grant(users_, name_space); }
  Json topic_grant(const std::string& name_space) const { return grant(topics_, name_space); }

  // Whether the spec alone does not tell which prefixes lie within others.
  bool keeps_records() const { return !wildcard_overlap_.empty(); }
  bool lacks_record(const std::string& name_space) const;
  // Returns the prefixes that an entry * gives to the namespace.
  std::set<std::string> wildcard_prefixes(const std::string& name_space) const;
  // Whether `outer` has to yield a prefix that an entry * gives to `inner`, once that is recorded.
  bool covers(const std::string& outer, const std::string& inner) const;
  // Returns why the namespace of `resource` may not be reserved or recorded: it would take topics
  // that another namespace owns, or names that an older User or Topic among `others` uses. `topics`
  // are those that exist under its prefixes. A resource without a creation time is the youngest.
  std::optional<std::string> why_not_admitted(const Json& resource, const std::vector<Json>& others,
                                              const std::set<std::string>& topics) const;

  // Returns a warning about the grants for the Cluster's status, or an empty text.
  std::string warning() const;

 private:
  using Entries = std::map<std::string, Json>;  // The key is a namespace or *.

  Json grant(const Entries& entries, const std::string& name_space) const;
  bool is_named(const std::string& name) const {
    return users_.contains(name) || topics_.contains(name);
  }
  // Returns the namespace from which `newcomer` would take one of `topics`.
  std::optional<std::string> owner_among(const std::set<std::string>& topics,
                                         const std::string& newcomer) const;
  std::string find_overlap(const Json& entry, const Json& wildcard) const;
  std::string find_wildcard_overlap() const;
  std::string find_named_overlap() const;
  std::string find_open_limit() const;

  const std::string home_;
  const TenantsSeen seen_;
  Entries users_;
  Entries topics_;
  std::map<std::string, std::set<std::string>> owners_;  // The key is a prefix.
  std::string wildcard_overlap_;
};

// These translate between the namespaces and the ACLs of kTenantsUser.
TenantsSeen stored_tenants(const UserSeen& seen);
AlterUser change_of_tenants(const TenantsSeen& from, const TenantsSeen& to);

}  // namespace kube
