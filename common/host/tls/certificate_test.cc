#include "common/host/tls/certificate.h"

#include <gtest/gtest.h>
#include <openssl/x509.h>

#include <algorithm>
#include <string>

#include "common/host/tls/ca.h"

namespace host {
namespace {

std::string store_error(const std::string& bytes) {
  const auto store = parse_store(bytes, "");
  return store ? "none" : store.error();
}

// Goal: PEM is read in any order, and also from one line of a properties file. Method: the CA
// comes first, and spaces replace the line ends.
TEST(CertificateFile, PutsTheKeysOwnCertificateFirst) {
  const KeyStore ca = issue({.common_name = "ca", .is_ca = true}, nullptr);
  std::string pem =
      to_pem({.certificates = ca.certificates}) + to_pem(issue({.common_name = "own"}, &ca));
  std::ranges::replace(pem, '\n', ' ');
  const auto store = parse_store(pem, "");
  ASSERT_TRUE(store) << store.error();
  ASSERT_EQ(store->certificates.size(), 2U);
  EXPECT_EQ(subject_of(*store->certificates[0]), "CN=own");
}

// Goal: a file that is half written is never taken. Method: truncate, corrupt and mix files.
TEST(CertificateFile, NamesWhatIsWrong) {
  const KeyStore own = issue({.common_name = "own"}, nullptr);
  std::string pem = to_pem({.certificates = own.certificates});
  EXPECT_EQ(store_error(pem + pem.substr(0, 100)), "is a truncated PEM file");
  EXPECT_EQ(store_error(pem + to_pem({.key = new_key()})),
            "has a key that does not match its certificate");
  EXPECT_EQ(store_error(pem.replace(pem.find('\n') + 1, 4, "AAAA")), "has a corrupt certificate");
  EXPECT_EQ(store_error("text"), "is neither PEM nor a certificate in DER");
}

// Goal: a name cannot pass for another principal, and ACLs from Kafka match. Method: characters
// that RFC 2253 escapes, and an attribute for which it has no keyword.
TEST(CertificateSubject, IsWrittenAsInJava) {
  const Certificate certificate = issue({.common_name = " a,OU=b "}, nullptr).certificates[0];
  EXPECT_EQ(subject_of(*certificate), R"(CN=\ a\,OU\=b\ )");
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "emailAddress", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>("a@b"), -1, -1, 0);
  EXPECT_EQ(subject_of(*certificate), R"(1.2.840.113549.1.9.1=#1603614062,CN=\ a\,OU\=b\ )");
}

// Goal: only a URI among the alternative names identifies a node. Method: the common name has one.
TEST(CertificateSubject, NamesANodeOnlyByUri) {
  CertificateRequest request{.common_name = "moldau://c/operator", .names = {"a", "https://a"}};
  EXPECT_FALSE(node_of(*issue(request, nullptr).certificates[0]));
  request.names.emplace_back("moldau://c/broker/3");
  EXPECT_EQ(node_of(*issue(request, nullptr).certificates[0]).value_or(base::NodeIdentity()).id, 3);
}

}  // namespace
}  // namespace host
