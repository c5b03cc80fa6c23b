// Reads PKCS12 bag by bag. OpenSSL's PKCS12_parse does not tell which certificates are trusted,
// needs a MAC, and takes one password for everything.
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "common/auth/owned.h"
#include "common/host/tls/java_store.h"

namespace host {
namespace {

using Pkcs12Step = std::expected<void, std::string>;

constexpr const char* kPkcs12Corrupt = "is a corrupt PKCS12 file";
constexpr const char* kPkcs12WrongPassword =
    "is a PKCS12 file that cannot be opened with the configured password";

// The file decides how many iterations its password takes to check, so their total is limited.
class IterationBudget {
 public:
  explicit IterationBudget(std::int64_t iterations) : max_(iterations), left_(iterations) {}

  // Null stands for one iteration.
  Pkcs12Step spend(const ASN1_INTEGER* iterations) {
    const std::int64_t count = iterations == nullptr ? 1 : ASN1_INTEGER_get(iterations);
    if (count < 1 || count > left_) {
      return std::unexpected("needs more than " + std::to_string(max_) +
                             " iterations to check its password");
    }
    left_ -= count;
    return {};
  }

  Pkcs12Step spend(const X509_ALGOR& encryption) {
    if (OBJ_obj2nid(encryption.algorithm) != NID_pbes2) {
      const auto old = parameters(encryption, ASN1_ITEM_rptr(PBEPARAM), PBEPARAM_free);
      return old == nullptr ? unsupported() : spend(old->iter);
    }
    const auto outer = parameters(encryption, ASN1_ITEM_rptr(PBE2PARAM), PBE2PARAM_free);
    if (outer == nullptr || OBJ_obj2nid(outer->keyfunc->algorithm) != NID_id_pbkdf2)
      return unsupported();
    const auto inner = parameters(*outer->keyfunc, ASN1_ITEM_rptr(PBKDF2PARAM), PBKDF2PARAM_free);
    return inner == nullptr ? unsupported() : spend(inner->iter);
  }

 private:
  template <class Thing>
  static std::unique_ptr<Thing, void (*)(Thing*)> parameters(const X509_ALGOR& of,
                                                             const ASN1_ITEM* type,
                                                             void (*free)(Thing*)) {
    return {static_cast<Thing*>(ASN1_TYPE_unpack_sequence(type, of.parameter)), free};
  }
  static Pkcs12Step unsupported() {
    return std::unexpected("is encrypted with an algorithm that is not supported");
  }

  const std::int64_t max_;
  std::int64_t left_;
};

// `attempt(password)` returns something false when it fails. An empty password has two encodings,
// and old keytools encrypt with RC2, which is in OpenSSL's legacy provider.
auto with_password(const std::string& password, const auto& attempt) {
  const auto in_both_encodings = [&] {
    const auto result = attempt(password.c_str());
    return result || !password.empty() ? result : attempt(nullptr);
  };
  if (const auto result = in_both_encodings()) return result;
  [[maybe_unused]] static const OSSL_PROVIDER* const kLegacy =
      OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
  return in_both_encodings();
}

PrivateKey key_from(const PKCS8_PRIV_KEY_INFO* info) {
  return {info == nullptr ? nullptr : EVP_PKCS82PKEY(info), EVP_PKEY_free};
}

std::expected<PrivateKey, std::string> decrypt_key_bag(const PKCS12_SAFEBAG& bag,
                                                       const std::string& password,
                                                       IterationBudget& budget) {
  const X509_SIG* encrypted = PKCS12_SAFEBAG_get0_pkcs8(&bag);
  if (encrypted == nullptr) return key_from(PKCS12_SAFEBAG_get0_p8inf(&bag));
  const X509_ALGOR* encryption = nullptr;
  X509_SIG_get0(encrypted, &encryption, nullptr);
  if (const auto spent = budget.spend(*encryption); !spent) return std::unexpected(spent.error());
  const auto info = auth::owned(
      with_password(password, [&](const char* each) { return PKCS8_decrypt(encrypted, each, -1); }),
      PKCS8_PRIV_KEY_INFO_free);
  return key_from(info.get());
}

// These labels tie a key to its certificate. Each is empty if the bag lacks it.
struct BagLabels {
  std::string id;
  std::string alias;

  static BagLabels of(const PKCS12_SAFEBAG& bag) {
    const auto text = [&](int attribute, int type) {
      const ASN1_TYPE* value = PKCS12_SAFEBAG_get0_attr(&bag, attribute);
      if (value == nullptr || value->type != type) return std::string();
      const ASN1_STRING* bytes = value->value.asn1_string;
      return std::string(bytes->data, bytes->data + bytes->length);
    };
    return {text(NID_localKeyID, V_ASN1_OCTET_STRING), text(NID_friendlyName, V_ASN1_BMPSTRING)};
  }

  // Returns 0 if the two do not belong together. A key without an ID belongs to the first
  // certificate.
  int match(const BagLabels& certificate) const {
    if (id.empty() && certificate.id.empty()) return alias == certificate.alias ? 2 : 1;
    return (id == certificate.id ? 4 : 0) + (!alias.empty() && alias == certificate.alias ? 2 : 0);
  }
};

// Java marks a trusted entry with its attribute "trusted key usage".
bool is_marked_trusted(const PKCS12_SAFEBAG& bag) {
  const auto mark = auth::owned(OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1), ASN1_OBJECT_free);
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(&bag), mark.get(), -1) >= 0;
}

class Pkcs12Parser {
 public:
  explicit Pkcs12Parser(const StoreOptions& options)
      : password_(options.password),
        budget_(std::make_shared<IterationBudget>(options.iterations_max)) {}

  std::expected<JavaStore, std::string> parse(PKCS12& file) {
    const std::shared_ptr<STACK_OF(PKCS7)> safes(
        PKCS12_unpack_authsafes(&file), [](auto* each) { sk_PKCS7_pop_free(each, PKCS7_free); });
    if (safes == nullptr) return std::unexpected(kPkcs12Corrupt);
    Pkcs12Step good = check_mac(file);
    for (int i = 0; good && i < sk_PKCS7_num(safes.get()); ++i)
      good = read_safe(*sk_PKCS7_value(safes.get(), i));
    if (!good) return std::unexpected(good.error());
    for (std::size_t i = 0; i < store_.keys.size(); ++i) {
      const auto match = [&](const auto& each) { return key_labels_[i].match(each.first); };
      const auto own = std::ranges::max_element(unmarked_, {}, match);
      if (own != unmarked_.end() && match(*own) > 0) store_.keys[i].chain = {own->second};
    }
    return std::move(store_);
  }

 private:
  Pkcs12Step check_mac(PKCS12& file) {
    if (password_.empty() || PKCS12_mac_present(&file) == 0) return {};
    const X509_ALGOR* digest = nullptr;
    const ASN1_INTEGER* iterations = nullptr;
    PKCS12_get0_mac(nullptr, &digest, nullptr, &iterations, &file);
    if (EVP_get_digestbyobj(digest->algorithm) == nullptr)
      return std::unexpected("has a MAC algorithm that is not supported");
    if (const auto spent = budget_->spend(iterations); !spent) return spent;
    if (PKCS12_verify_mac(&file, password_.c_str(), -1) == 1) return {};
    return std::unexpected(kPkcs12WrongPassword);
  }

  Pkcs12Step read_safe(PKCS7& safe) {
    if (safe.d.ptr == nullptr) return std::unexpected(kPkcs12Corrupt);
    if (!PKCS7_type_is_encrypted(&safe)) return read_bags(PKCS12_unpack_p7data(&safe));
    if (const auto spent = budget_->spend(*safe.d.encrypted->enc_data->algorithm); !spent)
      return spent;
    if (safe.d.encrypted->enc_data->enc_data == nullptr) return std::unexpected(kPkcs12Corrupt);
    auto* bags = with_password(
        password_, [&](const char* each) { return PKCS12_unpack_p7encdata(&safe, each, -1); });
    if (bags != nullptr) return read_bags(bags);
    if (!password_.empty()) return std::unexpected(kPkcs12WrongPassword);
    store_.has_unread_part = true;
    return {};
  }

  // This function frees `bags`.
  Pkcs12Step read_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
    if (bags == nullptr) return std::unexpected(kPkcs12Corrupt);
    const std::shared_ptr<void> owner(
        bags, [](auto* each) { sk_PKCS12_SAFEBAG_pop_free(each, PKCS12_SAFEBAG_free); });
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags); ++i) {
      const PKCS12_SAFEBAG* bag = sk_PKCS12_SAFEBAG_value(bags, i);
      const int kind = PKCS12_SAFEBAG_get_nid(bag);
      if (kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag) {
        key_labels_.push_back(BagLabels::of(*bag));
        store_.keys.emplace_back().decrypt = [owner, bag, budget = budget_](const auto& password) {
          return decrypt_key_bag(*bag, password, *budget);
        };
      } else if (kind == NID_certBag && !add_certificate(*bag)) {
        return std::unexpected("has a corrupt certificate");
      }
      if (store_.keys.size() + store_.pool.size() > kStoreEntriesMax)
        return std::unexpected("has more than " + std::to_string(kStoreEntriesMax) + " entries");
    }
    return {};
  }

  bool add_certificate(const PKCS12_SAFEBAG& bag) {
    const Certificate certificate(PKCS12_SAFEBAG_get1_cert(&bag), X509_free);
    if (certificate == nullptr) return false;
    store_.pool.push_back(certificate);
    if (is_marked_trusted(bag)) {
      store_.trusted.push_back(certificate);
    } else {
      unmarked_.emplace_back(BagLabels::of(bag), certificate);
    }
    return true;
  }

  const std::string password_;
  const std::shared_ptr<IterationBudget> budget_;
  JavaStore store_;
  std::vector<BagLabels> key_labels_;  // is parallel to store_.keys
  std::vector<std::pair<BagLabels, Certificate>> unmarked_;
};

}  // namespace

std::expected<JavaStore, std::string> parse_pkcs12(const std::string& bytes,
                                                   const StoreOptions& options) {
  const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  const auto file = auth::owned(d2i_PKCS12(nullptr, &at, std::ssize(bytes)), PKCS12_free);
  if (file == nullptr) return std::unexpected("is neither PEM nor PKCS12 nor JKS");
  return Pkcs12Parser(options).parse(*file);
}

}  // namespace host
