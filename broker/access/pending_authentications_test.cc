#include "broker/access/pending_authentications.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

#include "broker/access/plain_credential.h"
#include "tests/sim/sim_executor.h"

namespace broker {
namespace {

// Goal: a flood of passwords takes two threads and a bounded queue, and every accepted check ends.
// Method: submit checks until one is refused, then run them.
TEST(PasswordChecks, AreBounded) {
  sim::World world{1};
  sim::SimExecutor executor{world, "broker"};
  PasswordChecks checks;
  int running = 0;
  int running_max = 0;
  int finished = 0;
  const auto work = [&] { running_max = std::max(running_max, ++running); };
  const auto done = [&] {
    --running;
    ++finished;
  };
  int accepted = 0;
  while (accepted < 10'000 && checks.run(executor, work, done)) ++accepted;
  EXPECT_EQ(accepted, 2 + 2048);
  EXPECT_TRUE(world.run_until([&] { return finished == accepted; }, std::chrono::hours(1)));
  EXPECT_LE(running_max, 2);
}

// Goal: PLAIN uses the SHA-256 credential only if that is the listener's only SCRAM mechanism.
// Method: add one mechanism after the other.
TEST(PlainCredential, FollowsTheListenersMechanisms) {
  config::ListenerSecurity listener;
  EXPECT_EQ(credential_for_plain(listener), auth::Mechanism::kScramSha512);
  listener.offers.push_back({.mechanism = auth::Mechanism::kScramSha256});
  EXPECT_EQ(credential_for_plain(listener), auth::Mechanism::kScramSha256);
  listener.offers.push_back({.mechanism = auth::Mechanism::kScramSha512});
  EXPECT_EQ(credential_for_plain(listener), auth::Mechanism::kScramSha512);
}

}  // namespace
}  // namespace broker
