// What an application finds in the Secret of its User, beside its password or certificate. Pure.
#pragma once

#include "operator/plan/secret.h"
#include "operator/types/cluster.h"

namespace kube {

// Where files that name other files expect the Secret, and a ServiceAccount's token.
inline constexpr const char* kUserFolder = "/etc/moldau/user";
inline constexpr const char* kTokenFile = "/var/run/secrets/moldau/token";

// Adds single values, and whole files for Java and librdkafka, to what `data` has of ca.crt,
// password, user.crt and user.key.
void add_client_settings(const Json& cluster, const ListenerSpec& listener, const std::string& user,
                         SecretData& data);

}  // namespace kube
