// The schema of User.
#include "operator/types/status_schema.h"
#include "operator/types/user.h"

namespace kube {
namespace {

using namespace schema;

Json fixed(Json parent, const std::string& path, Names fields) {
  for (const std::string_view each : fields) {
    // CEL has a word `namespace` of its own.
    const std::string name = each == "namespace" ? "__namespace__" : std::string(each);
    parent = with_rule(parent,
                       "has(self." + name + ") == has(oldSelf." + name + ") && (!has(self." + name +
                           ") || self." + name + " == oldSelf." + name + ")",
                       path + ": " + std::string(each) + " cannot be changed; make another User");
  }
  return parent;
}

Json name_pattern(std::string_view about) {
  return text(about, {{"pattern", R"(^(\*|[^* ][^*]*\*?)$)"}, {"maxLength", 249}});
}

Json authentication() {
  const Json reference =
      object("A Secret with the label moldau.dev/shared.",
             {{"name", object_name("Its name.")}, {"key", text("Its key.", {{"maxLength", 253}})}},
             {"name", "key"});
  return fixed(
      object(
          "How it says who it is.",
          {{"type",
            choice("A password, a certificate, the token of a ServiceAccount, or something that "
                   "others give it: then it has only rights and quotas.",
                   {"scram-sha-512", "tls", "serviceAccount", "external"}, "scram-sha-512")},
           {"serviceAccountName",
            object_name("In the User's namespace; the User's name when not given.")},
           {"password", object("One's own. Not given: the operator makes one.",
                               {{"valueFrom", object("Where it is.", {{"secretKeyRef", reference}},
                                                     {"secretKeyRef"})}},
                               {"valueFrom"})},
           {"passwordOverlap", span("How long the password before a change still counts.", "1d")}},
          {}, {{"default", {{"type", "scram-sha-512"}}}}),
      "spec.authentication", {"type", "serviceAccountName"});
}

Json rights() {
  const Json few = {{"maxItems", 200}};
  const Json rule = object(
      "",
      {{"topic", name_pattern("A topic.")},
       {"group", name_pattern("A group.")},
       {"transactionalId", name_pattern("A transactional id.")},
       {"cluster", boolean("The cluster itself.")},
       {"operations",
        list("By Kafka's names.",
             text("", {{"enum",
                        {"All", "Read", "Write", "Create", "Delete", "Alter", "Describe",
                         "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"}}}),
             {{"minItems", 1}, {"maxItems", 11}})},
       {"host", text("Only from this address.", {{"maxLength", 45}})}},
      {"operations"});
  return object(
      "All that it may do. A name that ends with * is a prefix.",
      {{"produce", list("Topics that it may write to and create.", name_pattern(""), few)},
       {"consume", list("Topics that it may read.", name_pattern(""), few)},
       {"groups", list("Groups that it may join.", name_pattern(""), few)},
       {"transactionalIds", list("Transactional ids that it may use.", name_pattern(""), few)},
       {"admin", boolean("Everything.")},
       {"allow", list("Single operations.", rule, few)},
       {"deny", list("Operations that nothing else allows.", rule, few)}});
}

Json user_fields() {
  const Json positive = {{"minimum", 1}};
  return fixed(
      object(
          "What is wanted.",
          {{"clusterRef",
            fixed(object("The Cluster.",
                         {{"name", object_name("Its name.")},
                          {"namespace", object_name("If another: the Cluster must name this one in "
                                                    "spec.security.userNamespaces.")}},
                         {"name"}),
                  "spec.clusterRef", {"name", "namespace"})},
           {"username", text("Its name in the cluster, where that is not the resource's. Only in "
                             "the Cluster's namespace.",
                             {{"pattern", "^[!-~][ -~]*$"}, {"maxLength", 255}})},
           {"secretName", object_name("The Secret to make; the User's name when not given.")},
           {"listener",
            text(
                "The listener that the Secret names; the first that takes its type when not given.",
                {{"maxLength", 12}})},
           {"authentication", authentication()},
           {"rights", rights()},
           {"quotas",
            object("On each broker.",
                   {{"producerByteRate", integer("Bytes a second.", positive)},
                    {"consumerByteRate", integer("Bytes a second.", positive)},
                    {"requestPercentage", integer("Time in handlers; 100 is one core.", positive)},
                    {"controllerMutationRate",
                     integer("Partitions made or deleted a second.", positive)}})}},
          {"clusterRef"}),
      "spec", {"username", "secretName"});
}

}  // namespace

const Json& user_schema() {
  static const Json kSchema =
      object("Somebody who may use a locked Moldau cluster.",
             {{"spec", user_fields()},
              {"status",
               status_schema(
                   {{"username", text("As brokers know it.")},
                    {"secret", text("What the application mounts.")},
                    {"certificatesExpire", text("When the certificate in the Secret ends.")},
                    {"formerPasswordExpires", text("Until when the password before counts.")}})}},
             {"spec"});
  return kSchema;
}

}  // namespace kube
