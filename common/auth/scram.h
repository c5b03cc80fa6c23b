// SCRAM (RFC 5802, RFC 7677) as Kafka speaks it: no channel binding, names and passwords as their
// UTF-8. What is stored of a password, and both sides of a login.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

// The numbers of SCRAM's are the protocol's, and stand in the metadata log.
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
  // The password before, under the same salt.
  struct Former {
    std::string stored_key;
    std::string server_key;
    std::int64_t until_ms = 0;
    friend bool operator==(const Former&, const Former&) = default;
  } former;
  friend bool operator==(const Credential&, const Credential&) = default;

  // As good as the password itself. Takes milliseconds, as does accepts().
  std::string salted(std::string_view password) const;
  void set_keys(std::string_view salted_password);
  bool accepts(std::string_view password) const;
};

// 26 letters and digits that follow from `seed`: the shape of the salts of Kafka's tools.
std::string word_from(std::string_view seed);

class ScramServer {
 public:
  // The user's name; nothing when the message is malformed.
  std::optional<std::string> read_first(std::string_view message);
  std::string challenge(const Credential& credential, std::string_view nonce);
  // Our signature; nothing when the proof is wrong.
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
  // Nothing when the challenge is malformed or too weak.
  std::optional<std::string> answer(std::string_view challenge, std::string_view password);
  // The server knows the password too.
  bool trusts(std::string_view last) const;

 private:
  Mechanism mechanism_;
  std::string nonce_;
  std::string first_;
  std::string signature_;
};

}  // namespace auth
