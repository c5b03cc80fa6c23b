// Turns the Secrets that a ClusterLink names into the properties file that brokers read. No result
// but the file itself contains anything from a Secret. This code is pure.
#pragma once

#include <expected>
#include <map>
#include <string>

#include "operator/plan/observed.h"
#include "operator/types/link.h"

namespace kube {

// Every broker's Pod mounts the Cluster's Secret with these files. The directory is the default of
// moldau.link.credentials.dir, so no config key is needed, which earlier releases would refuse.
inline constexpr const char* kLinkCredentialsFolder = "/etc/moldau/links";
inline constexpr const char* kLinkCredentialsVolume = "moldau-link-credentials";

struct CredentialsProblem {
  std::string message;
  bool is_transient = false;  // The API server did not answer.
};

// `secrets` has the Secrets that the spec names, by their names.
std::expected<std::string, CredentialsProblem> link_properties(
    const LinkSpec& spec, const std::map<std::string, SecretSeen>& secrets);

}  // namespace kube
