// Computes what an application finds in the Secret of its User, beside its password or certificate.
// This code is pure.
#pragma once

#include "operator/plan/secret.h"
#include "operator/types/cluster.h"
#include "operator/types/user.h"

namespace kube {

// The generated client configurations expect the Secret and a ServiceAccount's token at these
// paths.
inline constexpr const char* kUserFolder = "/etc/moldau/user";
inline constexpr const char* kTokenFile = "/var/run/secrets/moldau/token";

// These return the authentication type that a user needs, and the listener that its Secret
// describes. The listener is null if the Cluster has no such listener.
std::string authentication_of(const UserSpec& spec);
const ListenerSpec* listener_for(const ClusterSpec& cluster, const UserSpec& spec);

// Returns the name of the Secret whose ca.crt the listener's clients get. It is empty if the
// Cluster or its spec has the CA.
std::string trust_secret_of(const ListenerSpec& listener);

// What the clients of a listener verify its certificate against.
struct ListenerTrust {
  std::string pem;          // If it is empty, clients use their system's CAs.
  bool is_pending = false;  // The listener's Secret does not exist yet, or could not be read.
  std::string remark;       // It says why there is no CA, if that may be a mistake.
};
// `seen` is the Secret of trust_secret_of().
ListenerTrust trust_of(const ListenerSpec& listener, std::string cluster_trust,
                       const SecretSeen& seen);

// Adds single values, and whole files for Java and librdkafka, to what `data` has of ca.crt,
// password, user.crt and user.key.
void add_client_settings(const Json& cluster, const ListenerSpec& listener, const std::string& user,
                         SecretData& data);

}  // namespace kube
