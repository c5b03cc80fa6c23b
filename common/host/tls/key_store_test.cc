// The stores are those of testdata/stores/generate.sh.
#include "common/host/tls/key_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/host/secret_file.h"

namespace host {
namespace {

std::string stored(std::string_view name) {
  return read_small_file("testdata/stores/" + std::string(name)).value();
}

std::string subjects(const std::expected<KeyStore, std::string>& store, bool sorted = false) {
  if (!store) return "error";
  std::vector<std::string> all;
  all.reserve(store->certificates.size());
  for (const Certificate& each : store->certificates) all.push_back(subject_of(*each));
  if (sorted) std::ranges::sort(all);
  std::string text;
  for (const std::string& each : all) text += (text.empty() ? "" : " ") + each;
  return text;
}

std::string error_of(const std::expected<KeyStore, std::string>& store) {
  return store ? "" : store.error();
}

// Goal: the chain and the trust are Java's, and so are the refusals. Method: its recorded answers.
TEST(KeyStore, PresentsAndTrustsWhatJavaDoes) {
  const std::string recorded = stored("java.txt");
  int cases = 0;
  for (const std::string_view line : base::split(recorded, '\n')) {
    if (line.empty()) continue;
    const std::string fields = std::string(line) + "|end";
    const auto cells = base::split(fields, '|');
    ASSERT_EQ(cells.size(), 6U) << line;
    const StoreOptions options{std::string(cells[1]), std::string(cells[2])};
    EXPECT_EQ(subjects(parse_keystore(stored(cells[0]), options)), cells[3]) << line;
    EXPECT_EQ(subjects(parse_truststore(stored(cells[0]), options), true), cells[4]) << line;
    ++cases;
  }
  EXPECT_EQ(cases, 14);
}

// Goal: files that work with earlier releases still open where Java differs. Method: one of each.
TEST(KeyStore, OpensWhatOpenSslWrites) {
  EXPECT_EQ(subjects(parse_truststore(stored("openssl-trust.p12"), {"changeit"})),
            "CN=partner CN=middle CN=root CN=middle");
  EXPECT_EQ(subjects(parse_keystore(stored("empty-password.p12"), {})),
            "CN=server CN=middle CN=root");
  EXPECT_EQ(subjects(parse_keystore(stored("openssl.p12"), {"changeit", "unused"})),
            "CN=server CN=middle CN=root");
}

// Goal: a CA's key in the same file is not presented. Method: it is the first entry.
TEST(KeyStore, PresentsTheKeyThatIsNotACas) {
  EXPECT_EQ(subjects(parse_keystore(stored("two-keys.jks"), {"changeit"})),
            "CN=server CN=middle CN=root");
}

// Goal: an error names its cause. Method: one file for each cause.
TEST(KeyStore, SaysWhyAStoreDoesNotOpen) {
  using testing::HasSubstr;
  EXPECT_THAT(error_of(parse_keystore(stored("both.jks"), {"changeit"})),
              HasSubstr("ssl.key.password"));
  EXPECT_THAT(error_of(parse_truststore(stored("both.p12"), {})), HasSubstr("without a password"));
  EXPECT_THAT(error_of(parse_truststore(stored("key-without-mac.p12"), {"wrong"})),
              HasSubstr("configured password"));
  EXPECT_THAT(error_of(parse_keystore("\xCE\xCE\xCE\xCE", {})), HasSubstr("-importkeystore"));
  // OpenSSL uses 2,048 iterations each for the MAC, the certificates and the key.
  for (const std::int64_t allowed : {2047, 4095, 6143}) {
    EXPECT_THAT(error_of(parse_keystore(stored("openssl.p12"), {"changeit", "", allowed})),
                HasSubstr("iterations"));
  }
  EXPECT_EQ(error_of(parse_keystore(stored("openssl.p12"), {"changeit", "", 6144})), "");
}

// Goal: a damaged JKS file is refused. Method: truncate it, and change a byte, all along the file.
TEST(KeyStore, RefusesADamagedJksFile) {
  const std::string whole = stored("both.jks");
  for (std::size_t at = 0; at < whole.size(); at += at < 64 ? 1 : 37) {
    std::string changed = whole;
    changed[at] = static_cast<char>(~changed[at]);
    EXPECT_FALSE(parse_truststore(changed, {"changeit"})) << at;
    EXPECT_FALSE(parse_truststore(whole.substr(0, at), {"changeit"})) << at;
  }
}

}  // namespace
}  // namespace host
