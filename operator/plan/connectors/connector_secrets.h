// Decides what a connector has in the Secret that its workers mount. This code is pure.
//
// A config names a key of that Secret instead of a value. A key never changes its value, so a new
// value changes the config, which restarts the connector. The name of a key consists of hashes of
// the connector's and the property's names, and of the version at which it was added. It has no
// hash of the value, because readers of the config could then guess a password. The key `version`
// has the latest version, so a worker that sees it also sees all keys up to it.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "operator/plan/connectors/connector_have.h"
#include "operator/plan/readiness.h"
#include "operator/plan/secret.h"

namespace kube {

// A new value of this annotation on a worker's Pod makes the kubelet refresh the mount at once.
inline constexpr const char* kSecretsRefresh = "moldau.dev/connector-secrets";

class ConnectorSecrets {
 public:
  // `have` must outlive this object.
  explicit ConnectorSecrets(const ConnectorHave& have);

  // Returns the values that a text from a worker must be cleaned of.
  std::vector<std::string> values() const;

  struct Wanted {
    std::map<std::string, std::string> references;  // The key is the property.
    std::optional<WriteSecret> write;               // It adds the keys that are missing.
    // The workers need this version for the references that the stored config lacks. Otherwise it
    // is 0.
    std::int64_t version = 0;
  };
  std::expected<Wanted, Readiness> wanted(const Json& stored_config, base::WallMs now) const;

  // Returns the refusal of a Secret that a policy forbids, if its property already has a value.
  std::optional<Readiness> revoked() const;

  // Returns the connector's keys that `in_use` does not name, the oldest first.
  std::vector<std::string> unused(const Json& in_use) const;
  // Returns nothing if the Secret may not be written, or has none of these keys.
  std::optional<WriteSecret> without(const std::vector<std::string>& keys) const;

 private:
  SecretDraft draft() const;
  std::string stem_of(const std::string& property) const;
  std::expected<std::string, Readiness> source_value(const SecretKeyRef& source) const;

  const ConnectorHave& have_;
  const std::string prefix_;
  SecretData own_;
};

// Whether a config has a reference to any Secret that the workers mount.
bool refers_to_secrets(const Json& config);

// These questions make a worker say which version it sees, and transfer no secret. The first one
// validates one of Kafka's own connectors, with the version in its name. If the image lacks that
// connector, the fallback puts the version into the name of a class, and the worker logs an error.
CallHttp version_question(const std::string& pod, bool is_fallback);
// Returns 0 if the worker sees no version, or has not answered.
std::int64_t version_seen(const HttpAnswer& answer);

}  // namespace kube
