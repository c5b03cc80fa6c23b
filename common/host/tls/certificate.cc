#include "common/host/tls/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "common/auth/owned.h"
#include "common/base/text.h"

namespace host {
namespace {

using auth::owned;
using Parsed = std::expected<KeyStore, std::string>;

auto reading(const std::string& bytes) {
  return owned(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_free);
}

// Restores the line ends of PEM. A value in a properties file has spaces or nothing in their place.
std::string with_line_ends(std::string_view text) {
  std::string pem;
  for (std::size_t begin = 0; (begin = text.find("-----BEGIN ", begin)) != std::string::npos;) {
    const std::size_t head_end = text.find("-----", begin + 5);
    const std::size_t end = text.find("-----END ", begin + 5);
    if (end == std::string::npos || end < head_end + 5) return "";
    const std::string label(text.substr(begin + 11, head_end - begin - 11));
    std::string body(text.substr(head_end + 5, end - head_end - 5));
    pem += "-----BEGIN " + label + "-----";
    if (body.contains(':')) {  // An encrypted key in the old format has headers.
      pem += body;
    } else {
      std::erase_if(body, [](char c) { return c <= ' '; });
      for (std::size_t at = 0; at < body.size(); at += 64) pem += "\n" + body.substr(at, 64);
      pem += "\n";
    }
    pem += "-----END " + label + "-----\n";
    begin = end;
  }
  return pem;
}

Parsed parse_pem(const std::string& pem, std::string password) {
  if (pem.empty()) return std::unexpected("is a truncated PEM file");
  KeyStore store;
  const auto in = reading(pem);
  while (X509* each = PEM_read_bio_X509_AUX(in.get(), nullptr, nullptr, password.data()))
    store.certificates.emplace_back(each, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return std::unexpected("has a corrupt certificate");
  if (!pem.contains("PRIVATE KEY-----")) return store;
  store.key.reset(PEM_read_bio_PrivateKey(reading(pem).get(), nullptr, nullptr, password.data()),
                  EVP_PKEY_free);
  if (store.key != nullptr) return store;
  return std::unexpected(pem.contains("ENCRYPTED")
                             ? "has a key that ssl.key.password does not decrypt"
                             : "has a corrupt key");
}

Parsed parse_der(const std::string& bytes) {
  X509* only = d2i_X509_bio(reading(bytes).get(), nullptr);
  if (only == nullptr) return std::unexpected("is neither PEM nor a certificate in DER");
  return KeyStore{nullptr, {Certificate(only, X509_free)}};
}

std::string taken(unsigned char* bytes, int size) {
  std::string text(bytes, bytes + std::max(0, size));
  OPENSSL_free(bytes);
  return text;
}

std::string escaped_as_java(const std::string& value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
    text += value[i] == '\0' ? "\\00" : value.substr(i, 1);
  }
  return text;
}

std::string attribute_as_java(const X509_NAME_ENTRY* entry) {
  using Keyword = std::pair<int, const char*>;
  constexpr Keyword kKeywords[] = {{NID_commonName, "CN"},
                                   {NID_countryName, "C"},
                                   {NID_localityName, "L"},
                                   {NID_stateOrProvinceName, "ST"},
                                   {NID_organizationName, "O"},
                                   {NID_organizationalUnitName, "OU"},
                                   {NID_streetAddress, "STREET"},
                                   {NID_domainComponent, "DC"},
                                   {NID_userId, "UID"}};
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const auto* keyword = std::ranges::find(kKeywords, OBJ_obj2nid(type), &Keyword::first);
  unsigned char* bytes = nullptr;
  int size = keyword == std::end(kKeywords) ? -1 : ASN1_STRING_to_UTF8(&bytes, value);
  if (size >= 0) return keyword->second + ("=" + escaped_as_java(taken(bytes, size)));
  std::array<char, 256> dotted{};
  OBJ_obj2txt(dotted.data(), dotted.size(), type, 1);
  std::string text = dotted.data() + std::string("=#");
  size = i2d_ASN1_PRINTABLE(value, &bytes);
  for (const char each : taken(bytes, size)) {
    for (const int shift : {4, 0}) text += "0123456789abcdef"[(each >> shift) & 15];
  }
  return text;
}

base::WallMs wall_ms_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? base::WallMs{timegm(&parts)} * 1000 : 0;
}

}  // namespace

bool is_pem_or_der(const std::string& bytes) {
  const bool is_either = bytes.contains("-----BEGIN ") || parse_der(bytes);
  ERR_clear_error();
  return is_either;
}

std::expected<KeyStore, std::string> parse_store(const std::string& bytes,
                                                 const std::string& password) {
  auto store =
      bytes.contains("-----BEGIN ") ? parse_pem(with_line_ends(bytes), password) : parse_der(bytes);
  if (store && store->key != nullptr) {
    auto& all = store->certificates;
    const auto own = std::ranges::find_if(all, [&](const Certificate& each) {
      return X509_check_private_key(each.get(), store->key.get()) == 1;
    });
    if (own != all.end()) {
      std::rotate(all.begin(), own, own + 1);
    } else if (!all.empty()) {
      store = std::unexpected("has a key that does not match its certificate");
    }
  }
  ERR_clear_error();
  return store;
}

std::string to_pem(const KeyStore& store) {
  const auto out = owned(BIO_new(BIO_s_mem()), BIO_free);
  if (store.key != nullptr)
    PEM_write_bio_PrivateKey(out.get(), store.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  for (const Certificate& each : store.certificates) PEM_write_bio_X509(out.get(), each.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, text + size};
}

// Java writes the last RDN first, and the attributes within an RDN in their stored order.
std::string subject_of(const X509& certificate) {
  const X509_NAME* subject = X509_get_subject_name(&certificate);
  std::vector<std::string> parts;
  for (int i = 0, set = -1; i < X509_NAME_entry_count(subject); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(subject, i);
    if (X509_NAME_ENTRY_set(entry) != set) parts.emplace_back();
    set = X509_NAME_ENTRY_set(entry);
    parts.back() += (parts.back().empty() ? "" : "+") + attribute_as_java(entry);
  }
  std::ranges::reverse(parts);
  return base::join(parts, ",");
}

std::optional<base::NodeIdentity> node_of(const X509& certificate) {
  const auto names = owned(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(
                               &certificate, NID_subject_alt_name, nullptr, nullptr)),
                           GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* each = sk_GENERAL_NAME_value(names.get(), i);
    if (each->type != GEN_URI) continue;
    const ASN1_STRING* uri = each->d.uniformResourceIdentifier;
    if (auto node = base::NodeIdentity::parse(std::string(uri->data, uri->data + uri->length)))
      return node;
  }
  return std::nullopt;
}

base::WallMs valid_from(const X509& certificate) {
  return wall_ms_of(X509_get0_notBefore(&certificate));
}
base::WallMs valid_until(const X509& certificate) {
  return wall_ms_of(X509_get0_notAfter(&certificate));
}

std::string openssl_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error" : reason;
}

}  // namespace host
