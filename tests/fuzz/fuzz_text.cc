// Fuzzes text that users write. The first byte chooses CSV, server.properties, a JAAS file, or the
// claims of a token. The target signs the claims, so that their parser is reached.
#include <openssl/bn.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <cstdint>
#include <memory>
#include <string>

#include "cli/text/csv.h"
#include "cli/text/json_members.h"
#include "common/auth/jaas_file.h"
#include "common/auth/token.h"
#include "common/base/base64.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/config/load/yaml_config.h"

namespace {

// Each unknown key is compared with all known ones, which is slow under sanitizers.
constexpr std::size_t kPropertiesBytesMax = 1024;

void read_csv(std::string_view text) {
  cli::CsvReader reader;
  for (const std::string_view line : base::split(text, '\n')) {
    const bool has_header = !reader.names().empty();
    const auto is_row = reader.add(line);
    if (!is_row && !has_header) return;
    if (is_row && *is_row) CHECK(cli::json_members(reader.object()).has_value());
  }
}

void read_properties(const std::string& text) {
  using enum config::Program;
  for (const config::Program program : {kBroker, kController, kBoth}) {
    const auto all = config::read_settings(
        {.file_name = "server.properties", .file_text = text, .program = program});
    std::ignore = config::BrokerConfig::from(all.values);
  }
}

void read_jaas(std::string_view text) {
  std::ignore = auth::parse_jaas(text);
  for (const auto& [name, entries] : auth::parse_jaas_file(text).value_or(auth::JaasSections())) {
    const auth::JaasOptions users = auth::plain_users_of(entries);
    CHECK(auth::parse_jaas(auth::plain_jaas_config(users)) == users);
  }
}

class Issuer {
 public:
  auth::KeySet keys() const {
    BIGNUM* modulus = nullptr;
    CHECK(EVP_PKEY_get_bn_param(key_.get(), "n", &modulus) == 1);
    std::string bytes(kKeyBytes, '\0');
    BN_bn2bin(modulus, reinterpret_cast<unsigned char*>(bytes.data()));
    BN_free(modulus);
    return {{"k", "", auth::PublicKey::rsa(bytes, std::string("\1\0\1", 3)).value()}};
  }

  std::string token(const std::string& claims) const {
    const std::string text =
        base::to_base64(R"({"alg":"RS256","kid":"k"})") + "." + base::to_base64(claims);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                          EVP_MD_CTX_free);
    std::string signature(kKeyBytes, '\0');
    std::size_t size = signature.size();
    CHECK(EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1);
    CHECK(EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                         reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    return text + "." + base::to_base64(signature);
  }

 private:
  static constexpr std::size_t kKeyBytes = 256;
  std::shared_ptr<EVP_PKEY> key_{EVP_RSA_gen(kKeyBytes * 8), EVP_PKEY_free};
};

void check_claims(const std::string& claims) {
  constexpr base::WallMs kNow = 1'000'000;
  static const Issuer kIssuer;
  static const auth::KeySet kKeys = kIssuer.keys();
  const auto token = auth::check_token(kIssuer.token(claims), kKeys, {"issuer", {"moldau"}}, kNow);
  if (token) {
    CHECK(!token->user.empty() && token->expires > kNow);
  } else {
    CHECK(!token.error().why.contains("signature"));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string rest(data + 1, data + size);
  const int choice = data[0] % 4;
  if (choice == 0) read_csv(rest);
  if (choice == 1) read_properties(rest.substr(0, kPropertiesBytesMax));
  if (choice == 2) read_jaas(rest);
  if (choice == 3) check_claims(rest);
  return 0;
}
