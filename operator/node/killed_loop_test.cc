// The operator is killed before each single write to the API server, in the whole loop: informers,
// queue, plans, actions. Another process takes over with nothing but what is there.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>

#include "operator/node/test_operator.h"

#if __has_feature(address_sanitizer)
#include <sanitizer/lsan_interface.h>
#endif

namespace kube {
namespace {

// What happens to a cluster: what it was, and what is wanted then.
struct Story {
  const char* name;
  Json before;
  Json after;  // null: it is installed
  std::size_t pods;
};

const Story kStories[] = {
    {"an installation", Json::object(), nullptr, 6},
    {"a roll", Json::object(), {{"image", "localhost/moldau:next"}}, 6},
    {"a config online", Json::object(), {{"config", {{"message.max.bytes", 2000000}}}}, 6},
    {"a fourth broker", Json::object(), {{"brokers", {{"replicas", 4}}}}, 7},
    {"a drain", {{"brokers", {{"replicas", 4}}}}, {{"brokers", {{"replicas", 3}}}}, 6},
    {"a quorum that grows", {{"controllers", {{"replicas", 1}}}}, Json::object(), 6},
    {"a quorum that shrinks", Json::object(), {{"controllers", {{"replicas", 1}}}}, 4},
};

class KilledLoop : public testing::TestWithParam<Story> {
 protected:
  // Tells the story once, and forks the test before each write since the change. In the child the
  // operator dies there and another one follows. No child has to replay what came before.
  void tell(const Story& story) {
    Scene scene;
    const bool installs = story.after.is_null();
    Instance& first = scene.start();
    if (!installs) {
      scene.apply_cluster("demo", story.before);
      scene.apply_topic("orders", {{"partitions", 6}});
      const bool there =
          scene.until([&] { return scene.ready() && scene.is(kTopics, "orders", "Ready"); });
      EXPECT_TRUE(there) << scene.why();
    }
    scene.nodes.worst_away = 0;
    first.api.dies_before_write = [this] { return fork_test(); };
    scene.apply_cluster("demo", installs ? story.before : story.after);
    const auto done = [&] { return scene.ready() && scene.pods() == story.pods; };
    EXPECT_TRUE(scene.until([&] { return first.api.dead() || done(); })) << scene.why();
    first.api.dies_before_write = nullptr;
    if (first.api.dead()) {
      scene.end(first);
      scene.start();
      EXPECT_TRUE(scene.until(done)) << story.name << ", killed before write " << writes << "\n"
                                     << scene.why();
    }
    EXPECT_LE(scene.nodes.worst_away, 1U) << writes;
  }

  // Returns true in the child. The parent waits for the child, and fails if the child did.
  bool fork_test() {
    if (HasFailure()) return false;
    std::fflush(nullptr);
    const pid_t child = fork();
    is_child = child == 0;
    if (is_child) return true;
    int status = -1;
    EXPECT_TRUE(child > 0 && waitpid(child, &status, 0) == child);
    EXPECT_EQ(status, 0) << "killed before write " << writes;
    ++writes;
    return false;
  }

  // It also runs after an exception, so a child never goes on to other tests.
  void TearDown() override {
    if (!is_child) return;
#if __has_feature(address_sanitizer)
    EXPECT_EQ(__lsan_do_recoverable_leak_check(), 0);  // _exit() would skip this check.
#endif
    std::fflush(nullptr);
    _exit(HasFailure() ? 1 : 0);
  }

  int writes = 0;
  bool is_child = false;
};

// Goal: whichever write it died before, all is as wanted in the end, and never were two brokers
// away.
TEST_P(KilledLoop, BeforeAnyWrite) {
  tell(GetParam());
  if (is_child) return;
  EXPECT_GE(writes, 2);
  RecordProperty("writes", writes);
}

INSTANTIATE_TEST_SUITE_P(Stories, KilledLoop, testing::ValuesIn(kStories), [](const auto& info) {
  std::string out = info.param.name;
  std::ranges::replace(out, ' ', '_');
  return out;
});

// Goal: one death after the other, each a few writes after the last: it gets there all the same.
TEST(KilledLoopAgain, AndAgain) {
  Scene scene;
  scene.apply_cluster();
  scene.apply_topic("orders", {{"partitions", 6}});
  int lives = 0;
  std::uint64_t after = 0;
  const auto live_through = [&](const std::function<bool()>& done) {
    for (; lives < 300; ++lives) {
      Instance& mine = scene.start();
      mine.api.kill_before_write(after);
      after = (after + 1) % 4;
      const bool good = scene.until([&] { return mine.api.dead() || done(); }) && !mine.api.dead();
      if (good) return true;
      scene.end(mine);
      scene.world.run_for(milliseconds(150));
    }
    return false;
  };
  const auto ready = [&] { return scene.ready(); };
  const bool there =
      live_through([&] { return scene.ready() && scene.is(kTopics, "orders", "Ready"); });
  ASSERT_TRUE(there) << scene.why();
  EXPECT_GT(lives, 10);
  scene.nodes.worst_away = 0;
  scene.apply_cluster("demo", {{"image", "localhost/moldau:next"}});
  ASSERT_TRUE(live_through(ready)) << scene.why();
  EXPECT_EQ(scene.nodes.worst_away, 1U);
  scene.apply_cluster("demo", {{"image", "localhost/moldau:next"}, {"brokers", {{"replicas", 4}}}});
  ASSERT_TRUE(live_through(ready)) << scene.why();
  EXPECT_EQ(scene.pods(), 7U);
}

}  // namespace
}  // namespace kube
