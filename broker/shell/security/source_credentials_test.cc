#include "broker/shell/security/source_credentials.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "common/host/system_clock.h"
#include "common/host/tls/ca.h"

namespace broker::shell {
namespace {

using testing::HasSubstr;
using testing::Not;

class SourceCredentialsTest : public testing::Test {
 protected:
  ~SourceCredentialsTest() override { std::filesystem::remove_all(directory); }

  static std::string new_directory() {
    std::string path = testing::TempDir() + "moldau-links-XXXXXX";
    EXPECT_NE(mkdtemp(path.data()), nullptr);
    return path;
  }
  static std::string error_in(const std::expected<SourceSecurityPtr, std::string>& loaded) {
    return loaded ? "" : loaded.error();
  }
  static host::KeyStore new_ca() {
    return host::issue({.common_name = "ca", .until = 4'000'000'000'000, .is_ca = true}, nullptr);
  }
  void write(const std::string& name, const std::string& text) const {
    std::ofstream(directory + "/" + name) << text;
  }
  std::expected<SourceSecurityPtr, std::string> load(const std::string& text) {
    write("old.properties", text);
    return credentials.load({.source = {"Source.invalid:9092"}, .credentials = "old"});
  }

  const std::string directory = new_directory();
  host::SystemClock clock;
  base::SilentDiag diag;
  SourceCredentials credentials{
      {.directory = directory + "/",
       .aws_identity_hosts = {"*.eu-west-1.invalid"},
       .cloud = {.environment =
                     [](std::string_view name) { return name.contains("ACCESS_KEY") ? "own" : ""; },
                 .make_client = host::make_http_client}},
      clock,
      diag};
};

// Goal: a password of any characters arrives unchanged, and a token comes from its file.
TEST_F(SourceCredentialsTest, ReadsSasl) {
  const auto scram = load(
      "bootstrap.servers=a.invalid:1,source.invalid\nsecurity.protocol=SASL_PLAINTEXT\n"
      R"(sasl.jaas.config=M required username="a;b" password=" \\"\\\\\n=";)");
  ASSERT_EQ(error_in(scram), "");
  EXPECT_EQ((*scram)->credentials->user, "a;b");
  EXPECT_EQ((*scram)->credentials->password, " \"\\\n=");
  write("token", "abc\n");
  const auto oauth = load("security.protocol=SASL_PLAINTEXT\nsasl.token.file=token");
  ASSERT_EQ(error_in(oauth), "");
  EXPECT_EQ((*oauth)->credentials->token(), "abc");
  EXPECT_FALSE(credentials.load({}).value()->credentials.has_value());
}

// Goal: the version changes with each file, and what has not changed is not loaded again.
TEST_F(SourceCredentialsTest, VersionsAllItsFiles) {
  const std::string text =
      "sasl.username=a\nsasl.password.file=password\nssl.ca.location=ca\n"
      "ssl.keystore.location=own.p12\nssl.keystore.password=p\n";
  std::filesystem::create_directory(directory + "/ca");
  const auto change_ca = [&] {
    write("ca/ca.crt", host::to_pem({nullptr, new_ca().certificates}));
  };
  const auto change_key = [&] { write("own.p12", host::to_pkcs12(new_ca(), "p")); };
  write("password", "one");
  change_ca();
  change_key();
  const auto first = load(text);
  ASSERT_EQ(error_in(first), "");
  EXPECT_EQ(load(text), first);
  std::set<std::string> versions{(*first)->version, load(text + "#").value()->version};
  change_ca();
  versions.insert(load(text).value()->version);
  change_key();
  versions.insert(load(text).value()->version);
  write("password", "two");
  versions.insert(load(text).value()->version);
  EXPECT_EQ(versions.size(), 5U);
}

// Goal: an error names the file and the cause, and never a secret, even one in the wrong place.
TEST_F(SourceCredentialsTest, ExplainsErrorsWithoutSecrets) {
  ASSERT_EQ(mkfifo((directory + "/pipe").c_str(), 0600), 0);
  write("large", std::string((4 << 20) + 1, 'x'));
  write("own.p12", host::to_pkcs12(new_ca(), "other"));
  const std::pair<std::string, std::string> cases[] = {
      {"hunter2", "line 1 is not key=value"},
      {"[hunter2]", "line 1 begins a section"},
      {"sasl.pasword=hunter2", "did you mean sasl.password?"},
      {"security.protocol=SSL sasl.password=hunter2", "line 1 has more than a name"},
      {"ssl.key.location=-----BEGIN hunter2", "line 1 has more than a name"},
      {"security.protocol=TLS", "security.protocol TLS is not known"},
      {"sasl.mechanism=GSSAPI", "sasl.mechanism GSSAPI is not known"},
      {"sasl.jaas.config=M required password=\"hunter2", "cannot be parsed"},
      {"security.protocol=SASL_PLAINTEXT\nsasl.username=a", "the password is missing"},
      {"ssl.ca.location=absent", "/absent: No such file"},
      {"ssl.ca.location=pipe", "/pipe: it is not a regular file"},
      {"ssl.ca.location=large", "/large: File too large"},
      {"ssl.keystore.key=hunter2", "ssl.keystore.key"},
      {"ssl.keystore.location=own.p12\nssl.keystore.password=hunter2", "/own.p12 "},
      {"bootstrap.servers=source.invalid:9093",
       "Source.invalid:9092 is not among its bootstrap.servers"},
  };
  for (const auto& [text, cause] : cases) {
    const std::string error = error_in(load(text));
    EXPECT_THAT(error, testing::AllOf(HasSubstr(directory + "/old.properties"), HasSubstr(cause)));
    EXPECT_THAT(error, testing::AllOf(Not(HasSubstr("hunter2")), Not(HasSubstr("HUNTER2"))));
  }
}

// Goal: a secret goes only to listed addresses, and comes only from the directory. Without the
// setting, the files of earlier releases work.
TEST_F(SourceCredentialsTest, ConfinesSecrets) {
  const std::string outside = new_directory();
  std::ofstream(outside + "/token") << "abc";
  std::filesystem::create_symlink(outside + "/token", directory + "/token");
  const std::string plain = "security.protocol=SASL_PLAINTEXT\nsasl.token.file=";
  const std::string listed = "bootstrap.servers=source.invalid\n" + plain;
  const std::pair<std::string, std::string> cases[] = {
      {plain + "token", "bootstrap.servers is missing"},
      {listed + outside + "/token", "is outside"},
      {listed + "./.." + outside.substr(outside.rfind('/')) + "/token", "is outside"},
      {listed + "old.properties", "a file of properties"}};
  SourceCredentials strict({.directory = directory, .is_strict = true}, clock, diag);
  const auto strict_error = [&](const std::string& text) {
    EXPECT_EQ(error_in(load(text)), "");
    return error_in(strict.load({.source = {"source.invalid:9092"}, .credentials = "old"}));
  };
  for (const auto& [text, cause] : cases) EXPECT_THAT(strict_error(text), HasSubstr(cause));
  EXPECT_EQ(strict_error(listed + "token"), "");
  EXPECT_EQ(strict_error(listed + directory + "/token"), "");
  EXPECT_EQ(strict_error("security.protocol=SSL"), "");
  EXPECT_TRUE(load(plain + "token").value()->may_go_anywhere);
  std::filesystem::remove_all(outside);
}

// Goal: the broker's own identity signs only for the hosts that its config lists.
TEST_F(SourceCredentialsTest, ConfinesTheBrokersIdentity) {
  const std::string iam = "bootstrap.servers=source.invalid\nsasl.mechanism=AWS_MSK_IAM\n";
  const auto own = load(iam).value()->credentials->sign_for_msk;
  EXPECT_THAT(own("b.eu-west-1.invalid").value(), testing::ContainsRegex("own/.*/eu-west-1/"));
  EXPECT_FALSE(own("b.eu-west-2.invalid"));
  SourceCredentials without_hosts({.directory = directory}, clock, diag);
  EXPECT_THAT(error_in(without_hosts.load({.credentials = "old"})), HasSubstr("identity.hosts"));
  const auto given =
      load(iam + "sasl.aws.access.key.id=given\nsasl.aws.secret.access.key=b").value();
  EXPECT_THAT(given->credentials->sign_for_msk("b.eu-west-2.invalid").value(), HasSubstr("given/"));
  EXPECT_FALSE(given->credentials->sign_for_msk("b.invalid"));
  for (const char* weaker :
       {"security.protocol=SASL_PLAINTEXT", "ssl.endpoint.identification.algorithm="})
    EXPECT_THAT(error_in(load(iam + weaker)), HasSubstr("verified host names"));
}

// Goal: a name cannot lead out of the directory.
TEST_F(SourceCredentialsTest, RefusesPathsAsNames) {
  write("old.properties", "");
  for (const std::string& name :
       {directory + "/old", std::string("./old"), std::string("old\0", 4)})
    EXPECT_THAT(error_in(credentials.load({.credentials = name})),
                HasSubstr("consists of letters"));
  EXPECT_THAT(error_in(credentials.load({.credentials = "new"})),
              HasSubstr("/new.properties: No such file"));
}

}  // namespace
}  // namespace broker::shell
