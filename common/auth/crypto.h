// Wraps OpenSSL's digests and signatures. Bytes are held in strings. The functions are pure, and
// any thread may call them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

enum class Hash : std::uint8_t { kSha256, kSha384, kSha512 };

std::string digest(Hash hash, std::string_view bytes);
std::string hmac(Hash hash, std::string_view key, std::string_view bytes);
// This takes milliseconds, so it must not run on a reactor.
std::string pbkdf2(Hash hash, std::string_view password, std::string_view salt, int iterations);
// The time of the comparison does not reveal where the two differ.
bool constant_time_equal(std::string_view a, std::string_view b);

class PublicKey {
 public:
  // These return nothing for an invalid key, or for an RSA key of less than 2,048 bits.
  static std::optional<PublicKey> rsa(std::string_view modulus, std::string_view exponent);
  static std::optional<PublicKey> elliptic(const std::string& curve, const std::string& x,
                                           const std::string& y);

  // `algorithm` is RS, PS or ES with 256, 384 or 512, and must fit the key. Any other fails.
  bool verifies(std::string_view algorithm, std::string_view message,
                std::string_view signature) const;

 private:
  explicit PublicKey(std::shared_ptr<void> key) : key_(std::move(key)) {}
  std::shared_ptr<void> key_;
};

}  // namespace auth
