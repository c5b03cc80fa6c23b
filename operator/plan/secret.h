// Decides who owns a Secret, reads its data, and computes the write that brings it to the desired
// state. This code is pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "operator/plan/action.h"
#include "operator/plan/security/certificate_issuer.h"

namespace kube {

using SecretData = std::map<std::string, std::string>;
SecretData data_of(const SecretSeen& seen);

// Returns why the operator may not use a Secret that a user provides, or nothing if it may.
std::optional<std::string> why_not_shared(const std::string& name, const SecretSeen& seen);

// The desired state of one of the operator's Secrets, as a plan builds it. `seen` must outlive it.
class SecretDraft {
 public:
  // `metadata` is the Secret without data, and `resource` is the Cluster or User that it is for.
  SecretDraft(Json metadata, const Json& resource, const SecretSeen& seen);

  // Returns why the Secret must be left alone, or nothing if it is ours or does not exist.
  std::optional<std::string> why_not_writable() const;
  std::string stored(const std::string& key) const;
  std::string annotation_of(const char* annotation) const;
  void annotate(const char* annotation, const std::string& value);
  // Adds the labels and annotations of a spec (secret_template.h). The Secret records their keys,
  // so that one which leaves the spec is removed and those of other writers stay.
  void put_template(const Json& wanted);
  // Sets ca.crt, ca.p12 and ca.password.
  void put_trust(const std::string& trust, const CertificateIssuer& issuer);
  // Sets STEM.p12 and STEM.password from STEM.crt and STEM.key. An existing password is kept.
  void put_store(const std::string& stem, const CertificateIssuer& issuer);
  // Returns nothing if the Secret is already in the desired state.
  std::optional<WriteSecret> change() const;

  SecretData data;

 private:
  Json metadata_;
  Json removed_ = Json::object();  // This merge patch removes the keys that metadata_ does not set.
  const SecretSeen& seen_;
  const SecretData stored_;
};

}  // namespace kube
