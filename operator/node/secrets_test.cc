#include "operator/node/secrets.h"

#include <gtest/gtest.h>

#include <optional>

#include "operator/node/test_kube.h"

namespace kube {
namespace {

class SecretsTest : public testing::Test {
 protected:
  SecretsTest() {
    server.create(kSecrets, {{"metadata", {{"name", "s"}, {"namespace", "n"}}},
                             {"data", {{"key", "first"}}}});
  }
  io::Task<void> read_into_result() { result = co_await secrets.read("n", "s"); }
  void begin_read() {
    result.reset();
    io::spawn(read_into_result());
  }
  SecretSeen end_read() {
    EXPECT_TRUE(world.run_until([&] { return result.has_value(); }, std::chrono::seconds(1)));
    return result.value_or(SecretSeen());
  }
  SecretSeen read() {
    begin_read();
    return end_read();
  }
  std::string value() { return text_at(read().object, {"data", "key"}); }
  void write(const char* text) {
    server.change(kSecrets, "n", "s", [&](Json& secret) { secret["data"]["key"] = text; });
  }

  sim::World world{1};
  sim::SimExecutor executor{world, "secrets"};
  TestServer server;
  TestApi api{world, executor, server};
  Secrets secrets{executor, api};
  std::optional<SecretSeen> result;
};

// Goal: another writer's change is seen within ten seconds, and the operator's own at once.
TEST_F(SecretsTest, CachesASecretUntilItExpiresOrIsWritten) {
  EXPECT_EQ(value(), "first");
  write("second");
  EXPECT_EQ(value(), "first");
  world.run_for(std::chrono::seconds(11));
  EXPECT_EQ(value(), "second");
  write("third");
  secrets.forget("n", "s");
  EXPECT_EQ(value(), "third");
}

// Goal: a response that was overtaken by a write does not enter the cache.
TEST_F(SecretsTest, DoesNotCacheAReadThatOverlapsAWrite) {
  begin_read();
  write("second");
  secrets.forget("n", "s");
  EXPECT_EQ(text_at(end_read().object, {"data", "key"}), "first");
  EXPECT_EQ(value(), "second");
}

// Goal: an outage is not mistaken for a missing Secret, which the operator would generate again.
TEST_F(SecretsTest, TellsAnOutageFromAMissingSecret) {
  api.cut(true);
  const SecretSeen during = read();
  EXPECT_TRUE(during.is_transient);
  EXPECT_NE(during.refusal, "");
  api.cut(false);
  server.remove(kSecrets, "n", "s");
  const SecretSeen missing = read();
  EXPECT_TRUE(missing.object.is_null());
  EXPECT_FALSE(missing.is_transient);
  EXPECT_EQ(missing.refusal, "");
}

}  // namespace
}  // namespace kube
