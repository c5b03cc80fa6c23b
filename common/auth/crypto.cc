#include "common/auth/crypto.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>

#include "common/auth/owned.h"
#include "common/base/check.h"

namespace auth {
namespace {

const unsigned char* in(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}
unsigned char* out(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }
int length(std::string_view bytes) { return static_cast<int>(bytes.size()); }

const EVP_MD* method(Hash hash) {
  return hash == Hash::kSha256 ? EVP_sha256() : hash == Hash::kSha384 ? EVP_sha384() : EVP_sha512();
}
std::string room_for(Hash hash) {
  return std::string(static_cast<std::size_t>(EVP_MD_get_size(method(hash))), '\0');
}
BIGNUM* big_number(std::string_view bytes) { return BN_bin2bn(in(bytes), length(bytes), nullptr); }

std::shared_ptr<EVP_PKEY> key_from(const char* type, OSSL_PARAM_BLD* builder) {
  const auto parameters = owned(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const auto context = owned(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  ERR_clear_error();
  return {key, EVP_PKEY_free};
}

// A token has the two numbers of an ECDSA signature side by side, but OpenSSL expects DER.
std::string ecdsa_as_der(std::string_view signature) {
  const std::size_t half = signature.size() / 2;
  const auto pair = owned(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(pair.get(), big_number(signature.substr(0, half)),
                 big_number(signature.substr(half)));
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)), '\0');
  unsigned char* at = out(der);
  i2d_ECDSA_SIG(pair.get(), &at);
  return der;
}

}  // namespace

std::string digest(Hash hash, std::string_view bytes) {
  std::string sum = room_for(hash);
  CHECK(EVP_Digest(in(bytes), bytes.size(), out(sum), nullptr, method(hash), nullptr) == 1);
  return sum;
}

std::string hmac(Hash hash, std::string_view key, std::string_view bytes) {
  std::string sum = room_for(hash);
  CHECK(HMAC(method(hash), in(key), length(key), in(bytes), bytes.size(), out(sum), nullptr) !=
        nullptr);
  return sum;
}

std::string pbkdf2(Hash hash, std::string_view password, std::string_view salt, int iterations) {
  std::string key = room_for(hash);
  CHECK(PKCS5_PBKDF2_HMAC(password.data(), length(password), in(salt), length(salt), iterations,
                          method(hash), length(key), out(key)) == 1);
  return key;
}

bool constant_time_equal(std::string_view a, std::string_view b) {
  const std::string first = digest(Hash::kSha256, a);
  return CRYPTO_memcmp(first.data(), digest(Hash::kSha256, b).data(), first.size()) == 0;
}

std::optional<PublicKey> PublicKey::rsa(std::string_view modulus, std::string_view exponent) {
  const auto builder = owned(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  const auto n = owned(big_number(modulus), BN_free);
  const auto e = owned(big_number(exponent), BN_free);
  if (BN_num_bits(n.get()) < 2048 || BN_num_bits(e.get()) < 2) return std::nullopt;
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  const auto key = key_from("RSA", builder.get());
  return key ? std::optional(PublicKey(key)) : std::nullopt;
}

std::optional<PublicKey> PublicKey::elliptic(const std::string& curve, const std::string& x,
                                             const std::string& y) {
  if (curve != "P-256" && curve != "P-384" && curve != "P-521") return std::nullopt;
  const auto builder = owned(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  const std::string point = "\x04" + x + y;
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  const auto key = key_from("EC", builder.get());
  return key ? std::optional(PublicKey(key)) : std::nullopt;
}

bool PublicKey::verifies(std::string_view algorithm, std::string_view message,
                         std::string_view signature) const {
  if (algorithm.size() != 5) return false;
  const std::string_view family = algorithm.substr(0, 2);
  const std::string_view bits = algorithm.substr(2);
  if (bits != "256" && bits != "384" && bits != "512") return false;
  const Hash hash = bits == "256" ? Hash::kSha256 : bits == "384" ? Hash::kSha384 : Hash::kSha512;
  auto* key = static_cast<EVP_PKEY*>(key_.get());
  std::string encoded(signature);
  if (EVP_PKEY_is_a(key, "EC") == 1) {
    const int size = EVP_PKEY_get_bits(key);
    if (family != "ES" || bits != std::to_string(std::min(size, 512))) return false;
    if (length(signature) != (size + 7) / 8 * 2) return false;
    encoded = ecdsa_as_der(signature);
  } else if (family != "RS" && family != "PS") {
    return false;
  }
  const auto context = owned(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* of_key = nullptr;
  const bool good =
      EVP_DigestVerifyInit(context.get(), &of_key, method(hash), nullptr, key) == 1 &&
      (family != "PS" || EVP_PKEY_CTX_set_rsa_padding(of_key, RSA_PKCS1_PSS_PADDING) == 1) &&
      EVP_DigestVerify(context.get(), in(encoded), encoded.size(), in(message), message.size()) ==
          1;
  ERR_clear_error();
  return good;
}

}  // namespace auth
