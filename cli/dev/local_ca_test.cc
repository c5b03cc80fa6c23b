#include "cli/dev/local_ca.h"

#include <gmock/gmock.h>

#include <filesystem>

#include "cli/test_directory.h"
#include "cli/test_failure.h"
#include "common/host/tls/ca.h"

namespace cli {
namespace {

using testing::HasSubstr;

class LocalCa : public testing::Test {
 protected:
  void issue(const std::string& ca, const std::string& to) const {
    issue_locally({.ca = directory.path(ca), .to = directory.path(to), .common_name = "alice"});
  }
  host::KeyStore store(const std::string& name) const {
    return host::parse_store(directory.read(name), "").value();
  }

  TestDirectory directory;
};

// Goal: the first certificate creates the CA, and a renewal keeps both private keys.
TEST_F(LocalCa, RenewsWithTheSameKeys) {
  issue("ca", "user");
  const std::string keys = directory.read("ca/tls.key") + directory.read("user/tls.key");
  const std::string certificate = directory.read("user/tls.crt");
  issue("ca", "user");
  EXPECT_EQ(directory.read("ca/tls.key") + directory.read("user/tls.key"), keys);
  EXPECT_NE(directory.read("user/tls.crt"), certificate);
  const host::KeyStore renewed = store("user/tls.crt");
  EXPECT_TRUE(host::is_trusted(renewed, store("user/ca.crt"),
                               host::valid_until(*renewed.certificates[0]) - 60'000));
  EXPECT_EQ(store("user/ca.crt").certificates.size(), 1U);
  using std::filesystem::perms;
  EXPECT_EQ(std::filesystem::status(directory.path("user/tls.key")).permissions(),
            perms::owner_read | perms::owner_write);
}

// Goal: a node that moves to another CA still trusts the nodes that have not moved yet.
TEST_F(LocalCa, KeepsThePreviousCaTrusted) {
  issue("old", "node");
  issue("new", "node");
  EXPECT_EQ(directory.read("node/ca.crt"),
            directory.read("new/tls.crt") + directory.read("old/tls.crt"));
}

// Goal: swapped arguments or a lost file never overwrite a CA.
TEST_F(LocalCa, NeverOverwritesACa) {
  issue("ca", "user");
  const std::string certificate = directory.read("ca/tls.crt");
  EXPECT_THAT(failure_of([&] { issue("user", "ca"); }), HasSubstr("does not hold a CA"));
  EXPECT_THAT(failure_of([&] { issue("ca", "ca"); }), HasSubstr("ca holds a CA"));
  std::filesystem::remove(directory.path("ca/tls.key"));
  EXPECT_THAT(failure_of([&] { issue("ca", "user"); }), HasSubstr("ca/tls.key"));
  EXPECT_EQ(directory.read("ca/tls.crt"), certificate);
}

}  // namespace
}  // namespace cli
