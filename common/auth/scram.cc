#include "common/auth/scram.h"

#include <charconv>
#include <tuple>

#include "common/auth/crypto.h"
#include "common/base/base64.h"
#include "common/base/text.h"

namespace auth {
namespace {

constexpr std::string_view kMechanismNames[] = {"UNKNOWN", "SCRAM-SHA-256", "SCRAM-SHA-512",
                                                "PLAIN", "OAUTHBEARER"};
// The server keeps the first message until the exchange ends.
constexpr std::size_t kMessageBytesMax = 4096;
// A server that asks for more would keep a client busy.
constexpr std::int32_t kClientIterationsMax = 1'000'000;

Hash hash_of(Mechanism mechanism) {
  return mechanism == Mechanism::kScramSha256 ? Hash::kSha256 : Hash::kSha512;
}

std::string exclusive_or(std::string a, std::string_view b) {
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i) a[i] ^= b[i];
  return a;
}

std::optional<std::string> unescaped(std::string_view text) {
  std::string user;
  while (!text.empty()) {
    const bool is_escape = text.starts_with('=');
    if (is_escape && !text.starts_with("=2C") && !text.starts_with("=3D")) return std::nullopt;
    user += text.starts_with("=2C") ? ',' : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return user;
}

}  // namespace

std::string_view name(Mechanism mechanism) {
  const auto at = static_cast<std::size_t>(mechanism);
  return kMechanismNames[at < std::size(kMechanismNames) ? at : 0];
}

std::optional<Mechanism> mechanism_named(std::string_view text) {
  for (std::size_t i = 1; i < std::size(kMechanismNames); ++i) {
    if (kMechanismNames[i] == text) return static_cast<Mechanism>(i);
  }
  return std::nullopt;
}

std::string Credential::salted(std::string_view password) const {
  return pbkdf2(hash_of(mechanism), password, salt, iterations);
}

void Credential::set_keys(std::string_view salted_password) {
  const Hash hash = hash_of(mechanism);
  stored_key = digest(hash, hmac(hash, salted_password, "Client Key"));
  server_key = hmac(hash, salted_password, "Server Key");
}

bool Credential::accepts(std::string_view password) const {
  Credential tried = *this;
  tried.set_keys(salted(password));
  return constant_time_equal(tried.stored_key, stored_key) ||
         constant_time_equal(tried.stored_key, former.stored_key);
}

std::string base36_digest(std::string_view seed) {
  constexpr std::string_view kSigns = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::string word = digest(Hash::kSha256, seed).substr(0, 26);
  for (char& each : word) each = kSigns[static_cast<unsigned char>(each) % kSigns.size()];
  return word;
}

std::optional<std::string> ScramServer::read_first(std::string_view message) {
  if (message.size() > kMessageBytesMax) return std::nullopt;
  const auto parts = base::split(message, ',');
  if (parts.size() < 4 || parts[0] != "n" || !parts[2].starts_with("n=") ||
      !parts[3].starts_with("r="))
    return std::nullopt;
  const std::string user(parts[2].substr(2));
  client_nonce_ = parts[3].substr(2);
  const bool acts_for_another = !parts[1].empty() && parts[1] != "a=" + user;
  if (user.empty() || client_nonce_.empty() || acts_for_another) return std::nullopt;
  header_ = message.substr(0, parts[1].size() + 3);
  transcript_ = message.substr(header_.size());
  return unescaped(user);
}

std::string ScramServer::challenge(const Credential& credential, std::string_view nonce) {
  nonce_ = client_nonce_ + std::string(nonce);
  std::string text = "r=" + nonce_ + ",s=" + base::to_base64(credential.salt) +
                     ",i=" + std::to_string(credential.iterations);
  transcript_ += "," + text + ",";
  return text;
}

std::optional<std::string> ScramServer::read_final(const Credential& credential,
                                                   std::string_view message) const {
  if (message.size() > 3 * kMessageBytesMax) return std::nullopt;
  const auto parts = base::split(message, ',');
  if (parts.size() < 3 || !parts.back().starts_with("p=")) return std::nullopt;
  if (parts[0] != "c=biws" && parts[0] != "c=" + base::to_base64(header_)) return std::nullopt;
  // librdkafka before 2.6.1 puts its own nonce in front once more.
  if (parts[1] != "r=" + nonce_ && parts[1] != "r=" + client_nonce_ + nonce_) return std::nullopt;
  const auto proof = base::from_any_base64(parts.back().substr(2));
  if (!proof) return std::nullopt;
  const Hash hash = hash_of(credential.mechanism);
  const std::string auth_message = transcript_ + std::string(message.substr(0, message.rfind(',')));
  for (const auto& [stored, server] :
       {std::tie(credential.stored_key, credential.server_key),
        std::tie(credential.former.stored_key, credential.former.server_key)}) {
    const std::string client_key = exclusive_or(*proof, hmac(hash, stored, auth_message));
    if (constant_time_equal(digest(hash, client_key), stored))
      return "v=" + base::to_base64(hmac(hash, server, auth_message));
  }
  return std::nullopt;
}

ScramClient::ScramClient(Mechanism mechanism, std::string_view user, std::string nonce)
    : mechanism_(mechanism), nonce_(std::move(nonce)), first_("n=") {
  for (const char each : user)
    first_ += each == ',' ? "=2C" : each == '=' ? "=3D" : std::string(1, each);
  first_ += ",r=" + nonce_;
}

std::optional<std::string> ScramClient::answer(std::string_view challenge,
                                               std::string_view password) {
  const auto parts = base::split(challenge, ',');
  if (parts.size() < 3 || !parts[0].starts_with("r=" + nonce_) || !parts[1].starts_with("s=") ||
      !parts[2].starts_with("i="))
    return std::nullopt;
  const auto salt = base::from_any_base64(parts[1].substr(2));
  std::int32_t iterations = 0;
  std::from_chars(parts[2].begin() + 2, parts[2].end(), iterations);
  if (!salt || iterations < kIterationsMin || iterations > kClientIterationsMax)
    return std::nullopt;
  Credential credential{.mechanism = mechanism_, .iterations = iterations, .salt = *salt};
  const std::string salted = credential.salted(password);
  credential.set_keys(salted);
  const Hash hash = hash_of(mechanism_);
  const std::string last = "c=biws," + std::string(parts[0]);
  const std::string auth_message = first_ + "," + std::string(challenge) + "," + last;
  signature_ = "v=" + base::to_base64(hmac(hash, credential.server_key, auth_message));
  return last + ",p=" +
         base::to_base64(exclusive_or(hmac(hash, salted, "Client Key"),
                                      hmac(hash, credential.stored_key, auth_message)));
}

bool ScramClient::trusts(std::string_view last) const {
  return !signature_.empty() && constant_time_equal(base::split(last, ',').front(), signature_);
}

}  // namespace auth
