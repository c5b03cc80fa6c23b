#include "operator/types/user.h"

#include <algorithm>

namespace kube {
namespace {

using auth::Operation;
using auth::Resource;

bool is_guest(const Json& user) {
  return cluster_of_user(user).first != text_at(user, {"metadata", "namespace"});
}

class RightsReader {
 public:
  RightsReader(const Json& rights, const std::string& user, UserSpec& to,
               std::vector<Problem>& problems)
      : rights_(rights), principal_("User:" + user), to_(to), problems_(problems) {}

  void read() {
    purpose("produce", Resource::kTopic, {Operation::kWrite, Operation::kCreate});
    purpose("consume", Resource::kTopic, {Operation::kRead});
    purpose("groups", Resource::kGroup, {Operation::kRead});
    purpose("transactionalIds", Resource::kTransactionalId, {Operation::kWrite});
    for (const Json& each : list_at(rights_, {"allow"}))
      rule("allow", each, auth::Permission::kAllow);
    for (const Json& each : list_at(rights_, {"deny"})) rule("deny", each, auth::Permission::kDeny);
    if (!flag_at(rights_, {"admin"})) return;
    for (const auto& [field, resource] : kNamed)
      add("admin", {.resource = resource, .name = "*", .operation = Operation::kAll});
  }

 private:
  static constexpr std::pair<const char*, Resource> kNamed[] = {
      {"topic", Resource::kTopic},
      {"group", Resource::kGroup},
      {"transactionalId", Resource::kTransactionalId},
      {"cluster", Resource::kCluster}};

  void purpose(const char* field, Resource resource, std::initializer_list<Operation> operations) {
    for (const Json& name : list_at(rights_, {field})) {
      for (const Operation each : operations)
        add(field, {.resource = resource, .name = name, .operation = each});
    }
  }

  void rule(const std::string& field, const Json& from, auth::Permission permission) {
    auth::Acl acl{.host = text_at(from, {"host"}, "*"), .permission = permission};
    if (acl.host != "*" && !auth::canonical_address(acl.host))
      return complain(field, acl.host + " is no address");
    int named = 0;
    for (const auto& [key, resource] : kNamed) {
      if (!from.contains(key) || !flag_at(from, {key}, true)) continue;
      ++named;
      acl.resource = resource;
      acl.name = text_at(from, {key});
    }
    if (named != 1)
      return complain(field, "each names one of topic, group, transactionalId and cluster");
    for (const Json& each : list_at(from, {"operations"})) {
      for (auto code = std::to_underlying(Operation::kAll);
           code <= std::to_underlying(Operation::kIdempotentWrite); ++code) {
        acl.operation = static_cast<Operation>(code);
        if (name(acl.operation) == each.get<std::string>()) add(field, acl);
      }
    }
  }

  void add(const std::string& field, auth::Acl acl) {
    acl.principal = principal_;
    if (acl.resource == Resource::kCluster) acl.name = auth::kClusterName;
    if (acl.name.size() > 1 && acl.name.ends_with('*')) {
      acl.name.pop_back();
      acl.pattern = auth::Pattern::kPrefixed;
    }
    if (const auto why = acl.why_invalid()) return complain(field, *why);
    to_.acls.insert(std::move(acl));
  }

  void complain(const std::string& field, const std::string& why) {
    problems_.push_back({"spec.rights." + field, why});
  }

  const Json& rights_;
  const std::string principal_;
  UserSpec& to_;
  std::vector<Problem>& problems_;
};

void look_at_name(const Json& resource, const UserSpec& spec, std::vector<Problem>& out) {
  using enum UserSpec::Type;
  const std::string name = user_name(resource);
  if (find(resource, {"spec", "username"}) != nullptr &&
      (is_guest(resource) || spec.type == kServiceAccount))
    out.push_back(
        {"spec.username", "only in the Cluster's namespace, and not of a ServiceAccount"});
  if (spec.type == kExternal && is_guest(resource))
    out.push_back({"spec.authentication.type", "external only in the Cluster's namespace"});
  if (spec.type == kTls &&
      (name.size() > 64 + 3 || name.find_first_of(",=+<>#;\"\\ ", 3) != std::string::npos))
    out.push_back(
        {"spec.username", name + " has more than 64 characters, or signs that a subject escapes"});
  if (spec.type != kScram && !spec.password_secret.empty())
    out.push_back({"spec.authentication.password", "needs type scram-sha-512"});
  if (spec.type != kServiceAccount &&
      find(resource, {"spec", "authentication", "serviceAccountName"}) != nullptr)
    out.push_back({"spec.authentication.serviceAccountName", "needs type serviceAccount"});
}

}  // namespace

std::pair<std::string, std::string> cluster_of_user(const Json& resource) {
  return {text_at(resource, {"spec", "clusterRef", "namespace"},
                  text_at(resource, {"metadata", "namespace"})),
          text_at(resource, {"spec", "clusterRef", "name"})};
}

std::string user_name(const Json& resource) {
  const std::string name_space = text_at(resource, {"metadata", "namespace"});
  const std::string own = text_at(resource, {"metadata", "name"});
  const Json& way = object_at(resource, {"spec", "authentication"});
  if (text_at(way, {"type"}) == "serviceAccount")
    return "system:serviceaccount:" + name_space + ":" + text_at(way, {"serviceAccountName"}, own);
  // No name of a resource has an underscore.
  return (text_at(way, {"type"}) == "tls" ? "CN=" : "") +
         (is_guest(resource) ? name_space + "_" + own
                             : text_at(resource, {"spec", "username"}, own));
}

std::expected<UserSpec, std::vector<Problem>> user_spec(const Json& resource) {
  const Json& fields = object_at(user_schema(), {"properties", "spec"});
  const Json spec = with_defaults(fields, object_at(resource, {"spec"}));
  auto problems = check(fields, spec, "spec");
  if (!problems.empty()) return std::unexpected(std::move(problems));
  UserSpec out;
  const Json& way = object_at(spec, {"authentication"});
  const std::string type = text_at(way, {"type"});
  if (type == "tls") out.type = UserSpec::Type::kTls;
  if (type == "serviceAccount") out.type = UserSpec::Type::kServiceAccount;
  if (type == "external") out.type = UserSpec::Type::kExternal;
  out.secret = text_at(spec, {"secretName"}, text_at(resource, {"metadata", "name"}));
  out.listener = text_at(spec, {"listener"});
  out.password_secret = text_at(way, {"password", "valueFrom", "secretKeyRef", "name"});
  out.password_key = text_at(way, {"password", "valueFrom", "secretKeyRef", "key"});
  out.overlap_ms = schema::span_ms(text_at(way, {"passwordOverlap"}));
  using enum auth::QuotaKind;
  for (const auto& [field, kind] : {std::pair("producerByteRate", kProduce),
                                    {"consumerByteRate", kFetch},
                                    {"requestPercentage", kRequest},
                                    {"controllerMutationRate", kMutation}}) {
    if (const Json* value = find(spec, {"quotas", field})) out.quotas[kind] = value->get<double>();
  }
  look_at_name(resource, out, problems);
  RightsReader(object_at(spec, {"rights"}), user_name(resource), out, problems).read();
  if (!problems.empty()) return std::unexpected(std::move(problems));
  return out;
}

}  // namespace kube
