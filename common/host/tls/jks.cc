// A JKS file has a header, a list of entries, and a SHA-1 digest of the password and of everything
// before it. Numbers are big-endian. OpenSSL parses the certificates and keys inside.
#include <openssl/evp.h>
#include <openssl/pkcs12.h>
#include <openssl/sha.h>
#include <openssl/x509.h>

#include <cstdint>
#include <string_view>

#include "common/auth/crypto.h"
#include "common/auth/owned.h"
#include "common/host/tls/java_store.h"

namespace host {
namespace {

constexpr std::string_view kJksMagic = "\xFE\xED\xFE\xED";
constexpr std::size_t kSha1Bytes = SHA_DIGEST_LENGTH;
constexpr std::uint32_t kJksKeyEntry = 1;
constexpr std::uint32_t kJksTrustedEntry = 2;
constexpr std::size_t kJksDateBytes = 8;
// The format puts these words between the password and the content.
constexpr const char* kJksDigestWords = "Mighty Aphrodite";

// After a read beyond the end, everything is empty or 0.
class JksReader {
 public:
  explicit JksReader(std::string_view bytes) : rest_(bytes) {}
  bool is_truncated() const { return is_truncated_; }
  std::size_t bytes_left() const { return rest_.size(); }

  std::string_view take(std::size_t size) {
    is_truncated_ = is_truncated_ || size > rest_.size();
    const std::string_view part = rest_.substr(0, is_truncated_ ? 0 : size);
    rest_.remove_prefix(part.size());
    return part;
  }
  std::uint32_t number(std::size_t size) {
    std::uint32_t value = 0;
    for (const char each : take(size)) value = value << 8 | static_cast<unsigned char>(each);
    return value;
  }
  std::string_view text() { return take(number(2)); }
  std::string_view block() { return take(number(4)); }

 private:
  std::string_view rest_;
  bool is_truncated_ = false;
};

template <class Thing>
Thing* from_der(Thing* (*parse)(Thing**, const unsigned char**, long), std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return parse(nullptr, &at, std::ssize(der));
}

std::string sha1_of(const std::string& bytes) {
  std::string sum(kSha1Bytes, '\0');
  EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(sum.data()), nullptr,
             EVP_sha1(), nullptr);
  return sum;
}

std::string as_utf16(const std::string& password) {
  int size = 0;
  unsigned char* wide =
      OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  if (wide == nullptr) return "";
  std::string text(wide, wide + size - 2);  // without the terminator
  OPENSSL_free(wide);
  return text;
}

// The encrypted data is a salt, the key XORed with a chain of digests, and a digest of the key.
PrivateKey decrypt_jks_key(const std::string& der, const std::string& password) {
  const auto wrapper = auth::owned(from_der(d2i_X509_SIG, der), X509_SIG_free);
  if (wrapper == nullptr) return nullptr;
  const ASN1_OCTET_STRING* data = nullptr;
  X509_SIG_get0(wrapper.get(), nullptr, &data);
  const std::string all(data->data, data->data + data->length);
  if (all.size() <= 2 * kSha1Bytes) return nullptr;
  const std::string secret = as_utf16(password);
  std::string mask = all.substr(0, kSha1Bytes);
  std::string key = all.substr(kSha1Bytes, all.size() - 2 * kSha1Bytes);
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % kSha1Bytes == 0) mask = sha1_of(secret + mask);
    key[i] = static_cast<char>(key[i] ^ mask[i % kSha1Bytes]);
  }
  if (!auth::constant_time_equal(sha1_of(secret + key), all.substr(all.size() - kSha1Bytes)))
    return nullptr;
  const auto info = auth::owned(from_der(d2i_PKCS8_PRIV_KEY_INFO, key), PKCS8_PRIV_KEY_INFO_free);
  return {info == nullptr ? nullptr : EVP_PKCS82PKEY(info.get()), EVP_PKEY_free};
}

class JksParser {
 public:
  explicit JksParser(std::string_view bytes) : bytes_(bytes), in_(bytes) {}

  std::expected<JavaStore, std::string> parse(const std::string& password) {
    in_.take(kJksMagic.size());
    version_ = in_.number(4);
    bool is_good = version_ == 1 || version_ == 2;
    for (std::uint32_t left = in_.number(4); is_good && left > 0; --left) is_good = read_entry();
    if (in_.is_truncated()) return std::unexpected("is a truncated JKS file");
    if (count_ > kStoreEntriesMax)
      return std::unexpected("has more than " + std::to_string(kStoreEntriesMax) + " entries");
    if (!is_good) return std::unexpected("is a corrupt JKS file");
    const std::string content(bytes_.substr(0, bytes_.size() - in_.bytes_left()));
    if (!password.empty() &&
        !auth::constant_time_equal(sha1_of(as_utf16(password) + kJksDigestWords + content),
                                   in_.take(kSha1Bytes))) {
      return std::unexpected(
          "is a JKS file that cannot be opened with the configured password, or it is corrupt");
    }
    return std::move(store_);
  }

 private:
  bool read_entry() {
    const std::uint32_t kind = in_.number(4);
    in_.text();  // the alias
    in_.take(kJksDateBytes);
    if (kind == kJksTrustedEntry) return read_certificate(store_.trusted);
    if (kind != kJksKeyEntry || ++count_ > kStoreEntriesMax) return false;
    JavaStore::Key& key = store_.keys.emplace_back();
    key.decrypt = std::bind_front(decrypt_jks_key, std::string(in_.block()));
    for (std::uint32_t left = in_.number(4); left > 0; --left) {
      if (!read_certificate(key.chain)) return false;
    }
    return true;
  }

  bool read_certificate(std::vector<Certificate>& to) {
    if (version_ == 2) in_.text();  // "X.509"
    to.emplace_back(from_der(d2i_X509, in_.block()), X509_free);
    return to.back() != nullptr && ++count_ <= kStoreEntriesMax;
  }

  const std::string_view bytes_;
  JksReader in_;
  std::uint32_t version_ = 0;
  std::size_t count_ = 0;
  JavaStore store_;
};

}  // namespace

bool is_jks(const std::string& bytes) { return bytes.starts_with(kJksMagic); }

std::expected<JavaStore, std::string> parse_jks(const std::string& bytes,
                                                const StoreOptions& options) {
  return JksParser(bytes).parse(options.password);
}

}  // namespace host
