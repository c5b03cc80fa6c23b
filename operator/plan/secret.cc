#include "operator/plan/secret.h"

#include <utility>

#include "common/base/base64.h"
#include "operator/plan/labels.h"

namespace kube {
namespace {

// This annotation of a Secret lists the keys that came from a template, as {"labels": [...],
// "annotations": [...]}.
constexpr const char* kTemplateKeys = "moldau.dev/template-keys";

}  // namespace

SecretData data_of(const SecretSeen& seen) {
  SecretData out;
  for (const auto& [key, value] : object_at(seen.object, {"data"}).items())
    out[key] = base::from_any_base64(text_at(value, {})).value_or("");
  return out;
}

std::optional<std::string> why_not_shared(const std::string& name, const SecretSeen& seen) {
  if (!seen.refusal.empty()) return "Secret " + name + " cannot be read: " + seen.refusal;
  if (seen.object.is_null()) return "There is no Secret " + name + ".";
  if (text_at(seen.object, {"metadata", "labels", label::kShared}) == "true") return std::nullopt;
  return "Secret " + name + " must have the label " + label::kShared + "=true.";
}

SecretDraft::SecretDraft(Json metadata, const Json& resource, const SecretSeen& seen)
    : metadata_(std::move(metadata)), seen_(seen), stored_(data_of(seen)) {
  annotate(annotation::kMadeFor,
           text_at(resource, {"kind"}) + "/" + text_at(resource, {"metadata", "name"}));
}

std::optional<std::string> SecretDraft::why_not_writable() const {
  const std::string called = "Secret " + text_at(metadata_, {"metadata", "name"});
  if (!seen_.refusal.empty()) return called + " cannot be accessed: " + seen_.refusal;
  if (seen_.object.is_null() ||
      annotation_of(annotation::kMadeFor) ==
          text_at(metadata_, {"metadata", "annotations", annotation::kMadeFor}))
    return std::nullopt;
  return called +
         " already exists and was not created for this resource, so the operator does not change "
         "it.";
}

std::string SecretDraft::stored(const std::string& key) const {
  const auto at = stored_.find(key);
  return at == stored_.end() ? "" : at->second;
}

std::string SecretDraft::annotation_of(const char* annotation) const {
  return text_at(seen_.object, {"metadata", "annotations", annotation});
}

void SecretDraft::annotate(const char* annotation, const std::string& value) {
  metadata_["metadata"]["annotations"][annotation] = value;
}

void SecretDraft::put_template(const Json& wanted) {
  const Json earlier = Json::parse(annotation_of(kTemplateKeys), nullptr, false);
  Json keys;
  for (const char* part : {"labels", "annotations"}) {
    for (const auto& [key, value] : object_at(wanted, {part}).items()) {
      metadata_["metadata"][part][key] = value;
      keys[part].push_back(key);
    }
    for (const Json& each : list_at(earlier, {part})) {
      const std::string key = text_at(each, {});
      if (find(seen_.object, {"metadata", part, key}) != nullptr) removed_[part][key] = nullptr;
    }
  }
  if (!keys.is_null()) {
    annotate(kTemplateKeys, keys.dump());
  } else if (!annotation_of(kTemplateKeys).empty()) {
    removed_["annotations"][kTemplateKeys] = nullptr;
  }
}

void SecretDraft::put_trust(const std::string& trust, const CertificateIssuer& issuer) {
  data["ca.crt"] = trust;
  put_store("ca", issuer);
}

void SecretDraft::put_store(const std::string& stem, const CertificateIssuer& issuer) {
  const KeyPair pair{data.contains(stem + ".key") ? data[stem + ".key"] : "", data[stem + ".crt"]};
  std::string password = stored(stem + ".password");
  std::string store = stored(stem + ".p12");
  const bool is_current =
      !password.empty() && !store.empty() && stored(stem + ".crt") == pair.certificate;
  if (password.empty()) password = issuer.random_password();
  if (!is_current) store = issuer.pkcs12(pair, password);
  data[stem + ".password"] = std::move(password);
  data[stem + ".p12"] = std::move(store);
}

std::optional<WriteSecret> SecretDraft::change() const {
  const Json& owners = list_at(metadata_, {"metadata", "ownerReferences"});
  Json out = metadata_;
  for (const auto& [part, keys] : removed_.items()) {
    for (const auto& [key, none] : keys.items()) out["metadata"][part].emplace(key, none);
  }
  if (data == stored_ && out == metadata_ && is_within(metadata_, seen_.object) &&
      owners == list_at(seen_.object, {"metadata", "ownerReferences"}))
    return std::nullopt;
  out["metadata"]["ownerReferences"] = owners;
  if (!seen_.object.is_null())
    out["metadata"]["resourceVersion"] = text_at(seen_.object, {"metadata", "resourceVersion"});
  for (const auto& [key, value] : stored_) out["data"][key] = nullptr;
  for (const auto& [key, value] : data) out["data"][key] = base::to_base64(value);
  return WriteSecret{std::move(out)};
}

}  // namespace kube
