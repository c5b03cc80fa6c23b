#include "operator/plan/connectors/connector_secrets.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "common/base/base64.h"
#include "common/config/load/text_file.h"
#include "operator/plan/connect/connect_names.h"

namespace kube {
namespace {

constexpr const char* kSecretsVersionKey = "version";
constexpr std::string_view kVersionProbeStart = "moldau-version-";
// All connectors of a Connect share one Secret, which Kubernetes limits to 1 MiB.
constexpr std::size_t kConnectorSecretsBytesMax = 128U << 10U;
// No clock reaches this number of milliseconds, and the next version cannot overflow.
constexpr std::size_t kVersionDigitsMax = 17;

std::string reference_start() {
  return std::string("${") + kSecretsProvider + ":" + kConnectorSecretsFolder + ":";
}

std::string reference_to(const std::string& key) { return reference_start() + key + "}"; }

std::int64_t leading_version(std::string_view text) {
  text = text.substr(0, kVersionDigitsMax);
  std::int64_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

std::int64_t version_of_key(std::string_view key) {
  return leading_version(key.substr(key.rfind('.') + 1));
}

std::string secret_value_at(const SecretSeen& seen, const std::string& key) {
  return base::from_any_base64(text_at(seen.object, {"data", key})).value_or("");
}

Readiness secret_refused(std::string why, bool is_transient) {
  return {.degraded = !is_transient, .reason = reason::kSecretRefused, .message = std::move(why)};
}

}  // namespace

ConnectorSecrets::ConnectorSecrets(const ConnectorHave& have)
    : have_(have), prefix_(hash_of(connector_name(have.resource)) + ".") {
  for (const auto& [key, value] : object_at(have.mounted.object, {"data"}).items()) {
    if (key.starts_with(prefix_)) own_[key] = secret_value_at(have.mounted, key);
  }
}

std::vector<std::string> ConnectorSecrets::values() const {
  std::vector<std::string> out{secret_value_at(have_.user, "password"),
                               secret_value_at(have_.user, "user.key")};
  out.reserve(out.size() + own_.size());
  for (const auto& [key, value] : own_) out.push_back(value);
  if (!have_.spec) return out;
  // The status topic keeps its stack traces when the Connect and its Secret are created again.
  std::size_t size = 0;
  for (const auto& [property, source] : have_.spec->secret_config) {
    std::string value = source_value(source).value_or("");
    size += value.size();
    if (size <= kConnectorSecretsBytesMax) out.push_back(std::move(value));
  }
  return out;
}

SecretDraft ConnectorSecrets::draft() const {
  const ConnectNames names(have_.connect);
  SecretDraft out(names.object("v1", "Secret", names.connector_secrets()), have_.connect,
                  have_.mounted);
  out.data = data_of(have_.mounted);
  return out;
}

std::string ConnectorSecrets::stem_of(const std::string& property) const {
  return prefix_ + hash_of(property) + ".";
}

std::expected<std::string, Readiness> ConnectorSecrets::source_value(
    const SecretKeyRef& source) const {
  if (const auto at = have_.withheld_secrets.find(source.name); at != have_.withheld_secrets.end())
    return std::unexpected(secret_refused(at->second, false));
  static const SecretSeen kUnread;  // No Secret is read while the Connect is absent.
  const auto found = have_.secrets.find(source.name);
  const SecretSeen& seen = found == have_.secrets.end() ? kUnread : found->second;
  if (auto why = why_not_shared(source.name, seen))
    return std::unexpected(secret_refused(std::move(*why), seen.is_transient));
  if (find(seen.object, {"data", source.key}) == nullptr)
    return std::unexpected(
        secret_refused("Secret " + source.name + " has no key " + source.key + ".", false));
  std::string value = secret_value_at(seen, source.key);
  if (config::is_utf8(value)) return value;
  return std::unexpected(secret_refused("The key " + source.key + " of Secret " + source.name +
                                            " is not UTF-8 text. Mount it as a file instead.",
                                        false));
}

std::expected<ConnectorSecrets::Wanted, Readiness> ConnectorSecrets::wanted(
    const Json& stored_config, base::WallMs now) const {
  // The clock keeps versions rising even if the Secret is deleted.
  const std::int64_t next =
      std::max(now, leading_version(secret_value_at(have_.mounted, kSecretsVersionKey)) + 1);
  Wanted out;
  SecretData added;
  std::size_t size = 0;
  for (const auto& [property, source] : have_.spec->secret_config) {
    auto value = source_value(source);
    if (!value) return std::unexpected(std::move(value.error()));
    size += value->size();
    if (size > kConnectorSecretsBytesMax)
      return std::unexpected(
          secret_refused("The values of spec.secretConfig are over 128 KiB in all.", false));
    const std::string stem = stem_of(property);
    std::string key = stem + std::to_string(next);
    for (const auto& [known, its_value] : own_) {
      if (known.starts_with(stem) && its_value == *value) key = known;
    }
    if (!own_.contains(key)) added[key] = std::move(*value);
    out.references[property] = reference_to(key);
    if (text_at(stored_config, {property}) != reference_to(key))
      out.version = std::max(out.version, version_of_key(key));
  }
  if (added.empty()) return out;
  SecretDraft secret = draft();
  if (auto why = secret.why_not_writable())
    return std::unexpected(secret_refused(std::move(*why), have_.mounted.is_transient));
  secret.data.merge(added);
  secret.data[kSecretsVersionKey] = std::to_string(next);
  out.write = secret.change();
  return out;
}

std::optional<Readiness> ConnectorSecrets::revoked() const {
  for (const auto& [property, source] : have_.spec->secret_config) {
    if (!have_.withheld_secrets.contains(source.name)) continue;
    const std::string stem = stem_of(property);
    if (std::ranges::any_of(own_, [&](const auto& each) { return each.first.starts_with(stem); }))
      return source_value(source).error();
  }
  return std::nullopt;
}

std::vector<std::string> ConnectorSecrets::unused(const Json& in_use) const {
  std::vector<std::string> out;
  if (own_.empty()) return out;
  const std::string text = in_use.dump();
  for (const auto& [key, value] : own_) {
    if (!text.contains(reference_to(key))) out.push_back(key);
  }
  std::ranges::sort(out, {}, version_of_key);
  return out;
}

std::optional<WriteSecret> ConnectorSecrets::without(const std::vector<std::string>& keys) const {
  if (keys.empty()) return std::nullopt;
  SecretDraft secret = draft();
  if (secret.why_not_writable()) return std::nullopt;
  for (const std::string& key : keys) secret.data.erase(key);
  return secret.change();
}

bool refers_to_secrets(const Json& config) {
  return config.dump().contains(std::string("${") + kSecretsProvider + ":");
}

CallHttp version_question(const std::string& pod, bool is_fallback) {
  const std::string name =
      std::string(kVersionProbeStart) + reference_to(kSecretsVersionKey) + "-probe";
  if (is_fallback)
    return {.what = "read the version of the Secret from an error of Pod " + pod,
            .method = "PUT",
            .path = "/connector-plugins/probe/config/validate",
            .body = {{"connector.class", name}}};
  const std::string known = "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector";
  return {.what = "read the version of the Secret in Pod " + pod,
          .method = "PUT",
          .path = "/connector-plugins/" + known + "/config/validate",
          .body = {{"connector.class", known}, {"name", name}}};
}

std::int64_t version_seen(const HttpAnswer& answer) {
  const std::string text = answer.body.dump();
  const std::size_t at = text.find(kVersionProbeStart);
  if (at == std::string::npos) return 0;
  return leading_version(std::string_view(text).substr(at + kVersionProbeStart.size()));
}

}  // namespace kube
