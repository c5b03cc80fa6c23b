#include "operator/plan/secret.h"

#include "common/auth/base64.h"
#include "operator/plan/labels.h"

namespace kube {

SecretData data_of(const SecretSeen& seen) {
  SecretData out;
  for (const auto& [key, value] : object_at(seen.object, {"data"}).items())
    out[key] = auth::from_base64(text_at(value, {})).value_or("");
  return out;
}

std::string why_not_shared(const std::string& name, const SecretSeen& seen) {
  if (!seen.refusal.empty()) return "Secret " + name + " cannot be read: " + seen.refusal;
  if (seen.object.is_null()) return "There is no Secret " + name + ".";
  if (text_at(seen.object, {"metadata", "labels", label::kShared}) == "true") return "";
  return "Secret " + name + " needs the label " + label::kShared + "=true.";
}

SecretDraft::SecretDraft(Json shell, const Json& resource, const SecretSeen& seen)
    : shell_(std::move(shell)), seen_(seen), before_(data_of(seen)) {
  note(annotation::kMadeFor,
       text_at(resource, {"kind"}) + "/" + text_at(resource, {"metadata", "name"}));
}

std::string SecretDraft::trouble() const {
  const std::string called = "Secret " + text_at(shell_, {"metadata", "name"});
  if (!seen_.refusal.empty()) return called + " is left alone: " + seen_.refusal;
  if (seen_.object.is_null() ||
      noted(annotation::kMadeFor) ==
          text_at(shell_, {"metadata", "annotations", annotation::kMadeFor}))
    return "";
  return called + " is somebody else's, and is left alone.";
}

std::string SecretDraft::before(const std::string& key) const {
  const auto at = before_.find(key);
  return at == before_.end() ? "" : at->second;
}

std::string SecretDraft::noted(const char* annotation) const {
  return text_at(seen_.object, {"metadata", "annotations", annotation});
}

void SecretDraft::note(const char* annotation, const std::string& value) {
  shell_["metadata"]["annotations"][annotation] = value;
}

void SecretDraft::put_trust(const std::string& trust, const Notary& notary) {
  data["ca.crt"] = trust;
  put_store("ca", notary);
}

void SecretDraft::put_store(const std::string& stem, const Notary& notary) {
  const KeyPair pair{data.contains(stem + ".key") ? data[stem + ".key"] : "", data[stem + ".crt"]};
  std::string& password = data[stem + ".password"] = before(stem + ".password");
  std::string& store = data[stem + ".p12"] = before(stem + ".p12");
  if (!password.empty() && !store.empty() && before(stem + ".crt") == pair.certificate) return;
  if (password.empty()) password = notary.word();
  store = notary.pkcs12(pair, password);
}

std::optional<WriteSecret> SecretDraft::change() const {
  const Json& owners = list_at(shell_, {"metadata", "ownerReferences"});
  if (data == before_ && is_within(shell_, seen_.object) &&
      owners == list_at(seen_.object, {"metadata", "ownerReferences"}))
    return std::nullopt;
  Json out = shell_;
  out["metadata"]["ownerReferences"] = owners;
  if (!seen_.object.is_null())
    out["metadata"]["resourceVersion"] = text_at(seen_.object, {"metadata", "resourceVersion"});
  for (const auto& [key, value] : before_) out["data"][key] = nullptr;
  for (const auto& [key, value] : data) out["data"][key] = auth::to_base64(value);
  return WriteSecret{std::move(out)};
}

}  // namespace kube
