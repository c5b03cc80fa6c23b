// The schemas of spec.security and spec.networkPolicy.
#include "operator/types/cluster_parts.h"

namespace kube {

Json security_schema() {
  using namespace schema;
  return object(
      "Locks the cluster: TLS between all parts and to clients, logins, and rights by User. "
      "Without it everybody may do everything.",
      {{"enabled", boolean("Whether it is locked. A cluster that runs changes in three rolls.",
                           {{"default", true}})},
       {"plainClients",
        choice("Clients without a login, who may do everything. UntilMoved: a cluster that was "
               "open takes them until none has come for plainClientsQuiet; a new one never does.",
               {"UntilMoved", "Allow", "Refuse"}, "UntilMoved")},
       {"plainClientsQuiet", span("How long no broker must have seen one.", "1h")},
       {"certificateLifetime",
        span("Of nodes and users. They are renewed after two thirds.", "365d")},
       {"authority",
        object("Who signs the certificates.",
               {{"secretName",
                 object_name("One's own: a Secret with tls.crt, tls.key, its root in ca.crt, and "
                             "the label moldau.dev/shared. Not given: the operator makes one.")},
                {"lifetime",
                 span("Of the next that the operator makes. It is replaced after two thirds.",
                      "3650d")},
                {"overlap", span("How long one that was replaced stays trusted: the time that "
                                 "clients have to restart.",
                                 "365d")}},
               {}, {{"default", Json::object()}})},
       {"userNamespaces",
        keyed_list(
            "Other namespaces whose Users are let in.", "name",
            object(
                "",
                {{"name", text("Its name, or * for all.", {{"minLength", 1}, {"maxLength", 63}})},
                 {"prefix", text("Its Users get rights only to names that begin so; {namespace} is "
                                 "its name. Not given: they may give themselves every right.",
                                 {{"maxLength", 200}})}},
                {"name"}),
            {{"maxItems", 500}})}});
}

Json network_policy_schema() {
  using namespace schema;
  return object(
      "A NetworkPolicy that leaves 9091 and 9094 to the nodes and the operator. It allows the "
      "listeners' ports, also where another policy does not.",
      {{"enabled", boolean("Not given: once the cluster is locked, or when peers are named.")},
       {"metricsPeers",
        foreign_list("Who may read 9644, as `from` of a NetworkPolicy. Not given: everybody.")}});
}

}  // namespace kube
