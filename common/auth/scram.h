// Implements SCRAM (RFC 5802, RFC 7677) as Kafka does: there is no channel binding, and names and
// passwords are plain UTF-8. This file has the stored credential and both sides of the exchange.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

// The numbers of the SCRAM mechanisms are those of the protocol, and are stored in the metadata
// log.
enum class Mechanism : std::int8_t { kScramSha256 = 1, kScramSha512 = 2, kPlain, kOauthBearer };

std::string_view name(Mechanism mechanism);
std::optional<Mechanism> mechanism_named(std::string_view text);
constexpr bool is_scram(Mechanism mechanism) {
  return mechanism == Mechanism::kScramSha256 || mechanism == Mechanism::kScramSha512;
}

inline constexpr std::int32_t kIterationsMin = 4096;
inline constexpr std::int32_t kIterationsMax = 16384;

struct Credential {
  Mechanism mechanism = Mechanism::kScramSha512;
  std::int32_t iterations = kIterationsMin;
  std::string salt;
  std::string stored_key;
  std::string server_key;
  // These are the keys of the previous password, which has the same salt.
  struct Former {
    std::string stored_key;
    std::string server_key;
    std::int64_t until_ms = 0;
    friend bool operator==(const Former&, const Former&) = default;
  } former;
  friend bool operator==(const Credential&, const Credential&) = default;

  // Returns the salted password, which is as secret as the password itself. This takes
  // milliseconds, as does accepts().
  std::string salted(std::string_view password) const;
  void set_keys(std::string_view salted_password);
  bool accepts(std::string_view password) const;
};

// Derives 26 lowercase letters and digits from `seed`. The salts of Kafka's tools have this form.
std::string base36_digest(std::string_view seed);

class ScramServer {
 public:
  // Returns the user name, or nothing if the message is malformed.
  std::optional<std::string> read_first(std::string_view message);
  std::string challenge(const Credential& credential, std::string_view nonce);
  // Returns the server's signature, or nothing if the proof is wrong.
  std::optional<std::string> read_final(const Credential& credential,
                                        std::string_view message) const;

 private:
  std::string header_;
  std::string client_nonce_;
  std::string nonce_;
  std::string transcript_;
};

class ScramClient {
 public:
  ScramClient(Mechanism mechanism, std::string_view user, std::string nonce);
  std::string first() const { return "n,," + first_; }
  // Returns nothing if the challenge is malformed or too weak.
  std::optional<std::string> answer(std::string_view challenge, std::string_view password);
  // Returns true if the final message proves that the server knows the credential.
  bool trusts(std::string_view last) const;

 private:
  Mechanism mechanism_;
  std::string nonce_;
  std::string first_;
  std::string signature_;
};

}  // namespace auth
