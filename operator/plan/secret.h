// Secrets: whose one is, what is in it, and the write that makes it what is wanted. Pure.
#pragma once

#include <map>
#include <string>

#include "operator/plan/action.h"
#include "operator/plan/notary.h"

namespace kube {

using SecretData = std::map<std::string, std::string>;
SecretData data_of(const SecretSeen& seen);

// Why a Secret of somebody else's cannot be read; empty: it can.
std::string why_not_shared(const std::string& name, const SecretSeen& seen);

// A Secret of ours in the making. `seen` outlives it.
class SecretDraft {
 public:
  // `shell` has the metadata, `resource` is whom it is made for.
  SecretDraft(Json shell, const Json& resource, const SecretSeen& seen);

  // Why it must be left alone; empty: it is ours, or not there.
  std::string trouble() const;
  std::string before(const std::string& key) const;
  std::string noted(const char* annotation) const;
  void note(const char* annotation, const std::string& value);
  // ca.crt, ca.p12 and ca.password.
  void put_trust(const std::string& trust, const Notary& notary);
  // STEM.p12 and STEM.password, of STEM.crt and STEM.key. The password stays.
  void put_store(const std::string& stem, const Notary& notary);
  // Nothing when it is so already.
  std::optional<WriteSecret> change() const;

  SecretData data;

 private:
  Json shell_;
  const SecretSeen& seen_;
  const SecretData before_;
};

}  // namespace kube
